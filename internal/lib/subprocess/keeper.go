package subprocess

import (
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/lib/platform"
)

// A keeper is a small process between the node and one program at a time. It is this same
// binary under another name, and it exists for one thing: no signal and no
// handler runs in a node that is killed with SIGKILL, so something that outlives
// the node by a moment must end the node's processes.
//
//   - Its control pipe closes when the node dies. Over that pipe the node also tells it
//     how long the lease of the program's seat lasts, and its pulse: see lease.go and pause.go.
//   - It is a child subreaper: whatever the program starts, and however it
//     detaches (own group, own session, a double fork, an empty environment),
//     ends up below the keeper when its parents are gone. So "no children left"
//     is an answer of the kernel's, not a guess.
//   - The program carries a parent-death signal in case the keeper is killed. It
//     fires when the thread that forked ends, so the keeper never lets go of its.
//
// The program's stdin, stdout and stderr go straight to the node.
const keeperName = "tenure-keeper"

// keeperSocket is the descriptor on which a keeper gets its programs. It exits when that is closed.
const keeperSocket = 3

// The pipes that come with each program, after its own three. They are new each time, so that no order or report
// can be taken for another program's. The files for a Network follow them, and then the pipe of the witness.
const (
	keeperControl = 3 // reads: orders of the node; closed means that the node is dead
	keeperStatus  = 4 // writes: what happened, one line each
	keeperPipes   = 5
)

// Orders and reports between node and keeper. They never leave one binary, so
// they carry no version.
const (
	orderTerminate = 'T'
	orderStop      = 'S' // the same in less time, for a person
	orderLease     = 'L' // how long the program may run
	orderPulse     = 'P' // when to pause it
	orderInterrupt = 'I'

	statusUp     = "up"     // <pid> <start>: the program runs
	statusFailed = "failed" // <why>: the program could not be started
	statusExit   = "exit"   // <code>: the program ended
	statusSignal = "signal" // <number>: the program was ended
	statusClean  = "clean"  // nothing of the run is left
	statusAlive  = "alive"  // something resists; the keeper stays until it is gone
)

const (
	// termGrace is how long a program has between SIGTERM and SIGKILL.
	termGrace = 2 * time.Second
	// stopGrace is the same when a person stops the turn, who is to see it gone within
	// three seconds.
	stopGrace = time.Second
	// killAgain is how long the keeper waits for news before it looks for new
	// processes while it kills.
	killAgain = 100 * time.Millisecond
)

// KillLimit bounds how long a keeper kills before it reports that something will not
// die: another user's process, or one stuck in the kernel. After that it tries once in
// so long. Tests make it short.
var KillLimit = 5 * time.Second

// KeepIfAsked turns this process into a keeper when it was started as one, and
// then never returns. A binary that starts programs calls it first in main, and a test
// binary first in TestMain.
func KeepIfAsked() {
	if len(os.Args) > 3 && os.Args[1] == listenArg { // see Network
		fmt.Fprintln(os.Stderr, listenAndExec(os.Args[2], os.Args[3:]))
		os.Exit(1)
	}
	if len(os.Args) < 3 || os.Args[0] != keeperName {
		return
	}
	// Never unlocked: see the parent-death signal above.
	runtime.LockOSThread()
	serve()
	os.Exit(0)
}

// keeper is the state of a keeper's one goroutine. Only that goroutine reaps,
// so a child's pid stays the child's while it is looked at.
type keeper struct {
	status  *os.File
	program int     // pid, 0 once it was reaped
	leader  process // the program, also after that
	lease   leaseEnd
	wrapped bool // the program is bwrap, which runs the real one
	killing bool
	empty   bool // the kernel says there is no child left

	leaseUntil, pulseUntil time.Duration // of sinceBoot; 0: none
	paused                 map[int]bool  // what the last look has stopped, by pid; nil while the program may run
}

// serve keeps one program after another, until the node has no more.
func serve() {
	changed, unfit := prepare()
	launches := gob.NewDecoder(os.NewFile(keeperSocket, "node")) // cannot read ahead: the node sends one at a time
	for {
		var t terms
		fds, err := receivePipes()
		if err != nil || len(fds) < keeperPipes || launches.Decode(&t) != nil {
			return
		}
		keep(t, fds, changed, unfit)
	}
}

