package child

import (
	"os"

	"golang.org/x/sys/unix"
)

// Expect says that the program is meant to run between turns: until End returns, Started.Ended passes over it.
func (c *Child) Expect() { c.run.expected.Store(true) }

// Unread reports whether the program is known never to have read the end of its input. Call it after End.
func (c *Child) Unread() bool { return c.unread }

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
