package upgrade_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/fleet/witness"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

var builds = flag.String("compat.builds", "", "folder in which `make ci-full ONLY=upgrade` has put the builds")

// A build is named after its folder in -compat.builds.
type build string

const (
	first   build = "2d51aff"
	second  build = "b510d6b4"
	third   build = "630c4d3c"
	fourth  build = "bbfdbda0"
	fifth   build = "552f964a"
	sixth   build = "1d0bff9f"
	seventh build = "6bd25686"
	current build = "current"

	newestRelease = seventh

	module = "github.com/seat-tenure/tenure"
	root   = "../.."

	patience = 3 * time.Minute        // for any one step
	pause    = 250 * time.Millisecond // between polls, most of which start a process
)

// levels has the highest feature level of each build.
var levels = map[build]int{
	first: level.Base, second: level.Base, third: level.Two, fourth: level.Three, fifth: level.Four, sixth: level.Five,
	seventh: level.Six, current: level.Max,
}

// promised lists the releases whose interfaces are promised to stay.
var promised = []build{second, third, fourth, fifth, sixth, seventh}

// rollable lists the releases that may run beside this build, and to which a fleet can go back.
var rollable = []build{newestRelease}

// eachRelease runs a parallel subtest for each promised release.
func eachRelease(t *testing.T, test func(t *testing.T, release build)) {
	t.Helper()
	eachOf(t, promised, test)
}

// eachUpgrade is eachOf for a test that starts nodes. Under -short it runs only for the newest release.
func eachUpgrade(t *testing.T, releases []build, test func(t *testing.T, release build)) {
	t.Helper()
	eachOf(t, releases, func(t *testing.T, release build) {
		skipOlderIfShort(t, release)
		test(t, release)
	})
}

func eachOf(t *testing.T, releases []build, test func(t *testing.T, release build)) {
	t.Helper()
	needBuilds(t)
	t.Parallel()
	for _, release := range releases {
		t.Run(string(release), func(t *testing.T) {
			t.Parallel()
			test(t, release)
		})
	}
}

func (b build) dir() string { return filepath.Join(*builds, string(b)) }

// program returns the build's program. Without -compat.builds, this test program stands in for the current one.
func (b build) program() string {
	if b == current && *builds == "" {
		return filepath.Join(fleettest.StateDir(), "bin", "tenure") // see needCurrent
	}
	return filepath.Join(b.dir(), "tenure")
}

// belowCurrent reports whether a release lacks the current build's feature level. Only then can the level rise, and
// only then does that shut the release out.
func (b build) belowCurrent() bool { return levels[b] < levels[current] }

// wayBack returns the build that a test goes back to after this one has run: the release, if a fleet can go back to it.
func (b build) wayBack() build {
	if slices.Contains(rollable, b) {
		return b
	}
	return current
}

func TestMain(m *testing.M) {
	subprocess.KeepIfAsked()
	witness.RunIfAsked(context.Background())

	switch filepath.Base(os.Args[0]) {
	case "tenure":
		cli.Main("")
	case "codex":
		if err := playCodex(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	default:
		fleettest.Main(m)
	}
}

// needCurrent makes sure that the current build has a program, also without -compat.builds.
func needCurrent(t *testing.T) {
	t.Helper()
	if *builds != "" {
		return
	}

	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Dir(current.program()), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, current.program()); err != nil && !errors.Is(err, fs.ErrExist) {
		t.Fatal(err)
	}
}

func needBuilds(t *testing.T) {
	t.Helper()
	if *builds == "" {
		t.Skip("run make ci-full ONLY=upgrade")
	}
}

// skipOlderIfShort skips a test under -short, unless its old nodes run the newest release.
func skipOlderIfShort(t *testing.T, release build) {
	t.Helper()
	if testing.Short() && release != newestRelease {
		t.Skip("-short upgrades only from the newest release")
	}
}

// run returns a program's stdout. The error has its stderr.
func run(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = dir
	return launcher.Output(cmd)
}

func must(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := run(t.Context(), dir, args...)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return out
}

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	poll.Until(t, patience, pause, what, ok)
}

// site is a folder with a company file, its programs, and what they write.
type site struct {
	t   *testing.T
	dir string
}

