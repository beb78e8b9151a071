package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// isolated returns what decides for a role without keys for isolation.
func isolated(cfg nodeconfig.Config) isolation.Seat {
	return isolation.Node{Config: cfg, SeatsDir: cfg.DataDir + "/seats", Company: func() company.Company { return company.Company{} }}.Role(company.Role{Handle: "writer"})
}

// scopedByMail gives each turn the scope that the id of its mail names.
type scopedByMail struct{ runner.Runner }

func (s scopedByMail) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	req.Scope = req.Events[0].ID

	return s.Runner.Run(ctx, req, calls)
}

// isolatedShell returns a runner of a shell script with default settings, and the node's data directory.
func isolatedShell(t *testing.T, script string) (program.Exec, string) {
	t.Helper()
	if err := subprocess.CanConfine(nil); err != nil {
		t.Skip(err)
	}

	e, _ := execOf(t)
	data := isolationtest.Dir(t)
	e.Program = []string{"sh", "-c", script}
	e.Folder = subprocess.Folder{Path: data + "/seats/writer"}
	e.Isolation = isolated(nodeconfig.Config{DataDir: data})

	return e, data
}

func replyIn(t *testing.T, r runner.Runner, scope string) (text string) {
	t.Helper()
	req := runnertest.Request()
	req.Scope = scope
	reply, err := r.Run(t.Context(), req, &witness{t: t})
	if err != nil || json.Unmarshal(reply.JSON, &text) != nil {
		t.Fatalf("in the scope %q: got %s, %v", scope, reply.JSON, err)
	}

	return text
}

// leavesMarks answers with the marks that it finds in its three folders, and then adds one to each.
const leavesMarks = `while read -r turn; do
	found=$(cat mark "$HOME/mark" "$TMPDIR/mark" 2>/dev/null)
	printf W >>mark; printf H >>"$HOME/mark"; printf T >>"$TMPDIR/mark"
	echo "{\"type\":\"done\",\"reply\":\"$found\"}"
done`

func marksBelow(dir string) []string {
	found, _ := exec.Command("find", dir, "-name", "mark").Output()

	return strings.Fields(string(found))
}

func TestATurnWithAScopeFindsNothingAndLeavesNothing(t *testing.T) {
	t.Parallel()
	e, data := isolatedShell(t, leavesMarks)
	e.Concurrency = 2

	for _, scope := range []string{"sender:ann", "sender:ben", "sender:ann"} {
		if found := replyIn(t, e, scope); found != "" || len(marksBelow(data)) > 0 {
			t.Errorf("%s found %q, and left %q", scope, found, marksBelow(data))
		}
	}

	got := []string{replyIn(t, e, ""), replyIn(t, e, ""), replyIn(t, e, "sender:ann")}
	if want := []string{"", "WH", ""}; !slices.Equal(got, want) {
		t.Errorf("two turns without a scope and one with found %q, want %q", got, want)
	}
}