func receivePipes() ([]int, error) {
	rights := make([]byte, unix.CmsgSpace(4*(keeperPipes+listenFiles+1)))
	_, n, flags, _, err := unix.Recvmsg(keeperSocket, make([]byte, 1), rights, recvFlags)
	if err != nil {
		return nil, err
	}
	if flags&unix.MSG_CTRUNC != 0 { // the last one would be taken for the witness's
		return nil, unix.EMFILE
	}
	fds, err := parseRights(rights[:n])
	if platform.Portable {
		for _, fd := range fds {
			unix.CloseOnExec(fd)
		}
	}
	return fds, err
}

// parseRights returns the descriptors that came with a message.
func parseRights(rights []byte) ([]int, error) {
	messages, err := unix.ParseSocketControlMessage(rights)
	if err != nil || len(messages) == 0 {
		return nil, err
	}
	return unix.ParseUnixRights(&messages[0])
}

// keep starts a program, unless the keeper is unfit, and returns when nothing of it is left.
func keep(t terms, fds []int, changed <-chan os.Signal, unfit error) {
	lease, err := newLeaseEnd()
	defer lease.close()
	k := &keeper{status: os.NewFile(uintptr(fds[keeperStatus]), "status"), lease: lease}
	k.wrapped = t.Wrapped
	defer k.status.Close()
	fds, ended := witnessOf(t, fds)
	done := make(chan struct{})
	defer close(done)
	files := slices.Concat(fds[:keeperControl], fds[keeperPipes:]) // of the program
	if err = errors.Join(unfit, err, unix.SetNonblock(fds[keeperControl], true)); err == nil {
		k.program, err = t.start(files, done)
	}
	control := os.NewFile(uintptr(fds[keeperControl]), "control")
	defer control.Close()
	for _, fd := range files { // so that they close when the program closes them
		_ = unix.Close(fd)
	}
	if err != nil {
		for k.reap(); !k.empty; k.reap() { // it may have run for a moment
			k.kill()
			<-time.After(killAgain)
		}
		ended()
		k.say(statusFailed, err)
		return
	}
	p, _ := readProcess(k.program) // hidden where it became another user's already
	k.leader = process{pid: k.program, start: p.start}
	k.say(statusUp, k.program, p.start)
	k.run(changed, readOrders(control, done))
	ended() // first, because the node may discard a keeper that is clean
	k.say(statusClean)
}

// prepare makes the process fit to keep, before there is anything to keep.
func prepare() (changed <-chan os.Signal, err error) {
	// The program must not inherit the socket of the keeper, nor files that were open
	// when the node was started.
	unix.CloseOnExec(keeperSocket)
	if err := isolateKeeper(); err != nil {
		return nil, err
	}
	// A stop meant for the whole service must reach the program, not take the
	// keeper away first. Caught instead of ignored: a program would inherit the
	// ignoring. The channel is never read.
	signal.Notify(make(chan os.Signal, 1), unix.SIGTERM, unix.SIGINT, unix.SIGHUP, unix.SIGQUIT)
	// One slot is enough: a dropped signal has one waiting before it.
	sigchld := make(chan os.Signal, 1)
	signal.Notify(sigchld, unix.SIGCHLD)
	return sigchld, nil
}

// readOrders passes the node's orders on and closes the channel when the node is
// gone. Its goroutine ends once control and done are closed.
func readOrders(control *os.File, done <-chan struct{}) <-chan order {
	orders := make(chan order)
	go func() {
		defer close(orders)
		for {
			var o order
			if _, err := io.ReadFull(control, o[:]); err != nil {
				return
			}
			select {
			case orders <- o:
			case <-done:
				return
			}
		}
	}()
	return orders
}

