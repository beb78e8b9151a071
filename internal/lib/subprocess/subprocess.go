// Package subprocess runs the programs that a seat needs, and proves that nothing of them is left.
//
// Each program has a keeper: a small process that ends the program, and all that the program has started,
// when the node dies. Started remembers every program until nothing of it runs any more. What cannot be
// ended is reported as ErrAlive, never guessed. A Witness outlives the node, and proves that all of them have ended with it.
//
// Its guarantees need Linux: parent-death signals, child subreapers, pidfds. A program that changes its
// user id may be beyond this process's right to signal it, which ends as ErrAlive.
//
// Simpler ways do not give that proof. A parent-death signal needs a locked thread for each program and
// reaches only that program, and a killed node runs no handler. One setsid leaves a process group. A search
// for a mark in each process's environment cannot read a program that became root. A control group for each
// turn needs rights that a normal user lacks. One keeper for all programs could not tell their orphans apart,
// and its loss would end every turn. A keeper stays while a process resists, because only a subreaper can
// tell what that process starts meanwhile.
//
// A keeper is this whole binary, since go install could not build a smaller one to embed. Starting it is
// slow, so keepers are reused once they have no child left. A reused keeper cannot carry a run's mark, so the
// node writes the run's file before the program starts. Without Linux, the keeper ends only the program's
// group and session. The build tag tenure_portable selects that keeper on Linux, so that it can be tested.
package subprocess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/platform"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const (
	// StartLimit bounds how long a keeper may take to report for duty.
	StartLimit = 30 * time.Second
	// lastWrite is how long a program that is not reading holds up its end.
	lastWrite = 250 * time.Millisecond
	// politeGrace is how long a program that has answered may take to exit.
	politeGrace = 2 * time.Second
	// endSlack is how much longer than the keeper's own limits an end may take on a busy
	// machine. After that, this process looks for what is left without the keeper.
	endSlack = 3 * time.Second
)

// Farewell says how a program is ended.
type Farewell struct {
	// Polite: the program has said all that it had to say, and gets time to exit by itself.
	Polite bool
	// Last is a line that the program reads before its stdin ends; nil for none.
	Last []byte
	// Soon: a person waits for the end, so the program gets less time between SIGTERM and SIGKILL.
	Soon bool
}

// ExitStatus is how a program ended.
type ExitStatus struct {
	Own    bool // by itself: it was not told to
	Lost   bool // its keeper is gone, so nothing saw it end
	Code   int  // -1 without one
	Signal syscall.Signal
	// Memory is the program's limit if it ended for having reached that, or perhaps for that.
	Memory  int64
	Perhaps bool
}

// Good reports whether the program says that all went well.
func (s ExitStatus) Good() bool { return s.Code == 0 && s.Signal == 0 }

// Program is what to start, and for whom.
type Program struct {
	Command []string // path, or name to find on PATH, and arguments; see Itself
	Dir     string   // where it works; "" for this process's working directory
	Env     []string // beside this process's environment, which it gets without the TENURE_ variables
	// User runs the program, nil for this process's. With another user, or confined, the program gets only
	// those of this process's variables that any program needs.
	User     *User
	Limits   Limits
	Confined *Confinement // nil: the program sees what its user may see
	Network  *Network     // nil: it has this process's; needs Confined
	Mark     Mark
	// Of is whose processes these are: a seat, or a part of one. Started ends and looks for all of
	// one owner together.
	Of    string
	Epoch uint64                      // of the tenure
	Log   *slog.Logger                // nil: nothing is logged
	Wrote func(line string, cut bool) // is told each line of stderr; nil: nothing is
	Hide  Hide                        // is applied to all that the program writes
	Skims bool                        // lines of stdout that are too long come as Cut, and end nothing
	// Edges makes Cut go on with the first and the last bytes of its line, which tell what kind of line it was. Each follows
	// a newline, which no line can have. They are not to be shown, because Hide misses a secret that is cut in two.
	Edges bool
	// Expected is Child.Expect from the start, for a program beside which others of its owner begin and end.
	Expected bool
	// MaxLine is the longest line of stdout that is read, in bytes and without its newline; 0 is MaxLine.
	MaxLine int
	// Stdout and Stderr, if set, get the output unchanged, instead of Lines, Log and Wrote. They must not block.
	Stdout, Stderr io.Writer
}

