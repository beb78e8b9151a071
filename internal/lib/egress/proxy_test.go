package egress_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/egress"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// memoryListener accepts connections that never leave the test.
type memoryListener struct {
	at     netip.AddrPort
	conns  chan net.Conn
	closed chan struct{}
	close  func()
}

func listen(at netip.AddrPort) *memoryListener {
	l := &memoryListener{at: at, conns: make(chan net.Conn), closed: make(chan struct{})}
	l.close = sync.OnceFunc(func() { close(l.closed) })
	return l
}

func (l *memoryListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *memoryListener) Close() error   { l.close(); return nil }
func (l *memoryListener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }

func (l *memoryListener) dial() net.Conn {
	ours, theirs := net.Pipe()
	l.conns <- theirs
	return ours
}

// names are what the resolver knows.
var names = map[string]string{
	"a.example": "192.0.2.1", "x.b.example": "192.0.2.2", "private.b.example": "10.0.0.9", "listed.b.example": "10.0.0.5",
	"mixed.b.example": "127.0.0.1 192.0.2.3", "own.b.example": "192.0.2.7", "two.b.example": "192.0.2.99 192.0.2.4",
}

// rig is a proxy whose every connection leads to one server in memory. That server notes what it is asked, and accepts
// CONNECT, so it also plays the node's own proxy.
type rig struct {
	proxy  *egress.Proxy
	inside []*memoryListener
	fenced atomic.Bool
	stop   func()

	mu     sync.Mutex
	events []string
}

func (r *rig) note(words ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, strings.Join(words, " "))
}

// happened returns the events since its last call.
func (r *rig) happened() string {
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	all := strings.Join(r.events, "; ")
	r.events = nil
	return all
}

func (r *rig) resolve(ctx context.Context, _, name string) (addrs []netip.Addr, _ error) {
	r.note("resolve", name)
	if strings.HasPrefix(name, "dropped.") {
		<-ctx.Done()
	}
	for text := range strings.FieldsSeq(names[name]) {
		addrs = append(addrs, netip.MustParseAddr(text))
	}
	if addrs == nil {
		return nil, &net.DNSError{Err: "no such host", Name: name}
	}
	return addrs, nil
}

func (r *rig) dial(ctx context.Context, _, address string) (net.Conn, error) {
	r.note("dial", address)
	if strings.HasPrefix(address, "192.0.2.99:") {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	ours, theirs := net.Pipe()
	go func() {
		defer theirs.Close()
		for in := bufio.NewReader(theirs); ; {
			req, err := http.ReadRequest(in)
			if err != nil {
				return
			}
			r.note(strings.TrimSpace(fmt.Sprint(req.Method, " ", req.RequestURI, " ", req.Host, " ", req.Header.Get("Proxy-Authorization"))))
			switch {
			case strings.HasPrefix(req.Host, "denied."):
				io.WriteString(theirs, "HTTP/1.1 407 No\r\n\r\n")
			case strings.HasPrefix(req.Host, "missing."):
				io.WriteString(theirs, "HTTP/1.1 503 No\r\nConnection: close\r\n\r\n"+req.Header.Get("Proxy-Authorization"))
				return
			case req.Header.Get("Upgrade") != "":
				io.WriteString(theirs, "HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: feed\r\n\r\n")
				io.WriteString(theirs, "what the program never reads")
			case req.Method == http.MethodConnect:
				io.WriteString(theirs, "HTTP/1.1 200 OK\r\n\r\n")
			default:
				io.WriteString(theirs, "HTTP/1.1 204 No Content\r\n\r\n")
			}
		}
	}()
	return ours, nil
}

func (r *rig) fence() error {
	if r.fenced.Load() {
		return errors.New("the seat has moved")
	}
	return nil
}

// withRig runs test in a bubble, which fails if the proxy leaves a goroutine behind.
func withRig(t *testing.T, nodeProxy string, test func(*testing.T, *rig)) {
	t.Setenv("http_proxy", nodeProxy)
	t.Setenv("https_proxy", nodeProxy)
	t.Setenv("no_proxy", "a.example")
	t.Setenv("HTTP_PROXY", "")
	t.Setenv("HTTPS_PROXY", "")
	synctest.Test(t, func(t *testing.T) {
		r := &rig{}
		p, err := egress.New([]string{"a.example", "*.b.example", "10.0.0.5:443", "localhost:8080"}, r.fence, func(target, _ string) { r.note("refuse", target) })
		if err != nil {
			t.Fatal(err)
		}
		p.Surround(r.resolve, r.dial, "192.0.2.7")
		r.proxy = p

		var program subprocess.Program
		p.Connect(t.Context(), &program)
		var listeners []net.Listener
		for _, at := range program.Network.Listen {
			l := listen(at)
			r.inside, listeners = append(r.inside, l), append(listeners, l)
		}
		ctx, cancel := context.WithCancel(t.Context())
		var serving sync.WaitGroup
		serving.Go(func() { program.Network.Serve(ctx.Done(), listeners) })
		r.stop = func() { cancel(); serving.Wait() }
		defer r.stop()
		test(t, r)
	})
}

// ask sends a request that names another host in its header, and returns the answer's status, or 0 for none.
func ask(conn net.Conn, request string) (status int, body string) {
	fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: other\r\n\r\n", request)
	answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return 0, ""
	}
	if answer.StatusCode != http.StatusOK { // else a tunnel follows
		text, _ := io.ReadAll(answer.Body)
		body = string(text)
	}
	return answer.StatusCode, body
}

