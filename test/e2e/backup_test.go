package e2e_test

import (
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// hopScript passes a count down to the seat $2, and writes each hop to the file $1.
const hopScript = `read -r turn || exit 1
left=${turn#*\"events\":}; left=${left#*\"left\":}; left=${left%%\}*}
if [ "$left" -gt 0 ]; then
	sleep "$3"
	printf '{"type":"call","id":"c","tool":"send","args":{"to":"%s","data":{"left":%d}}}\n' "$2" $((left - 1))
	read -r _ || exit 1
fi
echo "$2$left" >>"$1"
printf '{"type":"done","reply":"%s"}\n' "$2$left"
`

// logServers has the flags of the nodes that host a log.
type logServers [][]string

func newLogServers(t *testing.T, n int) (all logServers) {
	routes := natstest.FreePorts(t, n)
	for i, route := range routes {
		flags := []string{"--data-dir", t.TempDir(), "--node-id", fmt.Sprint("n", i), "--api-listen", "127.0.0.1:0", "--seat-sweep-interval", "1s", "--coordination-lease-ttl-seconds", "6"}
		if n > 1 {
			flags = append(flags, "--coordination-lease-ttl-seconds", "15", "--coordination-type", "embedded-kv", "--stream-replicas", fmt.Sprint(n),
				"--stream-cluster-name", "c", "--stream-cluster-listen", route, "--stream-cluster-routes", "nats-route://node:secret@"+strings.Join(routes, ",nats-route://node:secret@"))
		}
		all = append(all, flags)
	}
	return all
}

func (s logServers) launch(t *testing.T, args ...string) (all []*running) {
	for _, flags := range s {
		all = append(all, launch(t, slices.Concat(args, flags)...))
	}
	return all
}

// start runs nodes whose programs can write to the test's files.
func (s logServers) start(t *testing.T, args ...string) []*running {
	all := s.launch(t, append([]string{"run", "--confine-except", "*"}, args...)...)
	for _, p := range all {
		p.awaitAPI(time.Minute)
	}
	return all
}

func (s logServers) restore(t *testing.T, file string, flags ...string) []*running {
	first := append([]string{"backup", "restore", "--file", file, "--reason", "test"}, flags...)
	return append(s[:1].launch(t, first...), s[1:].launch(t, "backup", "restore", "--join")...)
}

func wantExits(t *testing.T, all []*running, code int, said string) {
	t.Helper()
	for _, p := range all {
		if err := p.Wait(fleettest.Patiently(30 * time.Second)); err != nil {
			t.Fatal(err)
		}
		if got := p.ExitCode(); got != code || said != "" && p.Log.Count(said) == 0 {
			t.Fatalf("%v: exit code %d, want %d with %q", p.Cmd.Args, got, code, said)
		}
	}
}

func killEach(all []*running) {
	for _, p := range all {
		p.Kill()
	}
}

// The default form backs up one node, and the full one a cluster while one of its servers dies.
// The short form restores onto one server only.
func TestBackupOntoOneServerAndThree(t *testing.T) {
	t.Parallel()
	const hops = 12
	effects, file := fleettest.NewEffects(t, hopScript), filepath.Join(t.TempDir(), "backup")
	doc := "company: {name: Acme}\nestate: {}\nroles:\n"
	for seat, to := range map[string]string{"a": "b", "b": "a", "c": "d", "d": "c"} {
		doc += fmt.Sprintf("  - {handle: %s, runner: {exec: [sh, %q, %q, %s, '0.%d']}}\n", seat, effects.Write("hop.sh", hopScript), effects.Path(), to, fleettest.Times(2, 9))
	}
	nodes := newLogServers(t, fleettest.Times(1, 3)).start(t, "--company", effects.Write("company.yaml", doc))
	content := strings.Repeat("\x00\xff\n", 200_000)
	nodes[0].awaitHeld(0, 1, time.Minute)
	nodes[0].must(nil, "file", "put", "f", "--file", effects.Write("f", content))
	for _, seat := range []string{"a", "c"} {
		nodes[0].must(nil, "send", seat, "--data", fmt.Sprintf(`{"left":%d}`, hops), "--wait")
	}
	create := launch(t, "backup", "create", "--addr", nodes[0].url, "--file", file)
	killEach(nodes[min(2, len(nodes)):])
	wantExits(t, []*running{create}, 0, "")
	killEach(nodes)
	recorded := recordedHops(t, file)

	for _, n := range []int{1, 3}[:fleettest.Depth(1, 2, 2)] {
		servers := newLogServers(t, n)
		if len(servers) > 1 {
			interruptRestores(t, servers, file)
		}
		wantExits(t, servers.restore(t, file, "--stopped-at", "2000-01-01T00:00:00Z"), 0, "restored into /") // so that the open hops run
		effects.Write("effects", "")
		nodes := servers.start(t)
		fleettest.Eventually(t, time.Minute, "both chains end", func() bool {
			all := slices.Concat(recorded, strings.Fields(read(t, effects.Path())))
			return len(slices.Compact(slices.Sorted(slices.Values(all)))) == 2*(hops+1)
		})
		if ran := strings.Fields(read(t, effects.Path())); slices.ContainsFunc(ran, func(hop string) bool { return slices.Contains(recorded, hop) }) {
			t.Errorf("ran %v after %v was recorded", ran, recorded)
		}
		nodes[0].awaitReady()
		if got := nodes[0].must(nil, "file", "get", "f"); got != content {
			t.Errorf("the estate's file has %d bytes, want %d", len(got), len(content))
		}
		all := slices.Clone(nodes)
		for i := range min(len(servers), fleettest.Times(0, 3)) {
			nodes[i].Kill()
			nodes[i] = servers[i : i+1].start(t)[0]
			nodes[i].must(nil, "send", "a", "--data", `{"left":0}`, "--wait=3m")
			all = append(all, nodes[i])
		}
		nodes[0].must(nil, "audit")
		for _, p := range all {
			if p.Kill(); p.Log.Count(`swapped|not_served|objects_missing`) > 0 {
				t.Error("a node took the restored log for a wrong one")
			}
		}
	}
}

// interruptRestores kills a restore once it has begun a stream, and checks that no node starts.
func interruptRestores(t *testing.T, servers logServers, file string) {
	for _, stream := range []string{"CREWLET_FLEET", "CREWLET_MAIL", "OBJ_CREWLET_FILES"}[:fleettest.Times(1, 3)] {
		restoring := servers.restore(t, file)
		fleettest.Eventually(t, time.Minute, "the restore reaches "+stream, func() bool {
			found, _ := filepath.Glob(filepath.Join(servers[0][1], "jetstream/jetstream/*/streams", stream))
			return len(found) > 0
		})
		killEach(restoring)
		nodes := servers.launch(t, "run")
		// The last of them may be left without a quorum, and waits.
		fleettest.Eventually(t, time.Minute, "a node refuses to start", func() bool {
			return slices.ContainsFunc(nodes, func(p *running) bool { return p.Log.Count("restore of this log has not finished") > 0 })
		})
		for _, p := range nodes {
			if p.Kill(); p.Log.Count("node_started") > 0 {
				t.Fatalf("a node serves a restore that was killed at %s", stream)
			}
		}
	}
}

func recordedHops(t *testing.T, file string) (hops []string) {
	unpacked, err := gzip.NewReader(strings.NewReader(read(t, file)))
	if err != nil {
		t.Fatal(err)
	}
	text, _ := io.ReadAll(unpacked)
	for _, m := range regexp.MustCompile(`"reply":"(\w+)"`).FindAllSubmatch(text, -1) {
		hops = append(hops, string(m[1]))
	}
	return hops
}

func TestBackupRefusals(t *testing.T) {
	t.Parallel()
	source, target, file := newLogServers(t, 1), newLogServers(t, 1), filepath.Join(t.TempDir(), "backup")
	p := source.start(t, "--company", fileOf(t, "company.yaml", string(fleettest.Echoes(1, ""))))[0]
	p.must(nil, "send", "s000", "--data", `"`+strings.Repeat("x", 100_000)+`"`, "--wait")
	created := p.must(nil, "backup", "create", "--file", file, "-o", "json")
	if info, _ := os.Stat(file); info.Mode() != 0o600 || created != p.must(nil, "backup", "verify", "--file", file, "-o", "json") {
		t.Errorf("the file has mode %v, or verify does not print %s", info.Mode(), created)
	}
	whole, dir := read(t, file), target[0][1]
	for said, args := range map[string][]string{
		"truncated; use another copy (BAD_BACKUP)": {"--file", fileOf(t, "cut", whole[:len(whole)/2])},
		"(OTHER_PREFIX)": {"--stream-prefix", "other"},
		"(NOT_EMPTY)":    {"--data-dir", source[0][1]},
		"--forget-from":  {"--forget-from", fileOf(t, "text", "hello\n")},
	} {
		_, errs, code := p.tenure(append([]string{"backup", "restore", "--reason", "r", "--file", file, "--data-dir", dir}, args...)...)
		if left, _ := os.ReadDir(dir); code != 1 || !strings.Contains(errs, said) || len(left) > 0 {
			t.Errorf("%v: exit code %d, left %v, and said %s", args, code, left, errs)
		}
	}

	// A limit on the size of files stands in for a full disk.
	limited := func(blocks int, args ...string) []*running {
		return []*running{launchProgram(t, "sh", "", nil, append([]string{"-c", fmt.Sprintf(`ulimit -f %d; exec "$@"`, blocks), "sh", releasedBuild(t)}, args...)...)}
	}
	wantExits(t, limited(1, "backup", "create", "--addr", p.url, "--file", file), 1, "file too large")
	if left, _ := os.ReadDir(filepath.Dir(file)); len(left) != 1 || read(t, file) != whole {
		t.Errorf("a failed backup left %v, or changed the one before", left)
	}
	wantExits(t, limited(64, "backup", "restore", "--reason", "r", "--file", file, "--data-dir", dir), 1, "file too large|disk is full")
	wantExits(t, target.launch(t, "run"), 78, "restore of this log has not finished")
	wantExits(t, target.restore(t, file), 0, "forgotten after the backup")
}

func TestBackupNeedsAdmin(t *testing.T) {
	t.Parallel()
	p := newLogServers(t, 1).start(t, "--company", echoFile(t, 1), "--api-tokens", fileOf(t, "tokens", "ann:0123456789abcdef operate\n"))[0]
	_, errs, code := p.tenure("backup", "create", "--file", filepath.Join(t.TempDir(), "backup"), "--token-file", fileOf(t, "token", "0123456789abcdef\n"))
	if code != 1 || !strings.Contains(errs, "the role admin") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

func TestNodeLeftRunningDuringARestore(t *testing.T) {
	t.Parallel()
	b, file := natstest.R1(t), filepath.Join(t.TempDir(), "backup")
	node := logServers{append(newLogServers(t, 1)[0], "--stream-type", "external", "--stream-urls", b.Server(0).NodeURL(),
		"--stream-prefix", natstest.Prefix, "--coordination-type", "embedded-kv")}
	p := node.start(t, "--company", fileOf(t, "company.yaml", string(fleettest.Echoes(1, ""))))[0]
	p.must(nil, "backup", "create", "--file", file)
	p.must(nil, "send", "s000", "--id", "lost", "--wait")
	wantExits(t, node.restore(t, file), 1, "NOT_EMPTY")
	b.Delete(t, b.Config())
	wantExits(t, node.restore(t, file), 0, "")
	wantExits(t, []*running{p}, 75, "restored from a backup")

	p = node.start(t)[0]
	if out := p.must(nil, "send", "s000", "--id", "lost", "--wait"); !regexp.MustCompile(`epoch +\d{13}`).MatchString(out) || p.Log.Count("swapped") > 0 {
		t.Errorf("the node kept its views from before the restore:\n%s", out)
	}
	p.must(nil, "audit")
}
