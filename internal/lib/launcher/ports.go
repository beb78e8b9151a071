package launcher

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
)

// These ports lie below the range from which the kernel gives any connection its own, and above those of `tenure dev`.
const lowestPort, highestPort = 30_000, 32_700

// FreeAddrs returns n loopback addresses with ports in a row. No other caller on this machine gets them until ctx ends,
// even while nothing listens on them.
func FreeAddrs(ctx context.Context, n int) ([]string, error) {
	for range 1000 {
		if addrs, ok := reserve(ctx, lowestPort+rand.IntN(highestPort-lowestPort), n); ok {
			return addrs, nil
		}
	}
	return nil, fmt.Errorf("no %d ports in a row are free from %d on", n, lowestPort)
}

// reserve takes n ports or none. It holds the UDP side of each, because the TCP side comes and goes with its server.
func reserve(ctx context.Context, first, n int) (addrs []string, ok bool) {
	var held []net.PacketConn
	release := func() {
		for _, udp := range held {
			_ = udp.Close()
		}
	}
	var lc net.ListenConfig
	for port := first; port < first+n; port++ {
		addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
		udp, err := lc.ListenPacket(ctx, "udp", addr)
		if err != nil {
			release()
			return nil, false
		}
		held = append(held, udp)
		tcp, err := lc.Listen(ctx, "tcp", addr)
		if err != nil {
			release()
			return nil, false
		}
		_ = tcp.Close()
		addrs = append(addrs, addr)
	}
	context.AfterFunc(ctx, release)
	return addrs, true
}
