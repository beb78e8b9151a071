package client_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
)

// askOver asks a question of a node to which dial connects, and returns the error.
func askOver(t *testing.T, dial func() (net.Conn, error)) error {
	t.Helper()
	cl, err := client.New("http://node.example:8420", time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	cl.Dial = func(context.Context, string, string) (net.Conn, error) { return dial() }
	_, err = client.Ask[struct{}](t.Context(), cl, "{asOf{copy}}", nil)
	return err
}

// brokenConn is a connection whose other end has gone.
type brokenConn struct{ net.Conn }

func (brokenConn) Write([]byte) (int, error) {
	return 0, &net.OpError{Op: "write", Net: "tcp", Err: os.NewSyscallError("write", syscall.EPIPE)}
}

// TestBrokenUpload: the node may have had the whole request before the connection broke.
func TestBrokenUpload(t *testing.T) {
	err := askOver(t, func() (net.Conn, error) {
		here, there := net.Pipe()
		t.Cleanup(func() { _ = there.Close() })
		return brokenConn{here}, nil
	})
	var lost *client.LostError
	if !errors.As(err, &lost) {
		t.Errorf("got %T %v, want a LostError", err, err)
	}
}

// Reading and writing race, and the first to fail closes the connection under the other.
func TestAConnectionThatWasClosedHere(t *testing.T) {
	for _, closed := range []error{net.ErrClosed, io.ErrClosedPipe} {
		err := askOver(t, func() (net.Conn, error) { return nil, &net.OpError{Op: "read", Err: closed} })
		if !errors.As(err, new(*client.LostError)) {
			t.Errorf("got %T %v, want a LostError", err, err)
		}
	}
}

// TestUnreachable: a follower waits for a machine that starts again, and for a network that is gone for a
// while. It does not wait for a host that does not exist.
func TestUnreachable(t *testing.T) {
	for _, tt := range []struct {
		name    string
		err     error
		passing bool
		want    string
	}{
		{"host down", os.NewSyscallError("connect", syscall.EHOSTUNREACH), true, "cannot be reached just now (connect: no route to host)"},
		{"network down", os.NewSyscallError("connect", syscall.ENETUNREACH), true, "cannot be reached just now"},
		{"DNS out of order", &net.DNSError{Err: "server misbehaving", Name: "node.example", IsTemporary: true}, true, "cannot be looked up just now"},
		{"DNS silent", &net.DNSError{Err: "i/o timeout", Name: "node.example", IsTimeout: true}, true, "cannot be looked up just now"},
		{"no host", &net.DNSError{Err: "no such host", Name: "node.example", IsNotFound: true}, false, `there is no host "node.example"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			err := askOver(t, func() (net.Conn, error) { return nil, &net.OpError{Op: "dial", Net: "tcp", Err: tt.err} })
			if client.Passing(err) != tt.passing || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, passing %v; want %q, passing %v", err, client.Passing(err), tt.want, tt.passing)
			}
		})
	}
}

func TestLongAnswerOfAProxyIsCutBetweenCharacters(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "x"+strings.Repeat("é", 200), http.StatusTeapot)
	}))
	defer proxy.Close()
	err := askOver(t, func() (net.Conn, error) { return net.Dial("tcp", proxy.Listener.Addr().String()) })
	if err == nil || !strings.HasSuffix(err.Error(), "é…") {
		t.Errorf("got %v", err)
	}
}
