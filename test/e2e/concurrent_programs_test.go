package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// multiplexedClerk answers with its process id. It leaves the mail "hang" open, and for "question" it asks a seat.
const multiplexedClerk = `while read -r line; do
	run=${line#*'"run":"'}; run='"run":"'${run%%'"'*}'"'
	case ${line%%',"memory":'*} in
	*'"type":"fenced"'*) exit ;;
	*'"type":"cancel"'*) echo '{"type":"failed",'$run'}' ;;
	*'"events":[{"id":"hang"'*) echo hanging >&2 ;;
	*'"events":[{"id":"question"'*) echo '{"type":"call",'$run',"id":"1","tool":"ask","args":{"to":"boss","question":"May I?"}}' ;;
	*) echo '{"type":"done",'$run',"reply":'$$'}' ;;
	esac
done`

// TestMultiplexOnANode: one process outlasts turns of several scopes, and turns that suspend, ask and are stopped.
func TestMultiplexOnANode(t *testing.T) {
	t.Parallel()
	program, _ := json.Marshal([]string{"sh", "-c", multiplexedClerk})
	role := ", concurrency: 10, memory: {scope: conversation}, runner: {keep_alive: 5m, multiplex: true, exec: " + string(program) + "}"
	company := companyFile(t, "company.yaml", "handle: boss, runner: {echo: {}}", "handle: clerk"+role, "handle: intern, approve: [send]"+role)
	node := startNode(t, "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--seat-extra-programs", "0", "--company", company)
	node.awaitHeld(0, 3, startLimit)
	for seat, ending := range map[string]string{"clerk": `"asked"`, "intern": `"job"`} {
		send := func(id string) string {
			t.Helper()
			var sent struct {
				Completion struct{ Reply json.RawMessage }
			}
			node.must(&sent, "send", seat, "--id", id, "--conversation", id, "--wait", "-o", "json")
			return string(sent.Completion.Reply)
		}
		node.must(nil, "send", seat, "--id", "hang", "--conversation", "hang")
		node.awaitStderr(seat, "hanging")
		pid := send("first")
		if reply := send("question"); !strings.Contains(reply, ending) {
			t.Errorf("%s replied %s, want %s", seat, reply, ending)
		}
		node.must(nil, "seat", "stop", seat, "--conversation", "hang")
		node.await(time.Minute, `msg=turn_stopped_by_person seat=`+seat+` .*event=hang`)
		if last := send("last"); last != pid {
			t.Errorf("%s: process %s answered first, and %s last", seat, pid, last)
		}
	}
}

// TestMailWaitsForAPlace: with one extra program, two of four turns run. The others wait, and use no attempt.
func TestMailWaitsForAPlace(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	program, _ := json.Marshal([]string{"sh", "-c", `read -r turn; echo "$PWD" >> "$0/folders"
until [ -e "$0/go" ]; do sleep 0.05; done; echo '{"type":"done"}'`, dir})
	company := companyFile(t, "company.yaml", "handle: clerk, concurrency: 10, runner: {exec: "+string(program)+"}")
	node := startNode(t, "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--seat-extra-programs", "1", "--company", company)
	node.awaitHeld(0, 1, startLimit)
	folders := func() (used map[string]bool) {
		used = map[string]bool{}
		text, _ := os.ReadFile(filepath.Join(dir, "folders"))
		for line := range strings.Lines(string(text)) {
			used[filepath.Base(strings.TrimSpace(line))] = true
		}
		return used
	}
	for i := range 4 {
		node.must(nil, "send", "clerk", "--id", fmt.Sprint("m", i))
	}
	fleettest.Eventually(t, time.Minute, "two turns run, and the seat says why no more do", func() bool {
		return len(folders()) >= 2 && strings.Contains(node.must(nil, "seat", "explain", "clerk"), "seat.extra_programs")
	})
	writeFile(t, filepath.Join(dir, "go"), "")
	for i := range 4 {
		if got := node.must(nil, "send", "clerk", "--id", fmt.Sprint("m", i), "--wait", "-o", "json"); !strings.Contains(got, `"attempts": 1`) {
			t.Errorf("mail %d: %s", i, got)
		}
	}
	if used := folders(); len(used) != 2 || !used["work"] || !used["work-2"] {
		t.Errorf("turns ran in %v, want work and work-2", used)
	}
}

// TestMultiplexPageIsTrue follows the page without `make interop ONLY=howto`, which TestDocsAreTrue needs for it.
func TestMultiplexPageIsTrue(t *testing.T) {
	if exec.CommandContext(t.Context(), "python3", "-c", "from asyncio import to_thread").Run() != nil {
		t.Skip("needs Python 3.9")
	}
	t.Parallel()
	blocks, _ := docsBlocks(read(t, "../../docs/howto/exec-runner.md"))
	r := newDocsRun(t)
	for _, b := range blocks {
		switch b.language {
		case "python":
			writeFile(t, filepath.Join(r.dir, b.file), b.text)
		case "sh":
			r.follow(b)
		}
	}
}
