package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

const (
	mtu      = 60_000 // few large packets cost this process less
	inFlight = 4096   // delayed packets of one machine; its kernel drops further ones
)

// A network joins machines to each other and to this process, and to nothing else. It passes the packets on by itself,
// because not every kernel has netem to delay them. Only packets between two machines are delayed or cut, so callers and
// outside services reach a machine that has lost its peers.
type network struct {
	dir      string // the machines' disks and logs
	delay    time.Duration
	host     *port // of this process
	machines []*machine

	ports map[netip.Addr]*port // does not change once packets pass
	stops []func()
	work  sync.WaitGroup
}

// A port is a TUN device with its address.
type port struct {
	ip  string
	tun *os.File
	cut atomic.Bool
}

var subnets atomic.Int32

// isolate prepares the namespace of this process, and refuses one that is connected to anything. So the host's network
// is never changed, and Restate's check for updates, which cannot be turned off, has no route out.
var isolate = sync.OnceValue(func() error {
	devices, err := net.Interfaces()
	if err != nil {
		return err
	}
	for _, d := range devices {
		if d.Flags&net.FlagUp != 0 {
			return fmt.Errorf("%s is up: this needs a new network namespace, so run it with `unshare -rn`", d.Name)
		}
	}
	return os.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin:/sbin") // where ip is
})

// newNetwork makes that many machines, which run nothing yet. The caller must close it.
func newNetwork(ctx context.Context, dir string, machines int, delay time.Duration) (*network, error) {
	if err := isolate(); err != nil {
		return nil, err
	}
	n := &network{dir: dir, delay: delay, ports: map[netip.Addr]*port{}}
	if err := n.wire(ctx, machines); err != nil {
		n.close()
		return nil, err
	}
	for _, p := range n.ports {
		n.work.Go(func() { n.pass(p) })
	}
	return n, nil
}

func (n *network) wire(ctx context.Context, machines int) (err error) {
	subnet := fmt.Sprintf("10.78.%d.", subnets.Add(1))
	if n.host, err = n.plug(ctx, subnet+"100", os.Getpid()); err != nil {
		return err
	}
	for i := 1; i <= machines; i++ {
		cmd := nodes.Command(ctx, "sleep", "infinity") // keeps the namespace while the machine's program is dead
		cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWNET
		if err := cmd.Start(); err != nil {
			return err
		}
		m := &machine{id: fmt.Sprint("n", i), dir: n.dir, namespace: cmd.Process.Pid}
		n.stops = append(n.stops, func() { m.kill(); nodes.Kill(cmd) })
		if m.port, err = n.plug(ctx, subnet+strconv.Itoa(i), m.namespace); err != nil {
			return err
		}
		n.machines = append(n.machines, m)
	}
	return os.MkdirAll(n.dir, 0o700)
}

// plug puts a port into the network namespace of a process.
func (n *network) plug(ctx context.Context, ip string, pid int) (*port, error) {
	device := "t" + strings.ReplaceAll(ip, ".", "-")
	tun, err := openTUN(device)
	if err != nil {
		return nil, fmt.Errorf("make a TUN device: %w", err)
	}
	p := &port{ip: ip, tun: tun}
	n.ports[netip.MustParseAddr(ip)] = p
	const script = `ip link set "$1" netns "$2" && nsenter -t "$2" -n sh -ec "ip link set lo up; ip addr add $3/24 dev $1; ip link set $1 mtu $4 up"`
	_, err = launcher.Output(exec.CommandContext(ctx, "sh", "-c", script, "sh", device, strconv.Itoa(pid), ip, strconv.Itoa(mtu)))
	return p, err
}

func openTUN(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), name), nil
}

// pass delivers what a port sends, in order, until the port is closed. A packet that cannot be written is lost.
func (n *network) pass(from *port) {
	type packet struct {
		bytes []byte
		to    *port
		due   time.Time
	}
	delayed := make(chan packet, inFlight)
	defer close(delayed)
	n.work.Go(func() {
		for p := range delayed {
			<-time.After(time.Until(p.due))
			_, _ = p.to.tun.Write(p.bytes)
		}
	})
	for buffer := make([]byte, mtu); ; {
		size, err := from.tun.Read(buffer)
		if err != nil {
			return
		}
		to := n.ports[netip.AddrFrom4([4]byte(buffer[16:20]))] // where IPv4 has the destination
		between := from != n.host && to != n.host
		switch {
		case to == nil, between && (from.cut.Load() || to.cut.Load()):
		case between && n.delay > 0:
			delayed <- packet{append([]byte(nil), buffer[:size]...), to, time.Now().Add(n.delay)}
		default:
			_, _ = to.tun.Write(buffer[:size])
		}
	}
}

// serve runs an outside service in this process, and returns its URL.
func (n *network) serve(ctx context.Context, handler http.Handler) (string, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", n.host.ip+":0")
	if err != nil {
		return "", err
	}
	server := &http.Server{Handler: handler}
	n.work.Go(func() { _ = server.Serve(listener) }) // until it is closed
	n.stops = append(n.stops, func() { _ = server.Close() })
	return "http://" + listener.Addr().String(), nil
}

// close ends all programs and services. The disks and logs stay.
func (n *network) close() {
	for _, stop := range n.stops {
		stop()
	}
	for _, p := range n.ports {
		_ = p.tun.Close()
	}
	n.work.Wait()
}
