package egress

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"golang.org/x/net/http/httpproxy"

	"github.com/seat-tenure/tenure/internal/lib/hostlist"
)

const (
	resolveFor = 10 * time.Second
	// resolveBehindFor replaces it behind the node's own proxy, where a firewall may drop every query.
	resolveBehindFor = 2 * time.Second
	connectFor       = 30 * time.Second
	// nextAfter is how long an address may take to answer if there is another to try.
	nextAfter = 3 * time.Second
)

// machine is all that a proxy asks of its surroundings.
type machine struct {
	resolve  func(ctx context.Context, network, name string) ([]netip.Addr, error)
	own      func() ([]netip.Addr, error)
	upstream func(*url.URL) (*url.URL, error) // the node's own proxy; nil for none
	dial     func(ctx context.Context, network, address string) (net.Conn, error)
}

func thisMachine() machine {
	return machine{net.DefaultResolver.LookupNetIP, ownAddrs, httpproxy.FromEnvironment().ProxyFunc(), new(net.Dialer).DialContext}
}

func ownAddrs() (own []netip.Addr, _ error) {
	addrs, err := net.InterfaceAddrs()
	for _, a := range addrs {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			own = append(own, prefix.Addr())
		}
	}
	return own, err
}

// A route is the checked way to a target.
type route struct {
	target hostlist.Target
	via    *url.URL // the node's own proxy; nil for none
	// addresses are dialled in order. Without via they are IP addresses, so that no second answer of a resolver counts.
	addresses []string
}

// refusedError says why the role does not allow a target.
type refusedError string

func (e refusedError) Error() string { return string(e) }

const (
	errUnlisted refusedError = "the role's network does not list it"
	errLocal    refusedError = errUnlisted + "; to reach a server that the program has started itself, bypass the proxy with NO_PROXY"
	errPrivate  refusedError = "it resolves to a private or local address that the role's network does not list"
)

// route checks a target as the program wrote it, and reports a refusal.
func (p *Proxy) route(ctx context.Context, scheme, target string) (route, error) {
	to, err := p.check(ctx, scheme, target)
	if errors.As(err, new(refusedError)) {
		p.refused(target, err.Error())
	}
	return to, err
}

func (p *Proxy) check(ctx context.Context, scheme, target string) (route, error) {
	if err := p.fence(); err != nil {
		return route{}, err
	}
	t, err := hostlist.ParseTarget(target, defaultPorts[scheme])
	if err != nil {
		return route{}, refusedError(err.Error())
	}
	if !p.allowed.Allows(t) { // before it is resolved, since a name can carry data to its domain's server
		if slices.ContainsFunc(t.Addrs(), netip.Addr.IsLoopback) {
			return route{}, errLocal
		}
		return route{}, errUnlisted
	}
	via, err := p.upstream(&url.URL{Scheme: scheme, Host: t.String()})
	if err != nil || via != nil && defaultPorts[via.Scheme] == 0 {
		return route{}, errors.New("the node's own proxy is not an http or https URL") // err may quote its password
	}
	limit := resolveFor
	if via != nil {
		limit = resolveBehindFor
	}
	addresses, err := p.addresses(ctx, t, limit)
	// Behind a proxy, a node often cannot resolve public names. That proxy resolves the name in any case.
	if via != nil && (err == nil || errors.As(err, new(*net.DNSError))) {
		port := cmp.Or(via.Port(), fmt.Sprint(defaultPorts[via.Scheme]))
		return route{t, via, []string{net.JoinHostPort(via.Hostname(), port)}}, nil
	}
	return route{t, nil, addresses}, err
}

// addresses resolves an allowed target, and returns the addresses that may be dialled: at least one, or an error.
func (p *Proxy) addresses(ctx context.Context, t hostlist.Target, limit time.Duration) (addresses []string, err error) {
	addrs := t.Addrs()
	if addrs == nil {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		if addrs, err = p.resolve(ctx, "ip", t.Name); err != nil {
			return nil, err
		}
	}
	own, err := p.own()
	if err != nil {
		return nil, fmt.Errorf("the node cannot list its own addresses: %w", err)
	}
	for _, a := range p.allowed.Reachable(addrs, t.Port, own) {
		addresses = append(addresses, netip.AddrPortFrom(a, t.Port).String())
	}
	if addresses == nil {
		return nil, errPrivate
	}
	return addresses, nil
}

// open connects to the first of the route's addresses that answers.
func (p *Proxy) open(ctx context.Context, to route) (_ net.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, connectFor)
	defer cancel()
	for i, address := range to.addresses {
		limit := nextAfter
		if i == len(to.addresses)-1 {
			limit = connectFor
		}
		dialling, cancel := context.WithTimeout(ctx, limit)
		conn, failed := p.dial(dialling, "tcp", address)
		cancel()
		if failed == nil {
			return fencedConn{conn, p.fence}, nil
		}
		err = cmp.Or(err, failed)
	}
	return nil, err
}

// A fencedConn asks the fence each time that bytes pass. A node that wakes up after its lease has ended must not send on
// what the program wrote meanwhile.
type fencedConn struct {
	net.Conn
	fence func() error
}

func (c fencedConn) Write(b []byte) (int, error) {
	if err := c.fence(); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

func (c fencedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if fenced := c.fence(); fenced != nil {
		return 0, fenced
	}
	return n, err
}

// CloseWrite passes on that the program has no more to send.
func (c fencedConn) CloseWrite() error { return closeWrite(c.Conn) }

func closeWrite(conn net.Conn) error {
	if half, ok := conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return conn.Close()
}