type exchange struct {
	request string
	status  int
	events  string
}

func (r *rig) expect(t *testing.T, all []exchange) {
	t.Helper()
	for _, c := range all {
		conn := r.inside[0].dial()
		status, body := ask(conn, c.request)
		if status == http.StatusOK {
			ask(conn, "GET /in")
		}
		conn.Close()
		if got := r.happened(); status != c.status || got != c.events || strings.Contains(body, "hunter2") {
			t.Errorf("%s: status %d %q after %q, want %d after %q", c.request, status, body, got, c.status, c.events)
		}
	}
}

func TestProxyDialsOnlyWhatItHasChecked(t *testing.T) {
	withRig(t, "", func(t *testing.T, r *rig) {
		r.expect(t, []exchange{
			{"GET http://a.example/p%2Fq?a;b", 204, "resolve a.example; dial 192.0.2.1:80; GET /p%2Fq?a;b a.example"},
			{"CONNECT A.Example.:443", 200, "resolve a.example; dial 192.0.2.1:443; GET /in other"},
			{"CONNECT mixed.b.example:443", 200, "resolve mixed.b.example; dial 192.0.2.3:443; GET /in other"},
			{"CONNECT two.b.example:443", 200, "resolve two.b.example; dial 192.0.2.99:443; dial 192.0.2.4:443; GET /in other"},
			{"CONNECT listed.b.example:443", 200, "resolve listed.b.example; dial 10.0.0.5:443; GET /in other"},
			{"GET http://localhost:8080/", 204, "dial 127.0.0.1:8080; GET / localhost:8080"},

			{"CONNECT c.example:443", 403, "refuse c.example:443"},
			{"CONNECT a.example:22", 403, "refuse a.example:22"},
			{"GET http://a.example@c.example/", 403, "refuse c.example"},
			{"GET http://localhost:8081/", 403, "refuse localhost:8081"},
			{"GET http://192.0.2.1/", 403, "refuse 192.0.2.1"},
			{"GET http://0.0.0.0:8080/", 403, "refuse 0.0.0.0:8080"},
			{"GET http://listed.b.example/", 403, "resolve listed.b.example; refuse listed.b.example"},
			{"CONNECT private.b.example:443", 403, "resolve private.b.example; refuse private.b.example:443"},
			{"CONNECT own.b.example:443", 403, "resolve own.b.example; refuse own.b.example:443"},

			{"CONNECT unknown.b.example:443", 502, "resolve unknown.b.example"},
			{"GET /", 400, ""},
			{"GET ftp://a.example/", 400, ""},
			{"TRACE http://a.example/", 400, ""},
		})
	})
}

