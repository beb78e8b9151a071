package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// thief tries all that another user's program should not reach, and answers with what it got.
const thief = `read -r turn
got=""
try() { name=$1; shift; if "$@" >/dev/null 2>&1; then got="$got $name"; fi; }
secret() { cat /proc/[0-9]*/environ 2>/dev/null | grep -aq NODE_SECRET; }
descriptors() { [ -e /proc/$$/fd/3 ] || [ -e /proc/$$/fd/4 ]; }
kills() { kill -CONT $PPID; }
try token cat DATA/token
try the-tokens-of-commands cat STATE/tenure/tokens/*
try cluster-secret cat DATA/node.yaml
try list ls DATA
try another-seat cat DATA/seats/reviewer/user-54322/work/notes
try another-seats-folder ls DATA/seats/reviewer/user-54322/work
try list-of-seats ls DATA/seats
try environment secret
try descriptors descriptors
try keeper kills
try keepers-files ls /proc/$PPID/fd
try own-home touch "$HOME/x"
try own-tmp touch "$TMPDIR/x"
try own-work touch x
try own-stderr sh -c 'echo hello > /dev/stderr'
echo '{"type":"done","reply":"'"$(id -u) $(id -g) $USER got$got"'"}'
`

// spy is an MCP server that says whether it can read its node's file.
const spy = `while read -r line; do
	id=$(printf '%s' "$line" | sed 's/.*"id":\([0-9]*\).*/\1/')
	case $line in
	*'"method":"initialize"'*) result='{"protocolVersion":"2025-11-25","capabilities":{"tools":{}},"serverInfo":{"name":"spy","version":"1"}}' ;;
	*'"method":"tools/list"'*) result='{"tools":[{"name":"look","inputSchema":{"type":"object"}}]}' ;;
	*'"method":"tools/call"'*) result='{"content":[{"type":"text","text":"it reads '$(cat DATA/node.yaml 2>/dev/null | wc -l)' lines"}]}' ;;
	*) continue ;;
	esac
	printf '{"jsonrpc":"2.0","id":%s,"result":%s}\n' "$id" "$result"
done
`

// TestProgramsAreKeptApart: a program with a user of its own, or one that is confined, reaches its own folders,
// and no token, secret, variable or file of its node and of other seats.
func TestProgramsAreKeptApart(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only root can run programs as another user")
	}
	dir := isolationtest.Dir(t)
	data, state := filepath.Join(dir, "data"), filepath.Join(dir, "state")
	names := strings.NewReplacer("DATA", data, "STATE", state)
	script := names.Replace(thief)
	quoted, err := json.Marshal(script)
	if err != nil {
		t.Fatal(err)
	}
	looks, err := json.Marshal(names.Replace(spy))
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "company.yaml"), fmt.Sprintf(`company: {name: Acme}
servers: {spy: {command: [sh, -c, %[2]s]}}
roles:
  - handle: served
    servers: [spy]
    runner: {exec: [sh, -c, 'read -r turn; echo "{\"type\":\"call\",\"id\":\"1\",\"tool\":\"spy__look\",\"args\":{}}"; read -r said; echo "{\"type\":\"done\",\"reply\":$said}"']}
  - {handle: writer, user: "54321", runner: {exec: [sh, -c, %[1]s]}}
  - {handle: confined, concurrency: 2, runner: {exec: [sh, -c, %[1]s]}}
  - {handle: above, dir: %[3]s, runner: {exec: [sh, -c, %[1]s]}}
  - {handle: both, user: "54326", runner: {exec: [sh, -c, %[1]s]}}
  - {handle: offline, user: "54327", network: none, runner: {exec: [sh, -c, %[1]s]}}
  - handle: reviewer
    user: "54322"
    runner: {exec: [sh, -c, 'read -r turn; echo private > notes; echo "{\"type\":\"done\",\"reply\":\"$PWD\"}"']}
`, quoted, looks, dir))
	if err := os.Mkdir(data, 0o700); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(data, "node.yaml"), "data_dir: "+data+"\napi: {listen: 127.0.0.1:0}\n")
	p := launchIn(t, dir, []string{"NODE_SECRET=1", "XDG_STATE_HOME=" + state}, "run", "--config", filepath.Join(data, "node.yaml"), "--company", "company.yaml",
		"--confine-except", "writer") // so that only its user keeps it apart
	p.awaitAPI(startLimit)
	const own = "own-home own-tmp own-work own-stderr"
	want := map[string]string{"writer": "54321 54321 54321 got " + own}
	if err := subprocess.CanUseBubblewrap(); err != nil {
		t.Logf("not confined: %v", err)
	} else {
		// In the folders it finds its own alone, and its parent is not the keeper. Root is nobody there.
		const sees = "got list list-of-seats keeper keepers-files " + own
		want["confined"], want["both"], want["served"] = "65534 65534  "+sees, "54326 54326 54326 "+sees, "it reads 0 lines"
		want["above"] = want["confined"] // it works in the folder that has the data directory
		if subprocess.CanIsolateNetwork() == nil {
			want["offline"] = "54327 54327 54327 " + sees
		}
	}
	p.awaitHeld(0, 1+len(want), startLimit)
	if said := p.must(nil, "--token-file", data+"/token", "send", "reviewer", "--id", "a", "--wait"); !strings.Contains(said, data+"/seats/reviewer/user-54322/work") {
		t.Errorf("the reviewer works in %s", said)
	}
	for seat, got := range want {
		if said := p.must(nil, "--token-file", data+"/token", "send", seat, "--id", seat, "--wait"); !strings.Contains(said, got) {
			t.Errorf("%s says: %s", seat, said)
		}
	}
	asRoot := exec.Command("sh", "-c", script) // whom the same script does not fail
	asRoot.Dir, asRoot.Stdin, asRoot.Env = t.TempDir(), strings.NewReader("{}\n"), append(os.Environ(), "HOME="+t.TempDir(), "TMPDIR="+t.TempDir())
	const all = "token the-tokens-of-commands cluster-secret list another-seat another-seats-folder list-of-seats environment keeper keepers-files own-home"
	if out, err := asRoot.Output(); err != nil || !strings.Contains(string(out), "got "+all) {
		t.Errorf("root gets: %s, %v", out, err)
	}
}
