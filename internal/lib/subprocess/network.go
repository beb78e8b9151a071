package subprocess

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// Network gives a confined program a network namespace of its own. It has only a loopback interface, and the program
// reaches nothing outside it but what Serve offers.
//
// Only a process inside the namespace can listen there. So bubblewrap first runs this binary, which opens the listeners,
// sends them to this process, and replaces itself with the program.
type Network struct {
	// Listen are IPv4 loopback addresses inside the namespace, with ports from 1024 up.
	Listen []netip.AddrPort
	// Serve gets a listener for each, in order, on a goroutine of the Child. stop is closed when the program has
	// ended, or is about to be terminated. Then Serve must close its connections and return.
	Serve func(stop <-chan struct{}, listeners []net.Listener)
}

// listenArg makes this binary open the listeners. The addresses follow it, and then the program's command line.
const listenArg = "tenure-listen"

// The descriptors that it gets for that, after stdin, stdout and stderr. The program gets neither.
const (
	listenSocket = 3 // takes the listeners
	listenBinary = 4 // this binary, whose path the confinement may hide
	listenFiles  = 2
)

var errNotConfined = errors.New("only a confined program can have a network of its own")

// CanIsolateNetwork returns why confined programs cannot get a network of their own here, nil if they can.
func CanIsolateNetwork() error {
	b, err := findBubblewrap(nil)
	if err != nil {
		return err
	}
	if err := b.probe(nil, "--unshare-net"); err != nil {
		return fmt.Errorf("%s cannot make a network namespace here: %w; let this node's user make them, or remove `network` from the role", b.path, err)
	}
	return nil
}

// checkNetwork returns what this machine lacks to give the program its Network.
func (p Program) checkNetwork() error {
	if p.Confined == nil {
		return errNotConfined
	}
	if info, err := os.Stat("/proc/self/exe"); err == nil && p.User != nil && info.Mode().Perm()&0o001 == 0 {
		return fmt.Errorf("user %s cannot run this node's own program, which sets up `network`; allow everybody to (chmod o+x)", p.User.Name)
	}
	return CanIsolateNetwork()
}

// command returns the command line that opens the listeners, and then runs command.
func (n *Network) command(command []string) []string {
	addresses := make([]string, len(n.Listen))
	for i, at := range n.Listen {
		addresses[i] = at.String()
	}
	return append([]string{fmt.Sprint("/proc/self/fd/", listenBinary), listenArg, strings.Join(addresses, ",")}, command...)
}

// start begins to wait for the listeners, and returns the files that the program's keeper must get for that. stop ends
// Serve and waits for it; it may be called again. A nil Network needs nothing.
func (n *Network) start() (files []*os.File, stop func(), err error) {
	if n == nil {
		return nil, func() {}, nil
	}
	conn, theirs, err := connectedPair()
	if err != nil {
		return nil, nil, err
	}
	self, err := os.Open("/proc/self/exe")
	if err != nil {
		return nil, nil, errors.Join(err, conn.Close(), theirs.Close())
	}
	stopped, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		listeners := receiveListeners(conn, len(n.Listen))
		if len(listeners) == len(n.Listen) { // else the program reaches nothing, if it runs at all
			n.Serve(stopped, listeners)
		}
		for _, l := range listeners {
			_ = l.Close()
		}
	}()
	return []*os.File{theirs, self}, sync.OnceFunc(func() {
		close(stopped)
		_ = conn.Close()
		<-done
	}), nil
}

// receiveListeners returns those that arrive in one message, none if conn closes first.
func receiveListeners(conn *net.UnixConn, most int) (listeners []net.Listener) {
	rights := make([]byte, unix.CmsgSpace(4*most))
	_, n, _, _, err := conn.ReadMsgUnix(make([]byte, 1), rights)
	if err != nil {
		return nil
	}
	fds, _ := parseRights(rights[:n])
	for _, fd := range fds {
		file := os.NewFile(uintptr(fd), "listener")
		if l, err := net.FileListener(file); err == nil {
			listeners = append(listeners, l)
		}
		_ = file.Close()
	}
	return listeners
}

// listenAndExec runs inside the namespace. It returns only if the program cannot be started.
func listenAndExec(addresses string, command []string) error {
	var fds []int
	for address := range strings.FieldsFuncSeq(addresses, func(r rune) bool { return r == ',' }) {
		fd, err := listen(address)
		if err != nil {
			return fmt.Errorf("listen on %s in the program's network: %w", address, err)
		}
		fds = append(fds, fd)
	}
	if err := unix.Sendmsg(listenSocket, []byte{0}, unix.UnixRights(fds...), nil, 0); err != nil {
		return fmt.Errorf("hand over the program's network: %w", err)
	}
	for _, fd := range append(fds, listenSocket, listenBinary) {
		unix.CloseOnExec(fd)
	}
	return fmt.Errorf("%s: %w", command[0], notRun(command[0], syscall.Exec(command[0], command, os.Environ())))
}

// listen returns the descriptor of a listening socket.
func listen(address string) (fd int, err error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return 0, err
	}
	if fd, err = unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0); err != nil {
		return 0, err
	}
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: at.Addr().As4(), Port: int(at.Port())}); err != nil {
		return 0, err
	}
	return fd, unix.Listen(fd, unix.SOMAXCONN)
}

// socketFiles lists the Unix sockets that are bound to a path now, except in the given folders. A network namespace
// does not close them, and neither does a read-only mount.
func socketFiles(except []string) (paths []string, _ error) {
	table, err := os.ReadFile("/proc/net/unix")
	if err != nil {
		return nil, fmt.Errorf("list the sockets to hide: %w", err)
	}
	var dirs []string
	for _, dir := range except {
		if target, _ := Resolve(dir); target != "" {
			dirs = append(dirs, target)
		}
	}
	seen := map[string]bool{} // each connection has a line
	for line := range strings.Lines(string(table)) {
		_, path, named := strings.Cut(strings.TrimSuffix(line, "\n"), " /")
		if !named || seen[path] || strings.HasPrefix(path, "proc/") { // such a path means something else to each process
			continue
		}
		seen[path] = true
		target, _ := Resolve("/" + path)
		info, err := os.Lstat(target)
		if err == nil && info.Mode()&os.ModeSocket != 0 && !slices.ContainsFunc(dirs, func(dir string) bool { return within(target, dir) }) {
			paths = append(paths, target)
		}
	}
	return paths, nil
}
