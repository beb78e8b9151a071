package node_test

import (
	"net"
	"strings"
	"sync"
	"testing"
)

// swallower is a network between a node and its broker that a test may make
// lose everything: nothing is refused, and no connection breaks.
type swallower struct {
	l    net.Listener
	to   string
	work sync.WaitGroup

	mu    sync.Mutex
	lost  bool              // swallow
	conns map[net.Conn]bool // guarded by mu
}

// newSwallower listens for a node and connects it to the broker at that URL.
func newSwallower(tb testing.TB, url string) (s *swallower, through string) {
	tb.Helper()
	at := strings.LastIndex(url, "@") + 1
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	s = &swallower{l: l, to: url[at:], conns: map[net.Conn]bool{}}
	s.work.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", s.to)
			if err != nil {
				_ = in.Close()
				continue
			}
			s.mu.Lock()
			s.conns[in], s.conns[out] = true, true
			s.mu.Unlock()
			s.work.Go(func() { s.carry(in, out) })
			s.work.Go(func() { s.carry(out, in) })
		}
	})
	tb.Cleanup(func() {
		_ = l.Close()
		s.breakAll()
		s.work.Wait()
	})
	return s, url[:at] + l.Addr().String()
}

// carry copies one direction; what comes while the network loses everything is
// read and dropped. A stream that lost bytes is of no use any more, as TCP's is
// not: whoever is at its ends finds out by himself.
func (s *swallower) carry(from, to net.Conn) {
	defer from.Close()
	defer to.Close()
	buf := make([]byte, 64<<10)
	for lost := false; ; {
		n, err := from.Read(buf)
		s.mu.Lock()
		lost = lost || s.lost
		s.mu.Unlock()
		if err == nil && !lost {
			_, err = to.Write(buf[:n])
		}
		if err != nil {
			return
		}
	}
}

// lose makes the network swallow everything, or carry new connections again.
func (s *swallower) lose(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lost = on
}

// breakAll closes all connections.
func (s *swallower) breakAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		_ = c.Close()
	}
	clear(s.conns)
}
