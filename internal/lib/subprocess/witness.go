package subprocess

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/lib/platform"
)

// A witness is a process that outlives this one, and can prove that this one has ended, and all its programs too. It reads
// a pipe of reports, which only this process and the keepers of running programs hold:
//
//   - This process reports each run BEFORE a keeper gets it.
//   - The keeper reports the run's end once the kernel says that it has no child left. Nobody else can know that:
//     a search for what a killed keeper has left may miss a process.
//   - The pipe ends when its last holder has let go. This process does so only by ending, or after it has killed the witness.
//
// So if the pipe has ended and each run's end is reported, nothing is left that could act. A lost report proves nothing.
const (
	witnessName = "tenure-witness"
	// witnessFlag stops a binary that does not call AsWitness, such as a test's, from doing its usual work.
	witnessFlag = "--of-its-parent"

	witnessSocket  = 3
	witnessReports = 4

	// A report has the form of an order, with the number of a run in place of the time.
	reportBegin = 'B'
	reportEnd   = 'E'
)

// Witness is this process's handle of its witness.
type Witness struct {
	// Conn leads to the witness, which gets the other end from AsWitness.
	Conn *net.UnixConn
	// Gone is closed when the witness has ended.
	Gone <-chan struct{}

	of      *Started
	process *os.Process
	reports *os.File
	fd      int // of reports, whose method Fd would make it block
}

// StartWitness starts a witness of this process and of all its runs. Call it once, before the first run, and call Dismiss
// at the end. It does not wait for the witness to come up. Without Linux it returns errors.ErrUnsupported.
func (s *Started) StartWitness() (*Witness, error) {
	if platform.Portable { // a keeper cannot know that nothing is left
		return nil, errors.ErrUnsupported
	}
	conn, theirs, err := connectedPair()
	if err != nil {
		return nil, err
	}
	defer theirs.Close()
	reading, reports, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	defer reading.Close()

	// It has no mark, or a successor's sweep would end it.
	cmd := &exec.Cmd{
		Path: "/proc/self/exe", Args: []string{witnessName, witnessFlag}, Env: append(common(os.Environ()), "GOMAXPROCS=1"),
		ExtraFiles: []*os.File{witnessSocket - 3: theirs, witnessReports - 3: reading}, SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, conn.Close(), reports.Close())
	}
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		_ = cmd.Wait()
	}()

	w := &Witness{Conn: conn, Gone: gone, of: s, process: cmd.Process, reports: reports}
	raw, _ := reports.SyscallConn() // neither call fails for an open file
	_ = raw.Control(func(fd uintptr) { w.fd = int(fd) })
	s.witness.Store(w)

	return w, nil
}

// Dismiss ends the witness before it can prove anything, and waits for that. Call it when no program starts any more.
func (w *Witness) Dismiss() {
	w.kill()
	<-w.Gone
	w.of.witness.Store(nil)
	_ = w.reports.Close()
	_ = w.Conn.Close()
}

func (w *Witness) kill() {
	if w != nil {
		_ = w.process.Kill() // it may have ended
	}
}

// announce tells the witness of a new run, and returns its number. A witness that cannot be told would prove too much.
func (w *Witness) announce() uint64 {
	run := runs.Add(1)
	if !report(w.fd, reportBegin, run) {
		w.kill()
	}

	return run
}

// witnessOf takes the witness's pipe from those that a keeper got. The keeper calls ended once nothing of the program is left.
func witnessOf(t terms, fds []int) (others []int, ended func()) {
	if t.Witnessed == 0 {
		return fds, func() {}
	}
	last := len(fds) - 1

	return fds[:last], func() {
		report(fds[last], reportEnd, t.Witnessed)
		_ = unix.Close(fds[last])
	}
}

// report does not block, so that a suspended witness holds up nobody. A pipe takes so few bytes whole or not at all.
func report(fd int, what byte, run uint64) bool {
	_, err := unix.Write(fd, newMessage(what, run))
	return err == nil
}

// AsWitness reports whether this process was started as a witness. If so, node leads to the Conn of its Witness, and proof gets
// one value: whether that process and all its programs are known to have ended. A binary that starts a witness calls it
// first in main.
func AsWitness() (node *os.File, proof <-chan bool, is bool) {
	if len(os.Args) != 2 || os.Args[0] != witnessName {
		return nil, nil, false
	}
	// A supervisor may send these to what is left of a service whose main process has died.
	signal.Ignore(unix.SIGTERM, unix.SIGINT, unix.SIGHUP, unix.SIGQUIT)
	if hideMemory() != nil {
		os.Exit(1)
	}

	proven := make(chan bool, 1)
	go func() { proven <- allEnded(os.NewFile(witnessReports, "reports")) }()

	return os.NewFile(witnessSocket, "node"), proven, true
}

// allEnded reads reports to their end, and says whether each run that began has ended.
func allEnded(reports io.Reader) bool {
	running := map[uint64]bool{}
	for in := bufio.NewReader(reports); ; {
		var o order
		if _, err := io.ReadFull(in, o[:]); err != nil {
			return errors.Is(err, io.EOF) && len(running) == 0
		}
		switch o.what() {
		case reportBegin:
			running[o.number()] = true
		case reportEnd:
			delete(running, o.number())
		default:
			return false
		}
	}
}
