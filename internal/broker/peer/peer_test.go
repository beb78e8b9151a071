package peer_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// loopback delivers every request to its own handlers.
type loopback map[string]bus.Handler

func (l loopback) Answer(name string, fn bus.Handler) { l[name] = fn }

func (l loopback) Inquire(ctx context.Context, _, name string, args, answer any) error {
	raw, _ := json.Marshal(args)
	raw, err := l[name](ctx, bus.Request{Args: raw})
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, answer)
}

func TestOnlyRemoteRepliesShrink(t *testing.T) {
	m := peer.Method[int, string]{
		Name: "repeat", Bus: loopback{}, Self: "a:00000001",
		Handle: func(_ context.Context, n int) (string, error) { return strings.Repeat("x", n), nil },
		Shrink: func(s *string) bool { *s = (*s)[:len(*s)/2]; return true },
	}
	m.Serve()
	for node, want := range map[string]int{"a": bus.MaxReply, "b": bus.MaxReply / 2} {
		if got, err := m.Call(t.Context(), node, bus.MaxReply); err != nil || len(got) != want {
			t.Errorf("node %s: got %d bytes, %v; want %d", node, len(got), err, want)
		}
	}
	if err := m.Bus.Inquire(t.Context(), "b", m.Name, "three", nil); !errcode.Is(err, errcode.Unreadable) {
		t.Errorf("arguments of the wrong type: got %v, want UNREADABLE", err)
	}
}
