//go:build !tenure_portable

package platform

import (
	"os"
	"syscall"
)

// Portable reports whether this build does without subreapers and parent-death signals, so that a program's children
// can escape.
const Portable = false

// KillWithParent has the process killed when the thread that started it ends. It returns attr.
func KillWithParent(attr *syscall.SysProcAttr) *syscall.SysProcAttr {
	attr.Pdeathsig = syscall.SIGKILL
	return attr
}

// Redirect makes file write where target does.
func Redirect(file, target *os.File) error {
	return syscall.Dup3(int(target.Fd()), int(file.Fd()), syscall.O_CLOEXEC)
}

// Executable returns the running binary. procPath is its name in procfs, which holds even after an upgrade has replaced the file.
func Executable(procPath string) string { return procPath }
