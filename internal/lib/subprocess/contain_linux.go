//go:build !tenure_portable

package subprocess

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// recvFlags keeps programs from inheriting the descriptors that a keeper receives.
const recvFlags = unix.MSG_CMSG_CLOEXEC

// isolateKeeper keeps inherited files from the keeper's programs, and has it adopt their orphans.
func isolateKeeper() error {
	err := unix.CloseRange(keeperSocket+1, ^uint(0)>>1, unix.CLOSE_RANGE_CLOEXEC)
	if err != nil && !errors.Is(err, unix.ENOSYS) && !errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("close what was inherited: %w", err)
	}
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("become a child subreaper: %w", err)
	}
	return nil
}

// hideMemory closes this process's memory and descriptors to the other processes of its user.
func hideMemory() error { return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }

func socketPair() ([2]int, error) {
	return unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
}

func startInGroup(attr *syscall.SysProcAttr, group *os.File) {
	attr.UseCgroupFD, attr.CgroupFD = true, int(group.Fd())
}

func limitData(pid int, bytes uint64) error {
	return unix.Prlimit(pid, unix.RLIMIT_DATA, &unix.Rlimit{Cur: bytes, Max: bytes}, nil)
}

// abandoned reports whether a pipe holds data and has no reader left.
func abandoned(pipe *os.File) (is bool) {
	if conn, err := pipe.SyscallConn(); err == nil {
		_ = conn.Control(func(fd uintptr) {
			state := []unix.PollFd{{Fd: int32(fd)}}
			_, _ = unix.Poll(state, 0)
			n, _ := unix.IoctlGetInt(int(fd), unix.TIOCINQ)
			is = state[0].Revents&unix.POLLERR != 0 && n > 0
		})
	}
	return is
}

// openProcess pins p down: what is done through the descriptor happens to p or
// not at all. It reports false when p is gone.
func openProcess(p process) (fd int, ok bool) {
	fd, err := unix.PidfdOpen(p.pid, 0)
	if err != nil {
		return 0, false
	}
	now, visible := readProcess(p.pid)
	// /proc may hide other users' processes (hidepid). Then only the pid is known, and the
	// process that has it counts as p.
	if visible && now.start != p.start || !visible && pollEnd(fd, time.Now()) {
		_ = unix.Close(fd) // p has ended, and another process may have its pid
		return 0, false
	}
	return fd, true
}

// hidden says whether p runs although /proc does not show it.
func hidden(p process) bool {
	fd, ok := openProcess(p)
	if ok {
		_ = unix.Close(fd)
	}
	return ok
}

// signalProcess sends p a signal. If that was not allowed, p goes on.
func signalProcess(p process, signal unix.Signal) {
	if signal == unix.SIGKILL && NotPermitted() {
		return
	}
	if fd, ok := openProcess(p); ok {
		_ = unix.PidfdSendSignal(fd, signal, nil, 0)
		_ = unix.Close(fd)
	}
}

// awaitEnd waits until all of ps have ended, at most until deadline, and
// returns those that have not.
func awaitEnd(ps []process, deadline time.Time) []process {
	var left []process
	for _, p := range ps {
		fd, ok := openProcess(p)
		if !ok {
			continue
		}
		if !pollEnd(fd, deadline) {
			left = append(left, p)
		}
		_ = unix.Close(fd)
	}
	return left
}

// pollEnd waits for the process behind a pidfd, at most until deadline.
func pollEnd(fd int, deadline time.Time) bool {
	for {
		wait := max(0, time.Until(deadline))
		fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
		// Rounded up: 0 would ask without waiting while time is left.
		n, err := unix.Poll(fds, int((wait+time.Millisecond-1)/time.Millisecond))
		switch {
		case errors.Is(err, unix.EINTR):
			continue
		case err != nil || n > 0:
			return err == nil
		case wait == 0:
			return false
		}
	}
}

// leaseEnd tells a keeper that a deadline may have passed. It is a timer of the kernel, because Go's timers
// stop while the machine is suspended: the program would work on beside its successor.
type leaseEnd struct {
	timer int
	file  *os.File        // of timer
	over  <-chan struct{} // gets a value whenever it expires
}

func newLeaseEnd() (leaseEnd, error) {
	timer, err := unix.TimerfdCreate(unix.CLOCK_BOOTTIME, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		return leaseEnd{}, fmt.Errorf("create a timer for the lease: %w", err)
	}
	file, over := os.NewFile(uintptr(timer), "lease"), make(chan struct{}, 1)
	go func() { // until the file is closed
		for {
			if _, err := file.Read(make([]byte, 8)); err != nil {
				return
			}
			select {
			case over <- struct{}{}:
			default:
			}
		}
	}()
	return leaseEnd{timer, file, over}, nil
}

// set replaces the deadline. until is of sinceBoot; zero is none.
func (l leaseEnd) set(until time.Duration) {
	at := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(until))}
	_ = unix.TimerfdSettime(l.timer, unix.TFD_TIMER_ABSTIME, &at, nil) // fails for a wrong argument only
}

func (l leaseEnd) close() { _ = l.file.Close() }
