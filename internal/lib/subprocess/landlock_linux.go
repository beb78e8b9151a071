//go:build !tenure_portable

package subprocess

import (
	"errors"
	"fmt"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// landlockABI returns the version of the kernel's Landlock, if that can confine a program.
func landlockABI() (int, error) {
	version, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	if errno != 0 {
		return 0, fmt.Errorf("the kernel offers no Landlock (%w)", errno)
	}

	abi := min(int(version), maxABI)
	if abi < abiRefer || (abi < abiSockets && auditArch[runtime.GOARCH] == 0) {
		return 0, fmt.Errorf("the kernel's Landlock is too old (ABI %d)", abi)
	}

	return abi, nil
}

const (
	accessRead    = unix.LANDLOCK_ACCESS_FS_EXECUTE | unix.LANDLOCK_ACCESS_FS_READ_FILE | unix.LANDLOCK_ACCESS_FS_READ_DIR
	accessWrite   = (unix.LANDLOCK_ACCESS_FS_RESOLVE_UNIX<<1 - 1) &^ (unix.LANDLOCK_ACCESS_FS_MAKE_CHAR | unix.LANDLOCK_ACCESS_FS_MAKE_BLOCK)
	accessOfFiles = unix.LANDLOCK_ACCESS_FS_EXECUTE | unix.LANDLOCK_ACCESS_FS_READ_FILE | unix.LANDLOCK_ACCESS_FS_WRITE_FILE |
		unix.LANDLOCK_ACCESS_FS_TRUNCATE | unix.LANDLOCK_ACCESS_FS_IOCTL_DEV | unix.LANDLOCK_ACCESS_FS_RESOLVE_UNIX
)

var accessOf = map[right]uint64{
	rightList:  unix.LANDLOCK_ACCESS_FS_READ_DIR,
	rightRead:  accessRead,
	rightShare: accessWrite &^ unix.LANDLOCK_ACCESS_FS_READ_DIR,
	rightWrite: accessWrite,
}

// handled returns all that this version of Landlock can refuse, of files and of other processes.
func (r ruleset) handled() (attr unix.LandlockRulesetAttr) {
	attr.Handled_access_fs = unix.LANDLOCK_ACCESS_FS_REFER<<1 - 1
	if r.ABI >= abiTruncate {
		attr.Handled_access_fs |= unix.LANDLOCK_ACCESS_FS_TRUNCATE
	}
	if r.ABI >= abiIoctl {
		attr.Handled_access_fs |= unix.LANDLOCK_ACCESS_FS_IOCTL_DEV
	}
	if r.ABI >= abiScopes {
		attr.Scoped = unix.LANDLOCK_SCOPE_ABSTRACT_UNIX_SOCKET | unix.LANDLOCK_SCOPE_SIGNAL
	}
	if r.ABI >= abiSockets {
		attr.Handled_access_fs |= unix.LANDLOCK_ACCESS_FS_RESOLVE_UNIX
	}

	return attr
}

// fork calls start on a thread that has restricted itself, so that the new process inherits the restriction. That thread
// is the program's parent, and must stay for its parent-death signal: it ends when done is closed. If start changes the
// user, the thread keeps the capabilities that it needs for that, and the change drops them.
func (r ruleset) fork(start func() (int, error), changesUser bool, done <-chan struct{}) (pid int, err error) {
	// The thread is in the program's domain, so the program could otherwise open the keeper's memory through it.
	if err := hideMemory(); err != nil {
		return 0, fmt.Errorf("protect its keeper: %w", err)
	}

	forked := make(chan struct{})
	go func() {
		runtime.LockOSThread() // never unlocked, so that nothing else runs on the thread
		if err = r.restrictThread(changesUser); err != nil {
			err = fmt.Errorf("restrict it with Landlock: %w", err)
		} else {
			pid, err = start()
		}
		close(forked)
		<-done
	}()
	<-forked

	return pid, err
}

func (r ruleset) restrictThread(keepCapabilities bool) error {
	attr := r.handled()
	set, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&attr)), unsafe.Sizeof(attr), 0)
	if errno != 0 {
		return errno
	}
	defer func() { _ = unix.Close(int(set)) }()

	for _, g := range r.Grants {
		allow(set, g.Path, accessOf[g.Right]&attr.Handled_access_fs)
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	if _, _, errno := unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, set, 0, 0); errno != 0 {
		return errno
	}

	var err error
	if !keepCapabilities { // with them, root reads the node's environment in spite of Landlock
		var none [2]unix.CapUserData
		err = unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
	}

	return errors.Join(err, refuseCalls(r.ABI))
}

// allow adds a rule to a set. A path that cannot be added stays closed.
func allow(set uintptr, path string, access uint64) {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer func() { _ = unix.Close(fd) }()

	var info unix.Stat_t
	if unix.Fstat(fd, &info) != nil || info.Mode&unix.S_IFMT != unix.S_IFDIR {
		access &= accessOfFiles
	}

	rule := unix.LandlockPathBeneathAttr{Allowed_access: access, Parent_fd: int32(fd)}
	_, _, _ = unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, set, unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&rule)), 0, 0, 0)
}
