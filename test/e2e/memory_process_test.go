package e2e_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/projections/knowledge"
)

// rememberer keeps one fact when it is told, and searches its memory else.
const rememberer = `#!/bin/sh
read -r turn
case $turn in
*'the launch is on Friday'*) ask='"remember","args":{"text":"The launch is on Friday."}' ;;
*)                           ask='"recall","args":{"query":"When is the launch?"}' ;;
esac
printf '{"type":"call","id":"1","tool":%s}\n' "$ask"
read -r result
printf '{"type":"done","reply":%s}\n' "$result"
`

// scripted writes the document of a company whose only seat, writer, has this script as its agent.
func scripted(t *testing.T, script string) (document string) {
	t.Helper()
	dir := t.TempDir()
	program, document := filepath.Join(dir, "agent.sh"), filepath.Join(dir, "company.yaml")
	for path, text := range map[string]string{
		program:  script,
		document: "company: {name: Acme}\nroles:\n  - {handle: writer, runner: {exec: [sh, " + program + "]}}\n",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return document
}

var attachedTo = regexp.MustCompile(`node=node-(\d)`)

// TestSeatRemembersOnEveryNode: three processes, and an agent that is told a fact. Its seat is moved,
// and then its node is killed: the agent knows the fact each time, and anybody can see when it was
// learned and from whom.
func TestSeatRemembersOnEveryNode(t *testing.T) {
	t.Parallel()
	dir, document := t.TempDir(), scripted(t, rememberer)
	p := startFleet(t, dir, 3, "--company", document)
	holder := func(from int) int {
		t.Helper()
		m := attachedTo.FindStringSubmatch(p.awaitFrom(from, fleetLimit, `msg=seat_attached .*seat=writer`))
		node, _ := strconv.Atoi(m[1])
		return node
	}
	asks := func(text string) string {
		t.Helper()
		var done completionJSON
		return p.must(&done, "send", "writer", "--data", `{"text":"`+text+`"}`, "--from", "chat:ada", "--wait", "-o", "json")
	}
	first := holder(0)
	asks("Ada says: the launch is on Friday")

	mark, next := p.mark(), first%3+1
	p.must(nil, "seat", "move", "writer", "--to", "node-"+strconv.Itoa(next), "--yes", "--reason", "a test")
	if got := holder(mark); got != next {
		t.Errorf("the seat moved to node-%d, not to node-%d", got, next)
	}
	if reply := asks("When?"); !strings.Contains(reply, "The launch is on Friday.") {
		t.Errorf("after the move it answers %s", reply)
	}

	p.url, mark = nodeAddr(t, dir, first), p.mark()
	if err := unix.PidfdSendSignal(nodePID(t, dir, next), unix.SIGKILL, nil, 0); err != nil {
		t.Fatal(err)
	}
	holder(mark)
	if reply := asks("And now?"); !strings.Contains(reply, "The launch is on Friday.") {
		t.Errorf("after its node was killed it answers %s", reply)
	}

	var notes struct {
		Rows []struct{ Position, Who, Epoch string }
	}
	p.must(&notes, "memory", "ls", "writer", "--kind", "note", "-o", "json")
	if len(notes.Rows) != 1 || notes.Rows[0].Who != "chat:ada" || notes.Rows[0].Epoch != "1" {
		t.Fatalf("it remembers %+v", notes.Rows)
	}
	at, _ := strconv.Atoi(notes.Rows[0].Position)
	if p.must(&notes, "memory", "ls", "writer", "--kind", "note", "--at", strconv.Itoa(at-1), "-o", "json"); len(notes.Rows) != 0 {
		t.Errorf("before it was told it remembered %+v", notes.Rows)
	}
	p.must(nil, "audit")
}

// TestForgottenTextIsOnNoDisk: what a seat was made to forget is in no file of its node, not even in bytes
// that the broker does not use any more.
func TestForgottenTextIsOnNoDisk(t *testing.T) {
	t.Parallel()
	const secret = "the safe opens with 4711"
	dir, document := t.TempDir(), scripted(t, `read -r turn
printf '{"type":"call","id":"1","tool":"remember","args":{"text":"`+secret+`"}}\n'
read -r result
printf '{"type":"done","reply":%s}\n' "$result"
`)
	holding := func() (found []string) {
		err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return gone(err)
			}
			raw, err := os.ReadFile(path)
			if bytes.Contains(raw, []byte(secret)) {
				found = append(found, path)
			}
			return gone(err)
		})
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	p := startNode(t, "dev", "--data-dir", dir, "--listen", "127.0.0.1:0", "--company", document)
	var done completionJSON
	p.must(&done, "send", "writer", "--wait", "-o", "json")
	if len(holding()) == 0 {
		t.Fatal("the search finds nothing before either")
	}
	id := string(knowledge.NoteID(secret))
	p.must(nil, "memory", "forget", "writer", id, "--yes", "--reason", "a test")
	if code := p.stop(); code != 0 {
		t.Fatalf("the node ended with %d", code)
	}
	if found := holding(); len(found) > 0 {
		t.Errorf("the text is still in %q", found)
	}
}
