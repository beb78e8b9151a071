package hook_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/hook"
)

type peerConn struct {
	net.Conn
	addr    netip.Addr
	closed  bool
	request *http.Request
}

func (c *peerConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(c.addr, 1))
}

func (c *peerConn) Close() error {
	c.closed = true
	return nil
}

// connect opens n connections from an address, one every 10 ms, and begins a request on each.
func connect(t *testing.T, cs *hook.Connections, addr string, n int) (all []*peerConn) {
	for range n {
		<-time.After(10 * time.Millisecond) // in virtual time
		c := &peerConn{addr: netip.MustParseAddr(addr)}
		c.request = cs.Begin(t.Context(), c)
		all = append(all, c)
	}
	return all
}

func stillOpen(all []*peerConn) int {
	return len(slices.DeleteFunc(slices.Clone(all), func(c *peerConn) bool { return c.closed }))
}

func TestAFloodClosesOnlyItsOwnConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cs := hook.NewConnections()
		customer := connect(t, cs, "192.0.2.1", 2)
		flood := append(connect(t, cs, "2001:db8::1", 300), connect(t, cs, "2001:db8::2", 300)...)
		if got := stillOpen(flood); got != hook.MaxNetworkConnections {
			t.Errorf("one network keeps %d connections, want %d", got, hook.MaxNetworkConnections)
		}
		for _, addr := range []string{"192.0.2.2", "192.0.2.3", "192.0.2.4", "192.0.2.5", "192.0.2.6"} {
			flood = append(flood, connect(t, cs, addr, 250)...)
		}
		if stillOpen(customer) != 2 || stillOpen(flood) != hook.MaxConnections-2 {
			t.Errorf("the customer keeps %d of 2 connections, and the others %d", stillOpen(customer), stillOpen(flood))
		}
	})
}

func TestBusyConnectionsOfOneAddressKeepNobodyOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cs := hook.NewConnections()
		flood := make([]*peerConn, hook.MaxConnections)
		for i := range flood {
			flood[i] = &peerConn{addr: netip.MustParseAddr("192.0.2.1")}
			cs.Begin(t.Context(), flood[i])
		}
		if stillOpen(flood) != len(flood) {
			t.Errorf("a burst keeps only %d connections", stillOpen(flood))
		}
		<-time.After(time.Second) // in virtual time
		for _, c := range flood {
			cs.Again(t.Context(), c)
		}
		began := time.Now()
		cs.Begin(t.Context(), &peerConn{addr: netip.MustParseAddr("192.0.2.2")})
		if waited := time.Since(began); waited > 0 {
			t.Errorf("a customer waited for %v", waited)
		}
	})
}

func TestAnUploadOutlastsAFloodThroughItsProxy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cs := hook.NewConnections(netip.MustParsePrefix("192.0.2.0/24"))
		upload := connect(t, cs, "192.0.2.1", 1)[0]
		defer hook.Protect(upload.request)()
		if got := stillOpen(connect(t, cs, "192.0.2.1", 1100)); got != hook.MaxConnections-1 || upload.closed {
			t.Errorf("the proxy keeps %d other connections, and the upload's is closed: %v", got, upload.closed)
		}
	})
}

// burst opens n connections at once, each from an address of its own.
func burst(t *testing.T, cs *hook.Connections, n int) (all []*peerConn) {
	for i := range n {
		c := &peerConn{addr: netip.MustParseAddr(fmt.Sprintf("2001:db8:%x::1", i))}
		cs.Begin(t.Context(), c)
		all = append(all, c)
	}
	return all
}

func TestAFullListenerWaitsUntilAConnectionHasHadItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		if got := stillOpen(burst(t, hook.NewConnections(), hook.MaxConnections+1)); got != hook.MaxConnections || time.Since(began) == 0 {
			t.Errorf("%d are open after %s", got, time.Since(began))
		}
	})
}

func TestUploadsOfTheLargestNetworkKeepNobodyOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cs := hook.NewConnections()
		for _, upload := range connect(t, cs, "192.0.2.1", 2) {
			defer hook.Protect(upload.request)()
		}
		idle := burst(t, cs, hook.MaxConnections-2)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		cs.Begin(ctx, &peerConn{addr: netip.MustParseAddr("192.0.2.2")})
		if got := stillOpen(idle); got != len(idle)-1 {
			t.Errorf("%d of %d idle connections are open", got, len(idle))
		}
	})
}

func TestANewRequestMakesAConnectionYoungAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cs := hook.NewConnections()
		all := connect(t, cs, "192.0.2.1", hook.MaxNetworkConnections)
		cs.Again(t.Context(), all[0])
		connect(t, cs, "192.0.2.1", 1)
		if all[0].closed || !all[1].closed {
			t.Errorf("the busy one is closed: %v; the oldest other: %v", all[0].closed, all[1].closed)
		}
	})
}

func TestAClosedConnectionTakesNoRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cs := hook.NewConnections()
		all := connect(t, cs, "192.0.2.1", hook.MaxNetworkConnections+1)
		defer hook.Protect(all[0].request)() // its handler does not know yet that it was closed
		if got := stillOpen(append(all, burst(t, cs, hook.MaxConnections-hook.MaxNetworkConnections)...)); got != hook.MaxConnections {
			t.Errorf("%d are open", got)
		}
	})
}

// Closing TLS writes to the peer, who may never read, and the listener would accept nobody meanwhile.
func TestAConnectionIsClosedBelowItsTLS(t *testing.T) {
	issuer := httptest.NewUnstartedServer(nil)
	issuer.StartTLS()
	issuer.Close()
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		secure := tls.Server(here, &tls.Config{Certificates: issuer.TLS.Certificates, SessionTicketsDisabled: true})
		go tls.Client(there, &tls.Config{InsecureSkipVerify: true}).HandshakeContext(t.Context())
		if err := secure.HandshakeContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		cs := hook.NewConnections()
		cs.Begin(t.Context(), secure)
		<-time.After(time.Second) // in virtual time
		began := time.Now()
		burst(t, cs, hook.MaxConnections)
		if _, err := here.Write(nil); err == nil || time.Since(began) > 0 {
			t.Errorf("after %s, writing gives %v", time.Since(began), err)
		}
	})
}

func TestNetwork(t *testing.T) {
	for addr, want := range map[string]string{"192.0.2.1": "192.0.2.1", "::ffff:192.0.2.1": "192.0.2.1", "2001:db8:0:1ff::9%eth0": "2001:db8:0:100::/56"} {
		if got := hook.Network(netip.MustParseAddr(addr)); got != want {
			t.Errorf("%s counts as %s, want %s", addr, got, want)
		}
	}
}
