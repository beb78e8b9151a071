package statedir

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

const maxToken = 4 << 10 // bytes of a file

// A node leaves its token in a file that is named for the address that it listens on, and
// keeps the file locked while it runs. After a node was killed, another user's program may
// listen there, so commands send no token whose file is not locked.

// LeaveToken leaves the token of the node that listens at addr, host:port as the listener
// has it, for the commands of this user. Close takes it away.
func LeaveToken(addr, token string) (left io.Closer, err error) {
	path, err := Path("tokens", addr)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	// A file of its own, renamed: it is whole, private and locked from its first moment,
	// and replaces any file that was there before.
	file, err := os.CreateTemp(filepath.Dir(path), "new-*")
	if err != nil {
		return nil, err
	}
	err = unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		_, err = file.WriteString(token + "\n")
	}
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		return nil, errors.Join(err, os.Remove(file.Name()), file.Close())
	}
	return &leftToken{file, path}, nil
}

type leftToken struct {
	file *os.File // locked
	path string
}

func (l *leftToken) Close() error { return errors.Join(os.Remove(l.path), l.file.Close()) }

// Token finds the token that a node of this user has left, by the host and port that it is
// asked at. at is where that node listens: localhost may lead to another's node, which is
// not to see the token. Both are empty when no such node lives.
func Token(host, port string) (token, at string) {
	hosts := []string{host}
	if strings.EqualFold(host, "localhost") {
		hosts = []string{"127.0.0.1", "::1"}
	}
	for _, host := range hosts {
		addr, err := netip.ParseAddr(host)
		if err != nil {
			continue // a name is another machine's, as far as is known here
		}
		at := net.JoinHostPort(addr.Unmap().String(), port)
		if path, err := Path("tokens", at); err == nil {
			if token := readLocked(path); token != "" {
				return token, at
			}
		}
	}
	return "", ""
}

// readLocked reads a file that another process has locked; "" for any other.
func readLocked(path string) string {
	file, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer file.Close()
	if err := unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB); !errors.Is(err, unix.EWOULDBLOCK) {
		return ""
	}
	text, err := io.ReadAll(io.LimitReader(file, maxToken))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}
