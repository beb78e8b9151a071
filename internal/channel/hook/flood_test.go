package hook_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// backlog is a listener in memory, so that connections live on fake time.
type backlog struct {
	net.Listener
	waiting chan net.Conn
	closed  chan struct{}
}

func (b *backlog) Accept() (net.Conn, error) {
	select {
	case conn := <-b.waiting:
		return conn, nil
	case <-b.closed:
		return nil, net.ErrClosed
	}
}

func (b *backlog) Close() error {
	close(b.closed)
	return nil
}

// listen serves until the test ends. dial opens a connection and sends text on it.
func (n *node) listen(t *testing.T) (dial func(text string) net.Conn) {
	l := &backlog{waiting: make(chan net.Conn, 4096), closed: make(chan struct{})}
	ctx, stop := context.WithCancel(context.Background())
	served := make(chan error)
	go func() { served <- n.Serve(ctx, l) }()
	var conns []net.Conn
	t.Cleanup(func() {
		for _, conn := range conns {
			conn.Close()
		}
		stop()
		<-served
	})
	return func(text string) net.Conn {
		ours, theirs := net.Pipe()
		conns = append(conns, ours)
		l.waiting <- theirs
		if text != "" {
			go io.WriteString(ours, text)
		}
		return ours
	}
}

const deliveryHead = "POST /hooks/bearer HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer " + secret + "\r\nContent-Length: 1\r\n\r\n"

func expectAccepted(t *testing.T, what string, conn net.Conn) {
	t.Helper()
	if got, err := http.ReadResponse(bufio.NewReader(conn), nil); err != nil || got.StatusCode != http.StatusAccepted {
		t.Errorf("%s: got %v, %v", what, got, err)
	}
}

func TestIdleConnectionsKeepNoDeliveryOut(t *testing.T) {
	for name, text := range map[string]string{
		"nothing": "", "half a header": deliveryHead[:30], "no body": deliveryHead, "an unread answer": "GET /none HTTP/1.1\r\nHost: a\r\n\r\n",
	} {
		synctest.Test(t, func(t *testing.T) {
			dial, began := newNode(t).listen(t), time.Now()
			for range 2100 {
				dial(text)
			}
			if expectAccepted(t, name, dial(deliveryHead+"1")); time.Since(began) > 2*time.Second {
				t.Errorf("connections that send %s delayed a delivery by %v", name, time.Since(began))
			}
		})
	}
}

// TestAProxyKeepsItsIdleConnection: a delivery that it sent while the node closes the connection would be lost.
func TestAProxyKeepsItsIdleConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := newNode(t).listen(t)(deliveryHead + "1")
		expectAccepted(t, "at first", conn)
		<-time.After(10 * time.Minute)
		go io.WriteString(conn, deliveryHead+"2")
		expectAccepted(t, "after ten minutes", conn)
		conn.SetReadDeadline(time.Now().Add(time.Hour))
		if _, err := io.ReadAll(conn); err != nil {
			t.Errorf("the node never closes it: %v", err)
		}
	})
}

// TestFloodSparesDeliveriesUnderWay: they are the oldest connections, and stay open all the same.
func TestFloodSparesDeliveriesUnderWay(t *testing.T) {
	for _, c := range []struct{ name, begun, rest, flood string }{
		{"a slow body", deliveryHead, "1", ""},
		{"a slow broker", deliveryHead + "1", "", deliveryHead},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNode(t)
			n.downUntil = time.Now().Add(3 * time.Second)
			dial := n.listen(t)
			first := dial(c.begun)
			time.Sleep(time.Second)
			for range 1100 {
				dial(c.flood)
			}
			time.Sleep(time.Second)
			if c.rest != "" {
				io.WriteString(first, c.rest)
			}
			expectAccepted(t, c.name, first)
		})
	}
}

// TestBurstClosesNobody: connections beyond the limit wait while the others are merely new.
func TestBurstClosesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial := newNode(t).listen(t)
		first := dial("")
		time.Sleep(time.Millisecond)
		for range 1100 {
			dial("")
		}
		time.Sleep(300 * time.Millisecond)
		io.WriteString(first, deliveryHead+"1")
		expectAccepted(t, "the first", first)
	})
}

func TestGuessesAreSlowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, began := newNode(t), time.Now()
		for range 100 {
			if got := n.post("bearer", "1", "Authorization", "Bearer guess").Code; got != http.StatusUnauthorized {
				t.Fatalf("a guess got %d", got)
			}
		}
		if took := time.Since(began); took < 8*time.Second {
			t.Errorf("100 guesses took %v", took)
		}
		began = time.Now()
		for range 100 {
			if got := n.post("bearer", "1").Code; got != http.StatusAccepted || time.Since(began) > 0 {
				t.Fatalf("a delivery got %d after %v", got, time.Since(began))
			}
		}
	})
}

func TestShortSecretIsWarnedOfOnce(t *testing.T) {
	for value, want := range map[string]int{"0123456789abcdef\n\n": 0, "0123456789abcdef\n0123456789abcde": 1} {
		n := newNode(t)
		n.secret = value
		for range 2 {
			if got := n.post("bearer", "1", "Authorization", "Bearer 0123456789abcdef").Code; got != http.StatusAccepted {
				t.Errorf("%q: got %d", value, got)
			}
		}
		if got := n.log.Count("hook_secret_short"); got != want {
			t.Errorf("%q: %d warnings, want %d", value, got, want)
		}
	}
}
