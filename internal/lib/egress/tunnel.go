package egress

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// acceptAgain is the pause after a failed accept, as when the process has no descriptor left.
const acceptAgain = 100 * time.Millisecond

// tunnel answers CONNECT.
func (p *Proxy) tunnel(w http.ResponseWriter, r *http.Request, to route) {
	remote, err := p.open(r.Context(), to)
	if err == nil && to.via != nil {
		remote, err = throughProxy(r.Context(), remote, to)
	}
	if err != nil {
		fail(w, r, err)
		return
	}
	defer remote.Close()
	if program, err := establish(w); err == nil {
		relay(r.Context(), program, remote)
	}
}

// establish accepts a CONNECT, and takes its connection from the server.
func establish(w http.ResponseWriter) (net.Conn, error) {
	program, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return nil, err
	}
	_, _ = io.WriteString(program, "HTTP/1.1 200 Connection established\r\n\r\n") // the next read notices a program that is gone

	return readAhead{program, buffered.Reader}, nil
}

// An ownTunnel leads to the proxy itself. It hides CloseWrite, which may close the whole connection: the server calls that
// after it has refused a large request, and the program would lose the refusal.
type ownTunnel struct{ net.Conn }

// ownTunnels is a listener for those tunnels. A server reads no further request after a CONNECT, so it has to accept
// such a connection anew.
type ownTunnels struct {
	conns chan net.Conn
	stop  <-chan struct{} // closes the listener
}

// open answers a CONNECT, and gives its connection to Accept.
func (l ownTunnels) open(w http.ResponseWriter) {
	program, err := establish(w)
	if err != nil {
		return
	}

	select {
	case l.conns <- ownTunnel{program}:
	case <-l.stop:
		_ = program.Close()
	}
}

func (l ownTunnels) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.stop:
		return nil, net.ErrClosed
	}
}

func (ownTunnels) Close() error   { return nil }
func (ownTunnels) Addr() net.Addr { return &net.TCPAddr{} }

// throughProxy asks the node's own proxy, at the other end of conn, for a tunnel. After an error conn is closed.
func throughProxy(ctx context.Context, conn net.Conn, to route) (_ net.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, connectFor)
	defer cancel()
	keep := context.AfterFunc(ctx, func() { _ = conn.Close() })
	tunnel := conn
	if to.via.Scheme == "https" {
		tunnel = tls.Client(conn, &tls.Config{ServerName: to.via.Hostname()})
	}
	ask := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: to.target.String()}, Host: to.target.String(), Header: http.Header{}}
	if user := to.via.User; user != nil {
		password, _ := user.Password()
		ask.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := ask.Write(tunnel); err != nil {
		return nil, fmt.Errorf("the node's own proxy: %w", err)
	}
	in := bufio.NewReader(tunnel)
	answer, err := http.ReadResponse(in, ask)
	if err != nil {
		return nil, errors.New("the node's own proxy gave no answer") // err may quote what it sent
	}
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the node's own proxy answered with status %d", answer.StatusCode)
	}
	keep()
	return readAhead{tunnel, in}, nil
}

// readAhead is a connection whose next bytes may be in a buffer already.
type readAhead struct {
	net.Conn
	in *bufio.Reader
}

func (c readAhead) Read(b []byte) (int, error) {
	if c.in.Buffered() > 0 {
		return c.in.Read(b)
	}
	return c.Conn.Read(b)
}

func (c readAhead) CloseWrite() error { return closeWrite(c.Conn) }

// forwardPort connects each client of l to the same address in the node's network, until ctx ends.
func (p *Proxy) forwardPort(ctx context.Context, l net.Listener) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() {
		<-ctx.Done()
		_ = l.Close()
	})
	// A client tries ::1 and then 127.0.0.1 for localhost. Only the second has a listener, which so stands for both.
	target := l.Addr().String()
	if host, port, _ := net.SplitHostPort(target); host == "127.0.0.1" {
		target = "localhost:" + port
	}
	for ctx.Err() == nil {
		program, err := l.Accept()
		if err != nil {
			retry.Sleep(ctx, acceptAgain)
			continue
		}
		running.Go(func() {
			defer program.Close()
			to, err := p.route(ctx, "http", target) // the node's own proxy is never used for loopback
			if err != nil {
				return
			}
			if remote, err := p.open(ctx, to); err == nil {
				relay(ctx, program, remote)
			}
		})
	}
}

// relay copies in both directions until the remote side or ctx ends, and closes both connections.
func relay(ctx context.Context, program, remote net.Conn) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, end := context.WithCancel(ctx)
	defer end()
	answers := &lingering{Conn: remote}
	running.Go(func() {
		if _, err := io.Copy(remote, program); err != nil || closeWrite(remote) != nil {
			end()
		}
		answers.linger() // the program may be gone, and the remote side may never close
	})
	running.Go(func() {
		_, _ = io.Copy(program, answers)
		end()
	})
	<-ctx.Done()
	_, _ = program.Close(), remote.Close()
}

// lingering is a connection whose reads, once linger is called, fail after idleFor without data.
type lingering struct {
	net.Conn
	limited atomic.Bool
}

func (c *lingering) linger() {
	c.limited.Store(true)
	_ = c.SetReadDeadline(time.Now().Add(idleFor)) // if it is closed, the read fails too
}

func (c *lingering) Read(b []byte) (int, error) {
	if c.limited.Load() {
		c.linger()
	}
	return c.Conn.Read(b)
}