// Hide removes secrets from texts. Its parts may be nil.
type Hide []func(text string) string

// Replace returns the text without the secrets.
func (h Hide) Replace(text string) string {
	for _, some := range h {
		if some != nil {
			text = some(text)
		}
	}
	return text
}

// longestSecret is how many bytes one takes in a text: twice its limit, because programs may escape it.
const longestSecret = 128 << 10

// Beginning returns the beginning of a text without the secrets, and whether the text is longer. It cuts the text last,
// because half a secret is not found.
func (h Hide) Beginning(text string, most int) (beginning string, cut bool) {
	if cut = len(text) > most+longestSecret; cut {
		text = h.Replace(text[:most+longestSecret])
		text = text[:max(0, len(text)-longestSecret)] // it may end with half a secret
	} else {
		text = h.Replace(text)
	}
	if text = strings.ToValidUTF8(text, "�"); len(text) > most {
		text, cut = shorten.Bytes(text, most, ""), true
	}
	return text, cut
}

// Child is a running program with its keeper and the goroutines that serve its
// pipes: one writes stdin, one reads stdout, one stderr, one the keeper's
// reports. End stops them all and waits for them.
type Child struct {
	// Lines are the lines of stdout. The channel is closed at its end, or before a line that is too long;
	// see TooLong.
	Lines <-chan []byte
	// Gone is closed when the keeper is done with the program, or is not waited for any more.
	Gone <-chan struct{}

	run      *run
	memory   *Started
	log      *slog.Logger
	keeper   *keeperProcess
	pipes    pipes
	confined bool
	group    string // control group; "" for none
	limits   Limits
	stderr   *stderrLog // read after End

	disconnect func() // ends Network.Serve

	out     chan []byte   // lines for stdin
	hushed  chan struct{} // closed by Hush
	quiet   bool          // it is closed
	lines   chan []byte   // closed by the reader at the end of stdout
	skims   bool          // see Program, as are edges and longest
	edges   bool
	longest int
	hide    Hide
	quit    chan struct{} // closed by End: lines are not read any more
	tooLong bool          // set before lines closes

	started  chan error      // one value: nil once the program runs
	exited   chan ExitStatus // at most one value: as the keeper saw it
	resists  chan struct{}   // closed when the keeper says that something will not end
	gone     chan struct{}
	clean    bool        // before gone: the keeper saw nothing left
	leave    atomic.Bool // the keeper is not to be waited for
	reusable atomic.Bool // the keeper is of the pool, and has not been released
	unread   bool        // set before writing closes

	writing, reading, logging chan struct{} // closed as those goroutines end

	endOnce sync.Once
	exit    ExitStatus // set by End
	endErr  error      // set by End: nil when nothing is left
}

// MaxLine is the longest line that a Child reads unless its Program says otherwise.
const MaxLine = 1 << 20

// Cut is what comes instead of a line that is too long, see Program.Skims.
const Cut = "\x00"

// TooLong reports whether Lines ended because the next line was too long.
func (c *Child) TooLong() bool { return c.tooLong }

// Clean reports, once Gone is closed, whether nothing of the program is left.
func (c *Child) Clean() bool { return c.clean }

// Exit is how the program ended. Call it after End.
func (c *Child) Exit() ExitStatus { return c.exit }

// LastWords are the first and the last lines of stderr, shortened. Call it after End.
func (c *Child) LastWords() []string { return c.stderr.last }

// pipes are the node's ends.
type pipes struct {
	stdin, control         *os.File
	stdout, stderr, status *os.File
}

