package subprocess

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/lib/platform"
)

// terms tell a keeper what to start, and how.
type terms struct {
	Path, Dir string
	Args, Env []string
	Umask     int // -1: the keeper's
	User      *User
	Group     string // control group
	Memory    uint64 // limit of each process, where there is no group; 0: none

	// Witnessed is the number under which the keeper reports the end, 0 without a witness. It gets the pipe for that last.
	Witnessed uint64

	// A confined program has one of these.
	Wrapped  bool // Path is bwrap
	Landlock *ruleset
}

// start starts the program with these descriptors, of which the first three are stdin, stdout and stderr.
// Close done once the program has ended.
func (t terms) start(fds []int, done <-chan struct{}) (pid int, err error) {
	if t.Umask >= 0 {
		defer unix.Umask(unix.Umask(t.Umask))
	}
	attr := &syscall.ProcAttr{
		Dir: t.Dir,
		Env: t.Env,
		// A session is a process group too, and one that no terminal's Ctrl-C
		// reaches: the node decides when a turn ends.
		Sys: platform.KillWithParent(&syscall.SysProcAttr{Setsid: true}),
	}
	for _, fd := range fds {
		attr.Files = append(attr.Files, uintptr(fd))
	}
	if t.Group != "" {
		group, err := os.Open(t.Group)
		if err != nil {
			return 0, err
		}
		defer group.Close()
		startInGroup(attr.Sys, group)
	}
	if u := t.User; u != nil {
		for _, fd := range fds[:3] { // else the program could not open /dev/stderr
			_ = unix.Fchown(fd, int(u.UID), int(u.GID))
		}
		attr.Sys.Credential = u.credential()
		attr.Dir, _ = filepath.Abs(t.Dir) // the user must be able to reach it
		if target, err := filepath.EvalSymlinks(attr.Dir); err == nil {
			attr.Dir = target
		}
	}
	fork := func() (int, error) { return syscall.ForkExec(t.Path, t.Args, attr) }
	if t.Landlock != nil {
		pid, err = t.Landlock.fork(fork, t.User != nil, done)
	} else {
		pid, err = fork()
	}
	if t.Landlock != nil && t.User == nil && errors.Is(err, syscall.EACCES) { // such as for a hidden interpreter
		return 0, fmt.Errorf("%w; %s", err, FileAdvice)
	}
	if err != nil && t.User != nil {
		return 0, fmt.Errorf("user %s cannot enter %s or run %s: %w; give this user the right to both", t.User.Name, attr.Dir, t.Path, err)
	}
	if err != nil {
		return 0, notRun(t.Path, err)
	}
	if t.Memory == 0 {
		return pid, nil
	}
	// A limit of the address space would be too strict: programs such as Node.js reserve far more of it than
	// they use. What the program starts from now on has the same limit.
	if err := t.limitMemory(pid); err != nil {
		_ = unix.Kill(pid, unix.SIGKILL)
		_, _ = unix.Wait4(pid, nil, 0, nil)
		return 0, fmt.Errorf("this node cannot limit its memory: %w", err)
	}
	return pid, nil
}

// limitMemory limits the program. bwrap may have forked already, so its descendants are limited too, a generation at a time.
func (t terms) limitMemory(pid int) error {
	if err := limitData(pid, t.Memory); err != nil || !t.Wrapped {
		return err
	}

	for range ownProcesses + 1 {
		table, err := processTable()
		if err != nil {
			return err
		}
		for _, p := range descendants(table, pid) {
			_ = limitData(p.pid, t.Memory) // it may have ended
		}
	}

	return nil
}

// notRun tells what is wrong with a program that is there. The kernel's words are about its interpreter.
func notRun(path string, err error) error {
	if _, missing := os.Stat(path); missing != nil {
		return err
	}
	switch {
	case errors.Is(err, syscall.ENOENT):
		return errors.New("the interpreter in its first line (#!) does not exist, or that line ends in CR LF; install the interpreter on this node, or correct the line")
	case errors.Is(err, syscall.ENOEXEC):
		return errors.New("it is neither a program for this machine nor a script with a first line such as #!/bin/sh; correct the file")
	}
	return err
}

// programUmask is the umask of programs, plus one; 0: that of this process.
var programUmask atomic.Int64

// PrivateFiles makes new files and directories of this process readable by its user only.
// The programs of turns keep the umask that the process was started with, because others
// may need what they write. The returned function undoes it.
func PrivateFiles() (undo func()) {
	before := unix.Umask(0o077)
	programUmask.Store(int64(before) + 1)
	return func() {
		programUmask.Store(0)
		unix.Umask(before)
	}
}
