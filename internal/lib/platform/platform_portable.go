//go:build darwin || tenure_portable

package platform

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Portable reports whether this build does without subreapers and parent-death signals, so that a program's children
// can escape.
const Portable = true

// KillWithParent returns attr unchanged.
func KillWithParent(attr *syscall.SysProcAttr) *syscall.SysProcAttr { return attr }

// Redirect makes file write where target does.
func Redirect(file, target *os.File) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	defer unix.CloseOnExec(int(file.Fd()))
	return unix.Dup2(int(target.Fd()), int(file.Fd()))
}

// Executable returns the path from which this process was started.
func Executable(string) string {
	if path, err := os.Executable(); err == nil {
		return path
	}
	return os.Args[0]
}
