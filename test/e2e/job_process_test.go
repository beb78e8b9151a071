package e2e_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// jobAgent notes each turn's mail in the file turns, and makes the call that the mail's id begins with.
const jobAgent = `read -r turn
id=${turn#*'"events":[{"id":"'}; id=${id%%'"'*}
echo "$id" >>"$1/turns"
call() { echo '{"type":"call","id":"1","tool":"'$1'","args":'$2'}'; read -r _; }
case $id in
run*) call run_sandbox '{"brief":"'$id'"}' ;;
ask*) call ask '{"to":"ada","question":"Which?"}' ;;
buy*) call shop__order '{"what":"'$id'"}' ;;
esac
echo '{"type":"done","reply":"ok"}'
`

// gatedCommand notes its pid, and runs while the file gate exists.
const gatedCommand = `echo $$ >>"$1/pids"; echo begun >&2; while [ -e "$1/gate" ]; do sleep 0.05; done; echo over >&2; echo $$`

// jobCompany returns a directory for the witnesses' files, and a company whose seat clerk has every kind of job.
func jobCompany(t *testing.T) (dir, file string) {
	dir = t.TempDir()
	for _, name := range []string{"gate", "orders", "pids"} {
		writeFile(t, filepath.Join(dir, name), "")
	}
	return dir, fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
servers:
  shop: {command: [%q, test-shop, %[2]q], timeout: 20s}
roles:
  - {handle: ada, kind: human}
  - handle: clerk
    runner: {exec: [sh, -c, %[3]q, agent, %[2]q]}
    servers: [shop]
    supervisor: ada
    approve: [shop__order]
    sandbox: {command: [sh, -c, %[4]q, command, %[2]q]}
`, os.Args[0], dir, jobAgent, gatedCommand))
}

// suspend sends mail to clerk, and returns the job on which its turn suspends.
func (p *running) suspend(mail string, flags ...string) apiJob {
	p.t.Helper()
	p.must(nil, append([]string{"send", "clerk", "--id", mail}, flags...)...)
	var list struct{ Jobs []apiJob }
	fleettest.Eventually(p.t, time.Minute, "the job of "+mail, func() bool {
		list.Jobs = nil
		p.must(&list, "job", "ls", "-o", "json")
		return len(list.Jobs) > 0 && slices.Contains(list.Jobs[0].EventIds, mail)
	})
	return list.Jobs[0]
}

func (p *running) jobEnd(id string) (j apiJob) {
	p.t.Helper()
	p.must(&j, "job", "wait", id, "-o", "json")
	return j
}

func awaitNoSandbox(t *testing.T, p *running) {
	t.Helper()
	dir := filepath.Join(p.dataDir(), "seats", "_sandboxes")
	fleettest.Eventually(t, time.Minute, "the sandbox is removed", func() bool { left, err := os.ReadDir(dir); return err == nil && len(left) == 0 })
}

// TestJobSurvivesKillRestartAndMove: the same process runs throughout, the agent resumes once on another node, and
// the mail that was held follows in order.
func TestJobSurvivesKillRestartAndMove(t *testing.T) {
	t.Parallel()
	dir, company := jobCompany(t)
	url := externalBroker(t)
	a := startNode(t, fleetNode(t, "a", url, company, shortLease...)...)
	id := a.suspend("run").ID
	fleettest.Eventually(t, time.Minute, "the command runs", func() bool { return a.must(nil, "job", "logs", id) == "begun\n" })
	a.must(nil, "send", "clerk", "--id", "first")
	a.Kill()
	a = startNode(t, a.Cmd.Args[1:]...)
	a.awaitHeld(0, 1, fleetLimit)
	a.must(nil, "send", "clerk", "--id", "second")
	b := startNode(t, fleetNode(t, "b", url, company, shortLease...)...)
	b.awaitReady()
	a.must(nil, "node", "drain", "a", "--reason", "test")
	b.awaitHeld(0, 1, fleetLimit)
	if log := b.must(nil, "job", "logs", id); log != "begun\n" {
		t.Errorf("the log through another node: %q", log)
	}

	os.Remove(dir + "/gate")
	if log := b.must(nil, "job", "logs", id, "-f"); log != "begun\nover\n" {
		t.Errorf("the followed log: %q", log)
	}
	if j := b.jobEnd(id); j.Result == nil || *j.Result != read(t, dir+"/pids") || *j.Node != "a" || !strings.HasPrefix(j.Owner, "b:") {
		t.Errorf("got %s after the processes %s", j.raw, read(t, dir+"/pids"))
	}
	b.must(nil, "send", "clerk", "--id", "second", "--wait")
	if got, want := read(t, dir+"/turns"), "run\n"+id+".finished\nfirst\nsecond\n"; got != want {
		t.Errorf("got the turns\n%swant\n%s", got, want)
	}
	awaitNoSandbox(t, a)
	b.must(nil, "audit")
}

// TestApprovedCallIsMadeAtMostOnce races approve against deny. Then it freezes the holder past its TTL while the
// shop has an approved order and has not answered.
func TestApprovedCallIsMadeAtMostOnce(t *testing.T) {
	t.Parallel()
	dir, company := jobCompany(t)
	url := externalBroker(t)
	a := startNode(t, fleetNode(t, "a", url, company, shortLease...)...)
	a.awaitHeld(0, 1, fleetLimit)
	b := startNode(t, fleetNode(t, "b", url, company, shortLease...)...)
	want := ""
	for i := range fleettest.Depth(2, 4, 40) {
		mail := fmt.Sprint("buy", i)
		j := b.suspend(mail)
		if shown := strings.Join(strings.Fields(string(j.Arguments)), ""); shown != `{"what":"`+mail+`"}` {
			t.Errorf("the arguments shown are %s", shown)
		}
		var wg sync.WaitGroup
		var approve, deny int
		nodes := []*running{a, b}
		wg.Go(func() { _, _, approve = nodes[i%2].tenure("job", "approve", j.ID) })
		wg.Go(func() { _, _, deny = nodes[1-i%2].tenure("job", "deny", j.ID) })
		wg.Wait()
		if j = b.jobEnd(j.ID); approve+deny != 1 || (deny == 0) != (*j.Outcome == model.JobOutcomeDenied) {
			t.Errorf("approve exited with %d and deny with %d: %s", approve, deny, j.raw)
		}
		if approve == 0 {
			want += mail + "\n"
		}
	}

	cut, later := b.suspend("buy-cut"), b.suspend("buy-later")
	if strings.HasPrefix(later.Owner, "b:") { // a busy machine has cost a its lease
		a, b = b, a
	}
	writeFile(t, dir+"/mute", "")
	b.must(nil, "job", "approve", cut.ID)
	fleettest.Eventually(t, time.Minute, "the order", func() bool { return strings.Contains(read(t, dir+"/orders"), "buy-cut") })
	a.Signal(syscall.SIGSTOP)
	os.Remove(dir + "/mute")
	b.must(nil, "job", "approve", later.ID) // reaches the frozen node first, and is retried
	cut, later = b.jobEnd(cut.ID), b.jobEnd(later.ID)
	a.Signal(syscall.SIGCONT)
	a.stop()
	if *cut.Outcome != model.JobOutcomeUnknown || *later.Outcome != model.JobOutcomeMade {
		t.Errorf("got %s and %s, want UNKNOWN and MADE", *cut.Outcome, *later.Outcome)
	}
	if got, want := read(t, dir+"/orders"), want+"buy-cut\nbuy-later\n"; got != want {
		t.Errorf("the shop got\n%swant\n%s", got, want)
	}
	b.must(nil, "audit")
}

func TestJobCommands(t *testing.T) {
	t.Parallel()
	dir, company := jobCompany(t)
	url, tokens := externalBroker(t), ""
	for name, role := range map[string]string{"ada": "operate", "bob": "operate", "eve": "read", "root": "admin"} {
		writeFile(t, filepath.Join(dir, name), strings.Repeat(name, 12))
		tokens += fmt.Sprintf("%s:%s %s\n", name, strings.Repeat(name, 12), role)
	}
	holder := startNode(t, fleetNode(t, "a", url, company)...)
	api := startNode(t, fleetNode(t, "api", url, company, "--node-roles", "api", "--api-tokens", fileOf(t, "tokens", tokens))...)
	api.awaitReady()
	ask := holder.suspend("ask")
	ids := strings.NewReplacer("ASK", ask.ID, "BUY", holder.suspend("buy").ID, "RUN", holder.suspend("run").ID, "LONG", strings.Repeat("x", 64<<10))

	var keys map[string]any
	json.Unmarshal(ask.raw, &keys)
	if got := slices.Sorted(maps.Keys(keys)); len(got) != 39 || keys["launch"] != nil || keys["to"] != "ada" {
		t.Errorf("got %s", ask.raw)
	}
	if _, page, _ := fleettest.Client(t, holder.url).Get(t.Context(), "/metrics"); !strings.Contains(string(page), `tenure_jobs{kind="approval",state="waiting"} 1`) {
		t.Error("the metrics do not count the approval")
	}
	for _, c := range []struct {
		line string // the token's name, and the arguments
		code int
		want string
	}{
		{"eve ls --kind question --for ada --seat clerk", 0, "Which?"},
		{"eve ls --for bob -o json", 0, `"jobs": []`},
		{"eve ls --state done", 2, "WAITING"},
		{"eve show job-*", 1, "UNKNOWN_JOB"},
		{"eve logs ASK", 1, "only sandbox jobs"},
		{"eve wait ASK --timeout 50ms", 4, "still WAITING"},
		{"eve approve BUY", 1, "role operate"},
		{"bob approve BUY", 1, "NOT_YOURS"},
		{"bob answer ASK red", 1, "NOT_YOURS"},
		{"ada approve ASK", 1, "WRONG_STATE"},
		{"ada retry ASK", 1, "WRONG_STATE"},
		{"ada approve BUY --dry-run", 0, "call shop__order once"},
		{"root deny BUY --reason costly", 0, "accepted"},
		{"ada deny BUY", 0, "accepted"},
		{"ada approve BUY", 1, "ALREADY_DECIDED"},
		{"ada answer ASK two words", 2, "in quotes"},
		{"ada answer ASK LONGER", 1, "limit is 65536"},
		{"ada answer ASK LONG", 0, "accepted"},
		{"bob cancel RUN --reason obsolete", 0, "accepted"},
		{"eve wait RUN", 1, "cancelled by bob: obsolete"},
		{"ada answer RUN late", 1, "WRONG_STATE"},
		{"eve wait BUY", 0, "costly"},
		{"eve wait ASK -o jsonl", 0, `"answer":"LONG"`},
		{"ada answer ASK late", 1, "ALREADY_DECIDED"},
		{"eve ls -o json", 0, `"jobs": []`},
		{"eve ls --all -o jsonl", 0, `"answer":"LONG"`},
	} {
		args := strings.Fields(ids.Replace(c.line))
		out, errs, code := api.tenure(append([]string{"--token-file", filepath.Join(dir, args[0]), "job"}, args[1:]...)...)
		if code != c.code || !strings.Contains(out+errs, strings.ReplaceAll(c.want, "LONG", ids.Replace("LONG"))) {
			t.Errorf("%s: exit %d: %.500s%s\nwant exit %d and %q", c.line, code, out, errs, c.code, c.want)
		}
	}
	if orders := read(t, dir+"/orders"); orders != "" {
		t.Errorf("the shop got %q", orders)
	}
	awaitNoSandbox(t, holder)

	const twoJobs = `query($after: String) { jobs(first: 2, after: $after) { edges { node { id } } pageInfo { hasNextPage endCursor } } }`
	var paged []string
	variables := map[string]any{}
	for more := true; more; {
		got, err := client.Ask[struct{ Jobs client.Page[apiJob] }](t.Context(), fleettest.Client(t, holder.url), twoJobs, variables)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range got.Jobs.Edges {
			paged = append(paged, e.Node.ID)
		}
		more, variables["after"] = got.Jobs.PageInfo.HasNextPage, got.Jobs.PageInfo.EndCursor
	}
	if got, want := strings.Join(paged, " "), ids.Replace("RUN BUY ASK"); got != want {
		t.Errorf("pages of two list %s, want %s", got, want)
	}
}

// TestSandboxArrivesByApply: a held seat can use a new sandbox at once, and is released if the node lacks its
// provider (H8).
func TestSandboxArrivesByApply(t *testing.T) {
	t.Parallel()
	dir, company := jobCompany(t)
	without, _, _ := strings.Cut(read(t, company), "    sandbox:")
	n := startNode(t, fleetNode(t, "a", externalBroker(t), fileOf(t, "without.yaml", without), "--coordination-lease-ttl-seconds", "15")...)
	n.awaitHeld(0, 1, fleetLimit)
	n.must(nil, "company", "apply", company, "--reason", "test")
	fleettest.Eventually(t, time.Minute, "the node has the revision", func() bool {
		return strings.Contains(n.must(nil, "node", "ls", "-o", "jsonl"), `"companyRevision":2`)
	})
	j := n.suspend("run")
	os.Remove(dir + "/gate")
	if j = n.jobEnd(j.ID); j.Epoch != "1" || *j.Outcome != model.JobOutcomeDone {
		t.Errorf("got %s", j.raw)
	}
	n.must(nil, "company", "apply", fileOf(t, "missing.yaml", without+"    sandbox: {command: [work], provider: [no-such-provider]}\n"), "--reason", "test", "--force")
	n.await(fleetLimit, `msg=seat_agent_missing .*no-such-provider`)
}
