package servers_test

import (
	"encoding/json"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/part"
)

// A call that is under way keeps its session when the seat leaves, and no other call begins.
func TestCallAtURLOutlivesItsSeat(t *testing.T) {
	t.Parallel()
	arrived, answer := make(chan struct{}), make(chan struct{})
	s := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		close(arrived)
		<-answer
		r.Reply(mcptest.Text("paid"))
	}})
	b := upWith(t, bankAt(s))
	kit, returned := b.turn(), make(chan error)
	pay := func() error {
		_, err := kit.Call(t.Context(), "bank__pay", json.RawMessage(`{}`))
		return err
	}
	go func() { returned <- pay() }()
	<-arrived
	if err := b.Down(t.Context(), "writer", part.Fenced); err != nil {
		t.Error(err)
	}
	if open, _ := s.Sessions(); open != 1 {
		t.Error("the session was closed under the call")
	}
	if err := pay(); outcome(err) != "REFUSED" {
		t.Errorf("a new call: %v", err)
	}
	close(answer)
	if err := <-returned; err != nil {
		t.Errorf("the call under way: %v", err)
	}
	if open, _ := s.Sessions(); open != 0 {
		t.Error("the session stays open")
	}
}
