package egress

import (
	"context"
	"net"
	"net/netip"
)

// MaxConns is how many connections a listener serves at once.
const MaxConns = maxConns

// IdleFor is how long a half-closed tunnel may be silent.
const IdleFor = idleFor

// Relay copies between the two ends of a tunnel.
var Relay = relay

// Surround replaces the proxy's resolver and dialer, and gives its machine one address.
func (p *Proxy) Surround(resolve func(context.Context, string, string) ([]netip.Addr, error), dial func(context.Context, string, string) (net.Conn, error), own string) {
	p.resolve, p.dial = resolve, dial
	p.own = func() ([]netip.Addr, error) { return []netip.Addr{netip.MustParseAddr(own)}, nil }
}
