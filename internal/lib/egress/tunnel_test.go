package egress_test

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/egress"
)

// doneSending is a program that has closed its sending side.
type doneSending struct{ net.Conn }

func (doneSending) Read([]byte) (int, error) { return 0, io.EOF }

// halfOpen is a remote side that stays open after it has been told so.
type halfOpen struct{ net.Conn }

func (halfOpen) CloseWrite() error { return nil }

func TestHalfClosedTunnelLastsWhileDataArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		program, inside := net.Pipe()
		outside, remote := net.Pipe()
		go egress.Relay(t.Context(), doneSending{inside}, halfOpen{outside})
		go func() {
			for _, part := range []string{"a", "b", "c"} {
				<-time.After(egress.IdleFor - time.Second)
				io.WriteString(remote, part)
			}
		}()
		began := time.Now()
		got, _ := io.ReadAll(program)
		if took := time.Since(began); string(got) != "abc" || took != 4*egress.IdleFor-3*time.Second {
			t.Errorf("the program read %q, and the tunnel ended after %v", got, took)
		}
	})
}
