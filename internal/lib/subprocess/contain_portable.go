//go:build darwin || tenure_portable

package subprocess

import (
	"errors"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	recvFlags = 0
	// pollInterval is how often this build looks for what Linux reports on a descriptor.
	pollInterval = 20 * time.Millisecond
)

// isolateKeeper keeps inherited files from the keeper's programs.
func isolateKeeper() error {
	dir, err := os.Open("/dev/fd")
	if err != nil {
		return err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	for _, name := range names {
		if fd, _ := strconv.Atoi(name); fd > keeperSocket {
			unix.CloseOnExec(fd)
		}
	}
	return err
}

func socketPair() ([2]int, error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err == nil {
		unix.CloseOnExec(fds[0])
		unix.CloseOnExec(fds[1])
	}
	return fds, err
}

// Programs with limits are refused before these two are reached.
func startInGroup(*syscall.SysProcAttr, *os.File) {}
func limitData(int, uint64) error                 { return errNeedsLinux }

// So are confined programs before these.
func landlockABI() (int, error) { return 0, ErrCannotConfine }

func (ruleset) fork(func() (int, error), bool, <-chan struct{}) (int, error) {
	return 0, ErrCannotConfine
}

// This build starts no witness.
func hideMemory() error { return errors.ErrUnsupported }

// abandoned cannot be known here, so the input counts as read.
func abandoned(*os.File) bool { return false }

// hidden is false because the process table shows every user's processes.
func hidden(process) bool { return false }

func alive(p process) bool {
	now, ok := readProcess(p.pid)
	return ok && now.start == p.start && !now.zombie
}

// signalProcess sends p a signal, unless its pid has become another's.
func signalProcess(p process, signal unix.Signal) {
	if alive(p) && (signal != unix.SIGKILL || !NotPermitted()) {
		_ = unix.Kill(p.pid, signal)
	}
}

// awaitEnd waits until all of ps have ended, at most until deadline, and returns those that have not.
func awaitEnd(ps []process, deadline time.Time) []process {
	for left := slices.Clone(ps); ; <-time.After(pollInterval) {
		left = slices.DeleteFunc(left, func(p process) bool { return !alive(p) })
		if len(left) == 0 || !time.Now().Before(deadline) {
			return left
		}
	}
}

// leaseEnd tells a keeper that a deadline may have passed. It polls, because Go's timers stop while the machine sleeps.
type leaseEnd struct {
	until chan time.Duration // closed by close
	over  chan struct{}
}

func newLeaseEnd() (leaseEnd, error) {
	l := leaseEnd{make(chan time.Duration), make(chan struct{})}
	go l.watch()
	return l, nil
}

func (l leaseEnd) watch() {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	var until time.Duration // 0: not set
	for open := true; open; {
		var over chan struct{}
		if passed(until) {
			over = l.over
		}
		select {
		case until, open = <-l.until:
		case over <- struct{}{}:
			until = 0
		case <-tick.C:
		}
	}
}

// set replaces the deadline. until is of sinceBoot; zero is none.
func (l leaseEnd) set(until time.Duration) { l.until <- until }

func (l leaseEnd) close() { close(l.until) }
