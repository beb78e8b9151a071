package node_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/node"
)

// TestStartingNodeAnswers: while a node starts, callers hear so, and then its port serves the node.
func TestStartingNodeAnswers(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	get := func(path string) (int, string) {
		t.Helper()
		resp, err := http.Get("http://" + l.Addr().String() + path)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return resp.StatusCode, string(body)
	}
	quiet := slog.New(slog.DiscardHandler)
	starting := graph.Starting("node-1", "it waits", quiet)
	up := node.AnswerFor(t.Context(), l, l.(*net.TCPListener), 0, starting, quiet)
	for path, want := range map[string]struct {
		status int
		says   string
	}{
		"/health":      {200, `"node":"node-1"`},
		"/ready":       {503, `{"ready":false,"reasons":["it waits"]}`},
		"/query/fleet": {503, `"UNAVAILABLE"`},
		"/":            {503, "node-1 is starting: it waits"},
	} {
		if status, body := get(path); status != want.status || !strings.Contains(body, want.says) {
			t.Errorf("%s: got %d %s, want %d %s", path, status, body, want.status, want.says)
		}
	}
	silent, err := net.Dial("tcp", l.Addr().String()) // does not hold up the node
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	up()
	node.AnswerFor(t.Context(), l, l.(*net.TCPListener), time.Hour, starting, quiet)() // a node that is up sooner

	node := httptest.Server{Listener: l, Config: &http.Server{Handler: http.NotFoundHandler()}}
	node.Start()
	defer node.Close()
	if status, _ := get("/ready"); status != http.StatusNotFound {
		t.Errorf("the node's own server: got %d, want 404", status)
	}
}

// TestStartingNodeAnswersSlowCallers: given a node with TLS that starts, when a caller takes its time before the
// handshake, then it gets its answer. What strangers send instead of a handshake goes to the node's log.
func TestStartingNodeAnswersSlowCallers(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	certified := httptest.NewTLSServer(http.NotFoundHandler())
	defer certified.Close()
	logged := make(lineChan, 8)
	log := slog.New(slog.NewTextHandler(logged, &slog.HandlerOptions{Level: slog.LevelDebug}))
	defer node.AnswerFor(t.Context(), tls.NewListener(l, certified.TLS), l.(*net.TCPListener), 0, graph.Starting("node-1", "it waits", log), log)()

	slow, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer slow.Close()
	_ = slow.SetReadDeadline(time.Now().Add(500 * time.Millisecond))
	if _, err := slow.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("the node did not wait for the handshake: %v", err)
	}
	_ = slow.SetReadDeadline(time.Time{})
	client := certified.Client()
	client.Transport.(*http.Transport).DialContext = func(context.Context, string, string) (net.Conn, error) { return slow, nil }
	resp, err := client.Get("https://" + l.Addr().String() + "/health")
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Errorf("got %d, want 200", resp.StatusCode)
	}

	if resp, err := http.Get("http://" + l.Addr().String()); err == nil {
		_ = resp.Body.Close()
	}
	select {
	case line := <-logged:
		if !strings.Contains(line, "level=DEBUG") || !strings.Contains(line, "TLS handshake error") {
			t.Errorf("the log says %s", line)
		}
	case <-time.After(30 * time.Second):
		t.Error("the log does not have the broken handshake")
	}
}

// lineChan takes the lines of a log.
type lineChan chan string

func (c lineChan) Write(line []byte) (int, error) {
	c <- string(line)
	return len(line), nil
}
