// Package egress is the HTTP proxy through which a program with a network of its own reaches the hosts that its role lists.
//
// The proxy runs outside that network, and accepts on listeners inside it. So it needs no credentials, and no other
// program can use it. It does not look into tunnels.
//
// Opening TLS would need an authority that every client trusts, and would show the node each key. Packet filters or a
// network stack in user space would need root or another program, and know addresses but not names. Unix sockets are hidden
// instead of forbidden, since programs use them among their own processes.
//
// Each listed local port gets a listener of its own, because many clients never ask a proxy for localhost. Other local
// ports go to the proxy, which refuses and records them, except in a sandbox, whose tests start servers of their own. The
// fence is the tenure's and not the turn's: a kept program has many turns, and an agent asks its model once more after its
// last call. The refusals of a multiplexed program are only logged, since a connection names no turn, and one customer's
// record must not show another's hosts.
package egress

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/netutil"

	"github.com/seat-tenure/tenure/internal/lib/hostlist"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	// maxConns is how many connections one listener serves at once. Further ones wait.
	maxConns  = 256
	maxHeader = 64 << 10
	headerFor = 30 * time.Second
	idleFor   = 2 * time.Minute
	// usualPort is the proxy's, unless the role lists it.
	usualPort = 3128
	// firstUnprivileged is the lowest port on which a confined program can listen.
	firstUnprivileged = 1024
)

var loopback4 = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// A Proxy serves one program. Its functions are called from several goroutines.
type Proxy struct {
	// Own, unless nil, answers the requests for the proxy's own Address. Set it before Connect.
	Own http.Handler

	allowed hostlist.List
	fence   func() error
	refused func(target, why string)
	machine
}

// New returns a proxy for the entries of a role's `network`. While fence returns an error, no connection is made and no
// byte passes; nil is for a program without a fence. refused is told the target as the program wrote it.
func New(entries []string, fence func() error, refused func(target, why string)) (*Proxy, error) {
	allowed, err := hostlist.Parse(entries)
	if fence == nil {
		fence = func() error { return nil }
	}
	return &Proxy{allowed: allowed, fence: fence, refused: refused, machine: thisMachine()}, err
}

// Address returns where the proxy listens in the program's network.
func (p *Proxy) Address() netip.AddrPort {
	local := p.allowed.LocalPorts()
	at := netip.AddrPortFrom(loopback4, usualPort)
	for slices.Contains(local, at) {
		at = netip.AddrPortFrom(at.Addr(), at.Port()+1)
	}
	return at
}

// Connect gives a program a network of its own, whose only way out is the proxy. That lasts as long as the program,
// also if ctx ends before.
//
// Many clients never send a request for localhost to a proxy, so each listed local port also gets a listener.
func (p *Proxy) Connect(ctx context.Context, program *subprocess.Program) {
	local := slices.DeleteFunc(p.allowed.LocalPorts(), func(at netip.AddrPort) bool { return at.Port() < firstUnprivileged })
	at := p.Address()
	program.Network = &subprocess.Network{
		Listen: append([]netip.AddrPort{at}, local...),
		Serve: func(stop <-chan struct{}, listeners []net.Listener) {
			p.serve(context.WithoutCancel(ctx), stop, listeners)
		},
	}

	// The last value of a name counts. So the role may set NO_PROXY, and the node's proxies, with their passwords, are replaced.
	program.Env = append([]string{"NO_PROXY=", "no_proxy=", "NODE_USE_ENV_PROXY=1"}, program.Env...)
	for _, name := range []string{"HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"} {
		program.Env = append(program.Env, name+"=http://"+at.String(), strings.ToLower(name)+"=http://"+at.String())
	}
	program.Env = append(program.Env, javaOptions(at, program.Env))
}