func TestASeatKeepsAProgramForEachScope(t *testing.T) {
	t.Parallel()
	e, data := isolatedShell(t, leavesMarks)
	k := program.KeptExec{Exec: e, KeepAlive: 1 << 50, Programs: &program.Programs{}, Current: func() bool { return true }}
	k.Programs.Limit(1, everySeat, func(string) {})

	var got []string
	for _, scope := range []string{"ann", "ben", "ann", "ben", "eve", "ben", "ann"} { // there is room for two
		got = append(got, replyIn(t, k, scope))
	}
	if want := []string{"", "", "HT", "HT", "", "HHTT", ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	k.Programs.Close(t.Context())
	if left := marksBelow(data); len(left) > 0 {
		t.Errorf("the programs left %q", left)
	}
}

func TestCustomersProgramsAreBoundedAndLeaveTheSeatItsFolder(t *testing.T) {
	t.Parallel()
	k := keptRunner(t, `while read -r turn; do echo "{\"type\":\"done\",\"reply\":\"$PWD\"}"; done`)
	k.Folder = subprocess.Folder{Path: t.TempDir()}
	k.Concurrency = 2
	for scope := range strings.SplitSeq("abcdefghijklmnopqrstuvwxyz", "") {
		replyIn(t, k, scope)
	}

	running, _ := os.ReadDir(k.Folder.Path + "/runs")
	if got := replyIn(t, k, ""); got != k.Folder.Path+"/work" || len(running) != 18 {
		t.Errorf("beside %d customers' programs, the seat's own mail runs in %s", len(running), got)
	}
}

func TestAFailureOnAHiddenPathLeadsToItsKey(t *testing.T) {
	t.Parallel()
	hidden := filepath.Join(t.TempDir(), "prices")
	isolationtest.Write(t, filepath.Dir(hidden), map[string]string{"prices": "12"})
	e, data := isolatedShell(t, `price=$(cat `+hidden+`) && echo "{\"type\":\"done\",\"reply\":\"$price\"}"`)

	_, err := e.Run(t.Context(), runnertest.Request(), &witness{t: t})
	if !errors.As(err, new(*program.ExitError)) || !strings.Contains(err.Error(), "confine.show") {
		t.Errorf("got %v", err)
	}

	e.Isolation = isolated(nodeconfig.Config{DataDir: data, Confine: nodeconfig.ConfineSection{Show: []string{hidden}}})
	if got := replyIn(t, e, ""); got != "12" {
		t.Errorf("with confine.show: got %q", got)
	}
}

func TestWhatIsShownOfTheHomeFolderIsInTheProgramsToo(t *testing.T) {
	home := isolationtest.Dir(t)
	isolationtest.Write(t, home, map[string]string{".config/bot/key": "shown", ".config/other": "hidden"})
	t.Setenv("HOME", home)
	e, data := isolatedShell(t, `echo changed >~/.config/bot/key; echo "{\"type\":\"done\",\"reply\":\"$(cat ~/.config/bot/key ~/.config/other)\"}"`)
	e.Isolation = isolated(nodeconfig.Config{DataDir: data, Confine: nodeconfig.ConfineSection{Show: []string{home + "/.config/bot"}}})
	if err := os.MkdirAll(data+"/seats/writer/home/.config/bot", 0o700); err != nil { // as a program leaves it that has missed the key
		t.Fatal(err)
	}

	for _, scope := range []string{"", "", "sender:ann"} {
		if got := replyIn(t, e, scope); got != "shown" {
			t.Errorf("in the scope %q: got %q", scope, got)
		}
	}
}

func TestAKnownAgentGetsItsLoginButNoTranscripts(t *testing.T) {
	home := isolationtest.Dir(t)
	isolationtest.Write(t, home, map[string]string{
		".claude/.credentials.json": "login", ".claude/settings.json": "settings", ".claude/projects/p/chat": "chat",
		"bin/claude": `#!/bin/sh
cat >/dev/null; cd "$CLAUDE_CONFIG_DIR"
echo "$(cat .credentials.json settings.json ` + home + `/.claude/projects/p/chat) $ANTHROPIC_API_KEY $OTHER_KEY." >&2
printf ' renewed' >>.credentials.json; printf ' changed' >>settings.json; mkdir projects; echo words >projects/mark`,
	})
	t.Setenv("HOME", home)
	t.Setenv("ANTHROPIC_API_KEY", "its-own")
	t.Setenv("OTHER_KEY", "another's")
	agent, _ := scriptedCLI(t, program.CLIKinds["claude-code"], "")
	agent.Exec, _ = isolatedShell(t, "")
	agent.Kind.Program = []string{home + "/bin/claude"}

	_, err := agent.Run(t.Context(), runnertest.Request(), &witness{t: t}) // it fails, for it lists no tools
	if err == nil || !strings.Contains(err.Error(), "loginsettings its-own .") {
		t.Errorf("got %v", err)
	}

	login, _ := os.ReadFile(home + "/.claude/.credentials.json")
	settings, _ := os.ReadFile(home + "/.claude/settings.json")
	left := append(marksBelow(home), marksBelow(agent.Folder.Path)...)
	if string(login) != "login renewed" || string(settings) != "settings" || len(left) > 0 {
		t.Errorf("it left the login %q, the settings %q, and %q", login, settings, left)
	}
}

func TestAnACPAgentKeepsNothingWithoutASession(t *testing.T) {
	t.Parallel()
	agent, req := acpAgent(t, "env GEMINI_CLI_HOME", "say Home:", "tell")
	agent.Program = append(agent.Program, "gemini")
	reply, err := agent.Run(t.Context(), req, &witness{t: t})
	if left, _ := os.ReadDir(agent.Folder.Path + "/runs"); err != nil || len(left) > 0 || !strings.Contains(string(reply.JSON), agent.Folder.Path+"/runs/") {
		t.Errorf("its home is %s (%v), and it left %v", reply.JSON, err, left)
	}
}

// BenchmarkKeptTurn compares the turns of a program that runs already, with and without isolation.
func BenchmarkKeptTurn(b *testing.B) {
	data := b.TempDir()
	for name, seat := range map[string]isolation.Seat{"plain": {}, "isolated": isolated(nodeconfig.Config{DataDir: data})} {
		b.Run(name, func(b *testing.B) {
			e := program.Exec{
				Program: []string{"sh", "-c", `while read -r turn; do echo '{"type":"done"}'; done`}, Isolation: seat,
				Folder: subprocess.Folder{Path: data + "/seats/writer"}, Mark: subprocess.Mark{DataDir: "bench", Incarnation: "node-0:0123abcd"},
			}
			k := program.KeptExec{Exec: e, KeepAlive: 1 << 50, Programs: &program.Programs{}, Current: func() bool { return true }}
			defer k.Programs.Close(b.Context())

			for b.Loop() {
				if _, err := k.Run(b.Context(), runnertest.Request(), &witness{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
