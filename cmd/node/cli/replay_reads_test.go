package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const shopHistory = "../../../testdata/histories/shop.jsonl"

// Each command is in one of these three lists.
var (
	// replayedReads are arguments with which a replay of shopHistory answers. Words in capitals are looked up.
	replayedReads = map[string]string{
		"audit": "", "call ls": "SEAT", "company revisions": "", "company show": "", "duty ls": "", "erasure ls": "", "erasure show": "ERASURE", "estate status": "", "event export": "",
		"conversation ls": "", "conversation show": "SEAT THREAD",
		"file ls": "", "fleet": "", "inbox parked": "SEAT", "integration ls": "", "job logs": "JOB", "job ls": "--all", "job show": "JOB", "job wait": "JOB",
		"mailbox ls": "", "mailbox show": "SEAT", "memory ls": "SEAT", "memory recall": "SEAT order", "memory show": "SEAT ROW", "memory skills": "",
		"node ls": "", "page get": "PAGE", "page ls": "", "retention status": "", "saga ls": "", "schedule ls": "", "search": "order",
		"seat explain": "SEAT", "seat ls": "", "seat show": "SEAT", "seat who": "SEAT", "sender ls": "", "task ls": "", "task show": "TASK",
		"turn explain": "SEAT MAIL", "turn ls": "", "turn show": "SEAT MAIL", "usage": "",
	}
	// refusedReads have their arguments, and the reason that the refusal gives.
	refusedReads = map[string][2]string{
		"inbox ls":      {"SEAT", "an export does not have the mail that waited"},
		"inbox peek":    {"SEAT", "an export does not have the mail that waited"},
		"seat logs":     {"SEAT", "an export does not have what agents wrote"},
		"file get":      {"FILE", "an export does not have the bytes of files"},
		"call check":    {"SEAT send", "only running nodes know a seat's tools and totals"},
		"server ls":     {"", "only a running node can tell about the servers"},
		"sender show":   {"ada", "only a running node has the key that names senders"},
		"sender export": {"ada", "only a running node can export a sender"},
	}
	// noReads change something, ask no node, or wait for what comes.
	noReads = []string{
		"archive keygen", "backup create", "backup restore", "backup verify", "company apply", "company diff", "company import-openapi", "company schema", "company validate", "config check", "config print",
		"conversation flag", "conversation reply", "conversation return", "conversation take", "conversation unflag",
		"dev", "erase", "estate evict", "estate readmit", "event tail", "file put", "file rm", "fleet seen", "fleet upgrade", "inbox drop", "inbox replay", "init",
		"integration run", "job answer", "job approve", "job cancel", "job deny", "job retry", "mailbox retire", "mcp", "memory draft",
		"memory forget", "memory pin", "memory restore", "memory teach", "node cordon", "node drain", "node remove", "node uncordon", "open", "page put", "ready",
		"page rm", "page sync", "provider check", "rehearse", "replay", "retention reanchor", "run", "schedule next", "schedule run", "seat fence", "seat move",
		"seat pause", "seat release", "seat resume", "seat stop", "send", "sender block", "sender unblock", "server lead", "server remove", "server resize", "slack manifest", "task add", "task claim",
		"task rm", "task update", "version", "work cancel",
	}
)

// replayOf runs `tenure replay` until the test ends, and returns what runs other commands against it.
func replayOf(t *testing.T, file string) func(line string) (code int, stdout, stderr string) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	ctx, interrupt := context.WithCancel(t.Context())
	out, printed := io.Pipe()
	ended := make(chan int, 1)
	go func() {
		ended <- Run(ctx, []string{"replay", file}, strings.NewReader(""), printed, io.Discard)
		_ = printed.Close()
	}()
	t.Cleanup(func() { interrupt(); <-ended })
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("%s cannot be replayed: %v", file, err)
	}
	addr, _, _ := strings.Cut(address, "/#")
	return func(line string) (int, string, string) {
		var stdout, stderr bytes.Buffer
		code := Run(t.Context(), append(strings.Fields(line), "--addr", addr), strings.NewReader(""), &stdout, &stderr)
		return code, stdout.String(), stderr.String()
	}
}

// A replay answers every command that reads, but for those that are listed with a reason.
func TestEveryReadCommandWorksInAReplay(t *testing.T) {
	tenure := replayOf(t, shopHistory)
	find := func(line, pattern string) string {
		_, out, said := tenure(line + " -o jsonl")
		found := regexp.MustCompile(pattern).FindStringSubmatch(out)
		if found == nil {
			t.Fatalf("tenure %s has no %s: %s%s", line, pattern, out, said)
		}
		return found[1]
	}
	seat := find("job ls --all", `"handle":"([^"]+)"`)
	words := strings.NewReplacer(
		"SEAT", seat, "MAIL", find("turn ls "+seat, `"eventIds":\["([^" ]+)"`), "ROW", find("memory ls "+seat, `"id":"([^"]+)"`),
		"THREAD", find("conversation ls "+seat, `"conversation":"([^" ]+)"`),
		"JOB", find("job ls --all", `"id":"([^"]+)".*"end":"COMPLETED"`), "TASK", find("task ls", `"id":"([^"]+)"`),
		"PAGE", find("page ls", `"path":"([^"]+)"`), "FILE", find("file ls", `"path":"([^"]+)"`), "ERASURE", find("erasure ls", `"id":"([^"]+)"`),
	)
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		name := strings.TrimPrefix(cmd.CommandPath(), "tenure ")
		args, read := replayedReads[name]
		switch refused, listed := refusedReads[name]; {
		case read:
			if code, _, said := tenure(name + " " + words.Replace(args)); code != exitcode.Fine {
				t.Errorf("tenure %s: exit code %d: %s", name, code, said)
			}
		case listed:
			if code, _, said := tenure(name + " " + words.Replace(refused[0])); code == exitcode.Fine || !strings.Contains(said, refused[1]) {
				t.Errorf("tenure %s: exit code %d: %s; want %s", name, code, said, refused[1])
			}
		case !cmd.HasSubCommands() && !cmd.Hidden && !slices.Contains(noReads, name):
			t.Errorf("add tenure %s to replayedReads, refusedReads or noReads", name)
		}
		for _, sub := range cmd.Commands() {
			walk(sub)
		}
	}
	walk(program().rootCommand())
}

// Each piece of work in the recorded history is explained as in the golden file.
func TestTurnExplainGolden(t *testing.T) {
	const golden = "../../../testdata/histories/shop.explained.txt"
	tenure := replayOf(t, shopHistory)
	_, listed, _ := tenure("turn ls --limit 500 -o json")
	var all struct{ Attempts []model.Attempt }
	if err := json.Unmarshal([]byte(listed), &all); err != nil || len(all.Attempts) == 0 {
		t.Fatalf("%v: %s", err, listed)
	}
	var got strings.Builder
	for _, a := range slices.Backward(all.Attempts) {
		line := "turn explain " + a.Handle + " " + a.EventIds[0]
		code, out, said := tenure(line)
		if code != exitcode.Fine {
			t.Errorf("tenure %s: %s", line, said)
		}
		if !strings.Contains(got.String(), out) { // each mail of one piece of work has the same explanation
			got.WriteString("$ tenure " + line + "\n" + out + "\n")
		}
	}
	if os.Getenv("TENURE_GOLDEN") == "rewrite" {
		if err := os.WriteFile(golden, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(golden); err != nil || string(want) != got.String() {
		t.Errorf("%s differs (%v); run `make golden` and look at the difference", golden, err)
	}
}