// Itself names the program that this process runs, wherever it is on the machine.
const Itself = "tenure"

func find(program string) (path string, err error) {
	if program == Itself {
		return os.Executable() // not /proc/self/exe, which is another program in a confinement
	}
	if path, err = exec.LookPath(program); err != nil {
		return "", notFound(program, err)
	}
	return filepath.Abs(path) // it may work elsewhere
}

// notFound says what to do. It leaves out the program's name: the errors of this package's callers begin with it.
func notFound(program string, err error) error {
	if found := (*exec.Error)(nil); errors.As(err, &found) {
		err = found.Err
	}
	if path := (*fs.PathError)(nil); errors.As(err, &path) {
		err = path.Err
	}
	do := "install it on this node"
	if words := strings.Fields(program); errors.Is(err, fs.ErrPermission) {
		do = "make it executable (chmod +x)"
		if _, err := os.Stat(program); err != nil {
			do = "grant this node's user the right to enter its folder"
		}
	} else if len(words) > 1 {
		do = "if these are a program and its arguments, write [" + strings.Join(words, ", ") + "]"
	}
	return fmt.Errorf("%w; %s, or correct the company document", err, do)
}

var errNeedsLinux = errors.New("`user` and `limits` need Linux; remove them from the role")

// path returns where the program is on this machine, if it can run here.
func (p Program) path() (string, error) {
	if len(p.Command) == 0 || p.Command[0] == "" {
		return "", errors.New("no program is named")
	}
	if platform.Portable && (p.User != nil || p.Limits != Limits{}) {
		return "", errNeedsLinux
	}
	path, err := find(p.Command[0])
	if err != nil {
		return "", err
	}
	if p.Dir == "" {
		return path, nil
	}
	_, err = os.Stat(p.Dir + "/.") // finds the dot only if this process may enter the folder
	if errors.Is(err, fs.ErrPermission) {
		return "", fmt.Errorf("this node's user has no right to enter its folder %s: grant it", p.Dir)
	}
	if err != nil {
		return "", fmt.Errorf("its folder %s is not there: make it on this node", p.Dir)
	}
	return path, nil
}

// Check returns what Start needs and this machine does not have, nil if it has all.
func (p Program) Check() error {
	path, err := p.path()
	if err != nil {
		return err
	}
	if p.Confined != nil {
		if err := p.Confined.check(p, path); err != nil {
			return err
		}
	}
	if p.Network != nil {
		if err := p.checkNetwork(); err != nil {
			return err
		}
	}
	_, err = p.Limits.together()
	return err
}

// Start starts the program's keeper. AwaitStart tells whether the program runs.
func (p Program) Start() (*Child, error) {
	path, err := p.path()
	if err != nil {
		return nil, err
	}
	if p.Network != nil && p.Confined == nil {
		return nil, errNotConfined
	}

	// Python finds its virtual environment by its own name, so that must be valid in Dir.
	if name := p.Command[0]; p.Dir != "" && filepath.Base(name) != name {
		p.Command = append([]string{path}, p.Command[1:]...)
	}
	t := terms{Path: path, Args: p.Command, Dir: p.Dir, Umask: int(programUmask.Load()) - 1, User: p.User}
	if p.Confined != nil {
		if err := p.Confined.enforce(&t, p.Network); err != nil {
			return nil, err
		}
	}
	mark, err := p.Mark.forRun(p.Of, p.Epoch)
	if err != nil {
		return nil, err
	}
	if t.Env, err = p.environ(mark); err != nil {
		return nil, err
	}
	if err := p.bound(mark, &t); err != nil {
		return nil, err
	}
	log := p.Log
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	c := &Child{
		run: &run{mark: mark}, confined: p.Confined != nil, group: t.Group, limits: p.Limits, memory: p.Mark.Started, log: log, stderr: &stderrLog{log: log, wrote: p.Wrote, hide: p.Hide},
		out: make(chan []byte), hushed: make(chan struct{}), lines: make(chan []byte), skims: p.Skims, edges: p.Edges, longest: cmp.Or(p.MaxLine, MaxLine), hide: p.Hide, quit: make(chan struct{}),
		started: make(chan error, 1), exited: make(chan ExitStatus, 1), resists: make(chan struct{}), gone: make(chan struct{}),
		writing: make(chan struct{}), reading: make(chan struct{}), logging: make(chan struct{}),
	}
	c.Lines, c.Gone = c.lines, c.gone
	c.run.expected.Store(p.Expected)
	if c.stderr.wrote == nil {
		c.stderr.wrote = func(string, bool) {}
	}
	if c.memory == nil {
		c.memory = &Started{}
	}
	if err := c.launch(p, t); err != nil {
		_ = os.Remove(t.Group) // "" for none
		return nil, err
	}
	return c, nil
}