// serve is the proxy on the first listener, and forwards the ports of the others. Once stop is closed, it closes all
// listeners and connections, and returns.
func (p *Proxy) serve(ctx context.Context, stop <-chan struct{}, listeners []net.Listener) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, l := range listeners[1:] {
		running.Go(func() { p.forwardPort(ctx, netutil.LimitListener(l, maxConns)) })
	}
	own := ownTunnels{make(chan net.Conn), stop}
	server := &http.Server{
		ReadHeaderTimeout: headerFor, IdleTimeout: idleFor, MaxHeaderBytes: maxHeader, ErrorLog: silent(),
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			running.Add(1) // the server neither counts nor closes a tunnel or an upgraded connection
			defer running.Done()
			conn := r.Context().Value(connKey{}).(net.Conn)
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			p.handle(w, r, own)
		}),
		ConnState: func(_ net.Conn, state http.ConnState) {
			switch state {
			case http.StateNew:
				running.Add(1)
			case http.StateClosed, http.StateHijacked:
				running.Done()
			default:
			}
		},
	}
	running.Go(func() { _ = server.Serve(netutil.LimitListener(listeners[0], maxConns)) }) // until it is closed
	running.Go(func() { _ = server.Serve(own) })
	<-stop
	_ = server.Close()
}

// connKey is the key of a request's connection in its context.
type connKey struct{}

// silent keeps a program from filling the node's log with its broken requests.
func silent() *log.Logger { return slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) }

// defaultPorts has the schemes that a proxy is asked for.
var defaultPorts = map[string]uint16{"http": 80, "https": 443}

func (p *Proxy) handle(w http.ResponseWriter, r *http.Request, own ownTunnels) {
	if p.Own != nil && (r.URL.Host == "" || r.URL.Host == p.Address().String()) {
		// Tunnels do not nest, since each would keep a buffer.
		if _, inTunnel := r.Context().Value(connKey{}).(ownTunnel); r.Method == http.MethodConnect && !inTunnel {
			own.open(w)
		} else {
			p.Own.ServeHTTP(w, r)
		}
		return
	}

	scheme := r.URL.Scheme
	if r.Method == http.MethodConnect {
		scheme = "https"
	}
	// The node's own proxy could answer TRACE with the request that it got, which has the node's password.
	if defaultPorts[scheme] == 0 || strings.EqualFold(r.Method, http.MethodTrace) {
		http.Error(w, "tenure: this proxy takes CONNECT, and requests for a whole http or https URL other than TRACE", http.StatusBadRequest)
		return
	}
	to, err := p.route(r.Context(), scheme, r.URL.Host)
	switch {
	case err != nil:
		fail(w, r, err)
	case r.Method == http.MethodConnect:
		p.tunnel(w, r, to)
	default:
		p.forward(w, r, to)
	}
}

// fail tells the program why it did not reach its target.
func fail(w http.ResponseWriter, r *http.Request, err error) {
	status := http.StatusBadGateway
	if errors.As(err, new(refusedError)) {
		status = http.StatusForbidden
	}
	http.Error(w, fmt.Sprintf("tenure: no connection to %s: %v", r.URL.Host, err), status)
}

// forward passes one request on. It keeps no connection, so each request is checked anew.
func (p *Proxy) forward(w http.ResponseWriter, r *http.Request, to route) {
	_ = http.NewResponseController(w).EnableFullDuplex() // else an early answer would cut off the request's body
	(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL = &url.URL{Scheme: r.In.URL.Scheme, Host: to.target.String(), Path: r.In.URL.Path, RawPath: r.In.URL.RawPath, RawQuery: r.In.URL.RawQuery}
		},
		Transport: &http.Transport{
			Proxy: http.ProxyURL(to.via), DisableKeepAlives: true, DisableCompression: true, TLSHandshakeTimeout: connectFor,
			DialContext: func(context.Context, string, string) (net.Conn, error) { return p.open(r.Context(), to) }, //nolint:contextcheck // the transport's context outlives the request
		},
		ModifyResponse: func(answer *http.Response) error {
			if to.via != nil && to.via.User != nil && answer.StatusCode >= http.StatusBadRequest {
				_ = answer.Body.Close() // a proxy's error page may quote the request, which has the node's password
				answer.Body, answer.Header, answer.ContentLength = http.NoBody, http.Header{}, 0
			}
			return nil
		},
		FlushInterval: -1, ErrorLog: silent(), ErrorHandler: fail,
	}).ServeHTTP(w, r)
}
