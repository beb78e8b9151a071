package e2e_test

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// openTerminal opens a pseudo-terminal. closeAndRead returns all that was written to it.
func openTerminal(t *testing.T) (terminal *os.File, closeAndRead func() string) {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = screen.Close() })

	fd := int(screen.Fd())
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_WRONLY|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}

	shown := make(chan []byte, 1)
	go func() {
		all, _ := io.ReadAll(screen) // it ends with EIO when the terminal is closed
		shown <- all
	}()

	return terminal, func() string {
		_ = terminal.Close()
		return strings.ReplaceAll(string(<-shown), "\r\n", "\n") // the terminal adds a carriage return to each line
	}
}