// environ is the environment of the program.
func (p Program) environ(mark string) ([]string, error) {
	if strings.Contains(strings.Join(p.Env, ""), "\x00") {
		return nil, errors.New("an environment variable contains NUL")
	}
	env := os.Environ()
	if p.User != nil || p.Confined != nil {
		env = common(env)
	}
	if p.User != nil {
		env = append(env, "USER="+p.User.Name, "LOGNAME="+p.User.Name)
	}
	return (&exec.Cmd{Env: append(childEnv(env, mark), p.Env...)}).Environ(), nil // the last of each name
}

// childEnv is the node's environment without the node's own settings, and with
// the mark of the run.
func childEnv(environ []string, mark string) []string {
	env := make([]string, 0, len(environ)+1)
	for _, entry := range environ {
		if !strings.HasPrefix(entry, "TENURE_") {
			env = append(env, entry)
		}
	}
	return append(env, markName+"="+mark)
}

// launch makes the pipes, starts the keeper and the goroutines.
func (c *Child) launch(p Program, t terms) error {
	forNetwork, disconnect, err := p.Network.start()
	if err != nil {
		return err
	}
	var theirs, ours []*os.File
	pipe := func() (r, w *os.File) {
		if err == nil {
			r, w, err = os.Pipe()
		}
		return r, w
	}
	stdinR, stdinW := pipe()
	stdoutR, stdoutW := pipe()
	stderrR, stderrW := pipe()
	controlR, controlW := pipe()
	statusR, statusW := pipe()
	theirs = []*os.File{stdinR, stdoutW, stderrW, keeperControl: controlR, keeperStatus: statusW}
	theirs = append(theirs, forNetwork...)
	ours = []*os.File{stdinW, stdoutR, stderrR, controlW, statusR}
	if err == nil {
		c.memory.addKeeper(controlW, ownerOf(c.run.mark)) // first: the node may hang once the program runs
		err = c.assignKeeper(p.Mark, t, theirs)
	}
	closeAll(theirs)
	if err != nil {
		c.memory.removeKeeper(controlW)
		closeAll(ours)
		disconnect()
		return err
	}
	c.disconnect = disconnect
	c.pipes = pipes{stdin: stdinW, stdout: stdoutR, stderr: stderrR, control: controlW, status: statusR}
	go c.write()
	go c.read(p.Stdout)
	go func() {
		defer close(c.logging)
		if p.Stderr != nil {
			_, _ = io.Copy(p.Stderr, c.pipes.stderr)
			return
		}
		c.stderr.readFrom(c.pipes.stderr)
	}()
	go c.watch()
	return nil
}

func closeAll(files []*os.File) {
	for _, f := range files {
		_ = f.Close() // a nil file, where a pipe could not be made, only says so
	}
}

// AwaitStart waits for the keeper's first word: nil means that the program runs.
func (c *Child) AwaitStart(ctx context.Context) error {
	late := time.NewTimer(StartLimit)
	defer late.Stop()
	select {
	case err := <-c.started:
		return err
	case <-late.C:
		return fmt.Errorf("its keeper did not report within %v", StartLimit)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