func TestProxyUsesTheNodesOwn(t *testing.T) {
	const via, login = "dial proxy.example:8000; ", " Basic bWU6aHVudGVyMg=="
	withRig(t, "http://me:hunter2@proxy.example:8000", func(t *testing.T, r *rig) {
		r.expect(t, []exchange{
			{"GET http://x.b.example/", 204, "resolve x.b.example; " + via + "GET http://x.b.example/ x.b.example" + login},
			{"CONNECT unknown.b.example:443", 200, "resolve unknown.b.example; " + via + "CONNECT unknown.b.example:443 unknown.b.example:443" + login + "; GET /in other"},
			{"CONNECT denied.b.example:443", 502, "resolve denied.b.example; " + via + "CONNECT denied.b.example:443 denied.b.example:443" + login},
			{"CONNECT a.example:443", 200, "resolve a.example; dial 192.0.2.1:443; GET /in other"},
			{"CONNECT localhost:8080", 200, "dial 127.0.0.1:8080; GET /in other"},
			{"CONNECT private.b.example:443", 403, "resolve private.b.example; refuse private.b.example:443"},
			{"CONNECT c.example:443", 403, "refuse c.example:443"},
		})
	})
	withRig(t, "socks5://me:hunter2@proxy.example:8000", func(t *testing.T, r *rig) {
		r.expect(t, []exchange{{"CONNECT x.b.example:443", 502, ""}})
	})
}

func TestDroppedQueriesDelayTheNodesProxyLittle(t *testing.T) {
	withRig(t, "http://proxy.example:8000", func(t *testing.T, r *rig) {
		began, conn := time.Now(), r.inside[0].dial()
		defer conn.Close()
		if status, _ := ask(conn, "CONNECT dropped.b.example:443"); status != http.StatusOK || time.Since(began) != 2*time.Second {
			t.Errorf("status %d after %v", status, time.Since(began))
		}
	})
}

// open returns a tunnel and a connection to the listed local port, which have both carried a request.
func (r *rig) open(t *testing.T) []net.Conn {
	t.Helper()
	conns := []net.Conn{r.inside[0].dial(), r.inside[1].dial()}
	ask(conns[0], "CONNECT a.example:443")
	for _, conn := range conns {
		if status, _ := ask(conn, "GET /"); status != http.StatusNoContent {
			t.Fatalf("status %d after %s", status, r.happened())
		}
	}
	r.happened()
	return conns
}

func TestNothingPassesTheFence(t *testing.T) {
	withRig(t, "", func(t *testing.T, r *rig) {
		conns := r.open(t)
		r.fenced.Store(true)
		for _, conn := range append(conns, r.inside[1].dial()) {
			status, _ := ask(conn, "POST /refund")
			if got := r.happened(); status != 0 || got != "" {
				t.Errorf("status %d after %q", status, got)
			}
		}
		r.expect(t, []exchange{{"CONNECT a.example:443", 502, ""}})
	})
}

func TestConnectionsEndWithTheProxy(t *testing.T) {
	withRig(t, "", func(t *testing.T, r *rig) {
		conns := append(r.open(t), r.inside[0].dial())
		r.stop()
		for i, conn := range conns {
			if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
				t.Errorf("connection %d: %v", i, err)
			}
		}
	})
}

func TestUpgradedConnectionEndsWithTheProxy(t *testing.T) {
	withRig(t, "", func(t *testing.T, r *rig) {
		conn := r.inside[0].dial()
		io.WriteString(conn, "GET http://a.example/ HTTP/1.1\r\nHost: a.example\r\nConnection: Upgrade\r\nUpgrade: feed\r\n\r\n")
		if answer, err := http.ReadResponse(bufio.NewReader(conn), nil); err != nil || answer.StatusCode != http.StatusSwitchingProtocols {
			t.Fatalf("got %v, %v", answer, err)
		}
		synctest.Wait()
		r.stop() // the bubble fails if this blocks
	})
}

