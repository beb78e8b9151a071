package subprocess

import (
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"
	"testing"
)

// ReadStderr returns the lines that are logged of what a program writes to stderr, and its last words.
func ReadStderr(r io.Reader, hide func(text string) string) (lines, last []string) {
	s := stderrLog{log: slog.New(slog.DiscardHandler), hide: Hide{hide}, wrote: func(line string, _ bool) { lines = append(lines, line) }}
	s.readFrom(r)
	return lines, s.last
}

// Row is a process, as the process table or a memory has it.
type Row struct {
	PID, Parent, Session int
	Start                uint64
	Zombie               bool
}

func (r Row) process() process {
	return process{pid: r.PID, ppid: r.Parent, session: r.Session, start: r.Start, zombie: r.Zombie}
}

// Living names what is left of a run whose program and known processes these are.
// hidden runs, and the table does not show it.
func Living(table []Row, program Row, known []Row, hidden int) []int {
	rows := map[int]process{}
	for _, r := range table {
		rows[r.PID] = r.process()
	}
	var before []process
	for _, r := range known {
		before = append(before, r.process())
	}
	found := map[int]bool{}
	for _, p := range living(rows, program.process(), before, func(p process) bool { return p.pid == hidden }) {
		found[p.pid] = true
	}
	return slices.Sorted(maps.Keys(found))
}

// Wrap returns the command line with which bubblewrap runs a program in a confinement.
func Wrap(c Confinement, path string, command ...string) (wrapped string, args []string, err error) {
	return WrapIn(c, path, command, nil, nil)
}

func WrapFor(c Confinement, path string, command []string, user *User) (wrapped string, args []string, err error) {
	return WrapIn(c, path, command, user, nil)
}

func WrapIn(c Confinement, path string, command []string, user *User, network *Network) (wrapped string, args []string, err error) {
	t := terms{Path: path, Args: command, User: user}
	err = c.enforce(&t, network)

	return t.Path, t.Args, err
}

var StartNetwork = (*Network).start

// Hushed is closed when the program's input ends.
func (c *Child) Hushed() <-chan struct{} { return c.hushed }

type Cgroup = cgroup

var (
	ChooseCgroup  = chooseCgroup
	PrepareCgroup = cgroup.prepare
)

// MemoryWithin is Memory for a machine and its control groups.
var MemoryWithin = memoryWithin

// LimitLandlock makes this process behave as on a kernel with that version of Landlock, until the test ends.
func LimitLandlock(t *testing.T, abi int) {
	before := maxABI
	maxABI = abi
	t.Cleanup(func() { maxABI = before })
}

// Abandon closes what the death of this process would close, of the witness and of these programs.
func (w *Witness) Abandon(children ...*Child) {
	w.of.witness.Store(nil)
	_ = w.reports.Close()
	for _, c := range children {
		_ = c.pipes.control.Close()
	}
}

func (w *Witness) Process() *os.Process { return w.process }

// Keeper returns the process of the program's keeper.
func (c *Child) Keeper() *os.Process { return c.keeper.cmd.Process }

// Announce tells the witness of a run that never ends.
func (w *Witness) Announce() { w.announce() }

// KillIdleKeepers kills the keepers that wait for a program, and returns their number.
func (s *Started) KillIdleKeepers() int {
	for _, k := range s.pool.idle {
		_ = k.cmd.Process.Kill()
		_, _ = k.conn.Read(make([]byte, 1)) // until it has ended
	}

	return len(s.pool.idle)
}

// OpenPool is the beginning of ReuseKeepers.
func (s *Started) OpenPool() { s.pool.expire(true) }

var (
	AllEnded   = allEnded
	NewMessage = newMessage
)

// Orphan closes what the death of this process would close of the program's keeper.
func (c *Child) Orphan() { _ = c.pipes.control.Close() }