// newSite writes a company file. $shop and $sandbox in it are those programs, and any other $WORD is a runner
// with that behaviour of agent.sh.
func newSite(t *testing.T, company string) site {
	t.Helper()
	s := site{t, t.TempDir()}
	if err := os.CopyFS(s.dir, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	s.write("company.yaml", "company: {name: Acme}\n"+os.Expand(company, func(word string) string {
		if word == "shop" || word == "sandbox" {
			return fmt.Sprintf("{command: [sh, %q, %q]}", s.dir+"/"+word+".sh", s.dir)
		}
		return fmt.Sprintf("{exec: [sh, %q, %s, %q]}", s.dir+"/agent.sh", word, s.dir)
	}))
	return s
}

func (s site) write(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// lines reads a file that may not exist yet.
func (s site) lines(name string) []string {
	text, _ := os.ReadFile(filepath.Join(s.dir, name))
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
}

// node is a data directory and an address, at which one build after another runs.
type node struct {
	site
	name, addr string
	hooks      string // the address of its hooks listener, if it has one
	flags      []string

	build   build
	process *launcher.Process // the last that was started
	logs    []*launcher.Log   // of all
}

func (s site) node(name string, flags ...string) *node {
	n := &node{site: s, name: name, addr: natstest.FreePorts(s.t, 1)[0]}
	n.flags = append([]string{"run", "--node-id", name, "--data-dir", name + ".data", "--api-listen", n.addr,
		"--company", "company.yaml", "--seat-sweep-interval", "500ms"}, flags...)
	return n
}

func (n *node) withHooks() *node {
	n.hooks = natstest.FreePorts(n.t, 1)[0]
	n.flags = append(n.flags, "--hooks-listen", n.hooks)
	return n
}

func (n *node) start(b build) *node {
	n.t.Helper()
	cmd := exec.Command(b.program(), n.flags...)
	cmd.Dir, cmd.Env = n.dir, append(os.Environ(), "PATH="+n.dir+":"+os.Getenv("PATH")) // see installCodex
	if b == current {                                                                   // the releases refuse this variable
		cmd.Env = append(cmd.Env, "TENURE_CONFINE__EXCEPT=*") // the programs write to the site's folder
	}
	n.build, n.process = b, launcher.Run(n.t, cmd, 60)
	n.logs = append(n.logs, n.process.Log)
	return n
}

func (n *node) ready() *node {
	n.t.Helper()
	api := fleettest.Client(n.t, n.addr)
	defer api.Close()
	if err := n.process.Ready(n.t.Context(), patience, pause, func() bool { return api.Ready(n.t.Context()) }); err != nil {
		n.t.Fatal(err)
	}
	return n
}

func (n *node) stop(signal syscall.Signal) *node {
	n.t.Helper()
	if err := n.process.Stop(signal, patience); err != nil {
		n.t.Fatal(err)
	}
	if signal == syscall.SIGTERM && n.process.ExitCode() != 0 {
		n.t.Error(n.process.Err())
	}
	return n
}

var argument = regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`)

// try runs a command of that build against the node.
func (n *node) try(ctx context.Context, b build, command string) (string, error) {
	args := []string{b.program(), "--addr", n.addr}
	for _, arg := range argument.FindAllString(command, -1) {
		args = append(args, strings.Trim(arg, `'"`))
	}
	return run(ctx, n.dir, args...)
}

// do runs a command of the node's own build. It must succeed, and print each of want.
func (n *node) do(command string, want ...string) string {
	n.t.Helper()
	out, err := n.try(n.t.Context(), n.build, command)
	if err != nil {
		n.t.Fatalf("%v\n%s", err, out)
	}
	for _, text := range want {
		if !strings.Contains(out, text) {
			n.t.Errorf("%s (%s) does not print %s:\n%s", command, n.build, text, out)
		}
	}
	return out
}

// await repeats a command until it prints want.
func (n *node) await(command, want string) {
	n.t.Helper()
	eventually(n.t, fmt.Sprintf("`%s` prints %s", command, want), func() bool {
		out, _ := n.try(n.t.Context(), n.build, command)
		return strings.Contains(out, want)
	})
}

// refuses runs a command of the current build, which must fail and say why.
func (n *node) refuses(command, why string) {
	n.t.Helper()

	var err error
	eventually(n.t, "an answer to "+command, func() bool { // after a restart, the event log may be electing its leader
		_, err = n.try(n.t.Context(), current, command)
		return err == nil || !strings.Contains(err.Error(), "nothing was done: the broker did not answer")
	})

	if err == nil || !strings.Contains(err.Error(), why) {
		n.t.Errorf("%s: got %v, want %s", command, err, why)
	}
}

// logged returns the lines of the node's log, of all its builds, that match.
func (n *node) logged(pattern string) (all []string) {
	re := regexp.MustCompile(pattern)
	for _, log := range n.logs {
		lines, _ := log.From(0)
		all = append(all, lines...)
	}
	return slices.DeleteFunc(all, func(line string) bool { return !re.MatchString(line) })
}

// wantNoAlarm fails if the node has logged a line that the page of alarms lists, unless it contains one of expected.
func (n *node) wantNoAlarm(expected ...string) {
	n.t.Helper()
	page, err := os.ReadFile(root + "/docs/reference/runbook.md")
	var alarms [][][]byte
	for _, cell := range regexp.MustCompile("(?m)^\\| `[^|]+").FindAll(page, -1) {
		alarms = append(alarms, regexp.MustCompile("`(\\w+)`").FindAllSubmatch(cell, -1)...)
	}
	if len(alarms) == 0 {
		n.t.Fatalf("found no alarms: %v", err)
	}
	for _, alarm := range alarms {
		for _, line := range n.logged(`level=(WARN|ERROR) msg=` + string(alarm[1]) + ` `) {
			if !slices.ContainsFunc(expected, func(text string) bool { return strings.Contains(line, text) }) {
				n.t.Errorf("false alarm on %s: %s", n.name, line)
			}
		}
	}
}