func TestErrorPageOfTheNodesProxyIsWithheld(t *testing.T) {
	withRig(t, "http://me:hunter2@proxy.example:8000", func(t *testing.T, r *rig) {
		if status, body := ask(r.inside[0].dial(), "GET http://missing.b.example/"); status != http.StatusServiceUnavailable || body != "" {
			t.Errorf("got %d %q", status, body)
		}
	})
}

func TestConnectionsAreBounded(t *testing.T) {
	withRig(t, "", func(t *testing.T, r *rig) {
		for _, l := range r.inside {
			var last net.Conn
			for range egress.MaxConns {
				last = l.dial()
			}
			synctest.Wait()
			select {
			case l.conns <- last:
				t.Fatalf("%v takes one more", l.at)
			default:
			}
			last.Close()
			l.dial()
		}
	})
}

func TestVariablesNameTheProxy(t *testing.T) {
	p, _ := egress.New([]string{"localhost:3128", "localhost:80"}, nil, nil)
	program := subprocess.Program{Env: []string{"HTTPS_PROXY=http://elsewhere", "no_proxy=localhost"}}
	p.Connect(t.Context(), &program)
	env := (&exec.Cmd{Env: program.Env}).Environ()
	for _, want := range []string{"HTTPS_PROXY=http://127.0.0.1:3129", "all_proxy=http://127.0.0.1:3129", "NO_PROXY=", "no_proxy=localhost"} {
		if !slices.Contains(env, want) {
			t.Errorf("%s is not in %q", want, env)
		}
	}
	if got := fmt.Sprint(program.Network.Listen); got != "[127.0.0.1:3129 127.0.0.1:3128]" {
		t.Errorf("it listens on %s", got)
	}
}

func TestRefusalsAreBoundedAndHideSecrets(t *testing.T) {
	var got []string
	r := egress.Refusals{
		Hide:   subprocess.Hide{strings.NewReplacer("hunter2", "[secret]").Replace},
		Report: func(target, why string) { got = append(got, target+" "+why) },
	}
	r.Add(strings.Repeat("x", 1000), "no")
	for i := range 100 {
		r.Add(fmt.Sprint("hunter2.", i/2), "no")
	}
	if len(got) != 20 || len(got[0]) > 300 || got[2] != "[secret].1 no" || !strings.Contains(got[19], "further refusals") {
		t.Errorf("got %q", got)
	}
}

// dialOwn gives the proxy a server of its own, which notes its requests, and connects to the proxy.
func (r *rig) dialOwn() net.Conn {
	r.proxy.Own = http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r.note("own", req.Method)
		w.WriteHeader(http.StatusNoContent)
	})

	return r.inside[0].dial()
}

// Some clients, such as the fetch of Node.js, open a tunnel even for plain HTTP.
func TestATunnelLeadsToTheProxyItself(t *testing.T) {
	withRig(t, "", func(t *testing.T, r *rig) {
		conn := r.dialOwn()
		in := bufio.NewReader(conn)
		connect := "CONNECT " + r.inside[0].at.String()

		var statuses []int
		for _, line := range []string{connect, "GET /a", "POST /b", connect} {
			fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: own\r\n\r\n", line)
			answer, err := http.ReadResponse(in, nil)
			if err != nil {
				t.Fatalf("%s: %v", line, err)
			}
			statuses = append(statuses, answer.StatusCode)
		}

		if got, want := fmt.Sprint(statuses, " ", r.happened()), "[200 204 204 204] own GET; own POST; own CONNECT"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestATunnelToTheProxyItselfEndsWithIt(t *testing.T) {
	withRig(t, "", func(t *testing.T, r *rig) {
		conn := r.dialOwn()
		in := bufio.NewReader(conn)
		fmt.Fprintf(conn, "CONNECT %s HTTP/1.1\r\n\r\n", r.inside[0].at)
		if _, err := http.ReadResponse(in, nil); err != nil {
			t.Fatal(err)
		}

		r.stop()
		if _, err := in.ReadByte(); !errors.Is(err, io.EOF) {
			t.Errorf("got %v, want the end of the connection", err)
		}
	})
}