// run waits until the program ended or is to end, and then until nothing of it
// is left, however long that takes: where a process cannot be ended, the keeper is
// what tells that it, or what it started, is still there.
func (k *keeper) run(changed <-chan os.Signal, orders <-chan order) {
	var graceOver, resists, again <-chan time.Time
	pause := killAgain
	for {
		select {
		case <-changed:
			k.reap()
		case order, ok := <-orders:
			switch {
			case !ok:
				orders, k.killing = nil, true
			case order.what() == orderLease:
				k.leaseUntil = order.until()
			case order.what() == orderPulse:
				k.pulseUntil = order.until()
			case passed(k.pulseUntil): // it would have to run to wind up
				k.killing = true
			case k.program != 0 && order.what() == orderInterrupt:
				program, _ := k.targets()
				_ = unix.Kill(program, unix.SIGINT)
			case k.program != 0 && graceOver == nil:
				_, group := k.targets()
				_ = unix.Kill(-group, unix.SIGTERM)
				graceOver = time.After(map[byte]time.Duration{orderTerminate: termGrace, orderStop: stopGrace}[order.what()])
			}
		case <-k.lease.over: // the clock tells which deadline it was
		case <-graceOver:
			k.killing = true
		case <-resists:
			k.say(statusAlive)
			pause = KillLimit
		case <-again:
			again = nil
			k.reap()
		}
		if k.empty {
			return
		}
		stale := passed(k.pulseUntil)
		if passed(k.leaseUntil) || (stale && graceOver != nil) { // another node may claim the seat now
			k.killing = true
		}
		// What outlives its program is not waited for.
		if k.killing = k.killing || k.program == 0; k.killing {
			if resists == nil {
				resists = time.After(KillLimit)
			}
			k.kill()
			again = time.After(pause)
			continue
		}
		k.setAlarm(stale)
		if !stale {
			k.resume()
		} else if k.paused == nil || again == nil {
			again = time.After(k.pause())
		}
	}
}

// targets returns the process and the process group that get the program's signals.
func (k *keeper) targets() (program, group int) {
	if k.wrapped {
		if program, group, ok := wrapped(k.program); ok {
			return program, group
		}
	}

	return k.program, k.program
}

// bwrap reports a signal as shells do.
const signalled, lastSignal = 128, 64

// reap collects the children that ended.
func (k *keeper) reap() {
	for {
		var ws unix.WaitStatus
		pid, err := unix.Wait4(-1, &ws, unix.WNOHANG, nil)
		switch {
		case errors.Is(err, unix.EINTR):
			continue
		case errors.Is(err, unix.ECHILD):
			k.empty = true
			if platform.Portable { // orphans are not the keeper's children
				left, err := k.remaining()
				k.empty = err == nil && len(left) == 0
			}
			return
		case err != nil || pid == 0:
			return
		}
		if pid != k.program {
			continue
		}
		k.program = 0
		switch code := ws.ExitStatus(); {
		case ws.Signaled():
			k.say(statusSignal, int(ws.Signal()))
		case k.wrapped && code > signalled && code <= signalled+lastSignal:
			k.say(statusSignal, code-signalled)
		default:
			k.say(statusExit, code)
		}
	}
}

// kill sends SIGKILL to everything below the keeper. What is forked meanwhile is
// found by the next call; errors show as processes that stay.
func (k *keeper) kill() {
	if k.paused != nil && !NotPermitted() {
		k.signalGroups(unix.SIGKILL)
	}
	if k.program != 0 && !NotPermitted() {
		// The whole group at one instant: a fork bomb gets no turn in between.
		_ = unix.Kill(-k.program, unix.SIGKILL)
	}
	left, _ := k.remaining()
	for _, p := range left {
		signalProcess(p, unix.SIGKILL)
	}
}

// remaining lists what is below the keeper or, without a subreaper, in the program's session and below that.
func (k *keeper) remaining() ([]process, error) {
	table, err := processTable()
	if platform.Portable {
		return living(table, k.leader, nil, hidden), err
	}
	return descendants(table, os.Getpid()), err
}

// say reports to the node. A node that is gone reads nothing, and that is fine.
func (k *keeper) say(words ...any) {
	fmt.Fprintln(k.status, words...)
}
