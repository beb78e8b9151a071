package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

// insistent sends a letter each second, whatever it hears. The next attempt notes what it is told of that.
type insistent struct {
	mu     sync.Mutex
	fenced int    // letters that were refused because the seat had moved
	told   string // the calls that the next attempt knows of
}

func (*insistent) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (i *insistent) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if len(req.Before) > 0 {
		i.mu.Lock()
		defer i.mu.Unlock()
		for _, c := range req.Before {
			i.told += string(c.Args)
		}
		return runner.Reply{JSON: json.RawMessage(`"done"`)}, nil
	}
	for n := 1; ctx.Err() == nil; n++ {
		_, err := calls.Call(ctx, "1", "send", json.RawMessage(fmt.Sprintf(`{"to":"sink","data":{"letter":"no. %d."}}`, n)))
		i.mu.Lock()
		if errors.Is(err, runner.ErrFenced) {
			i.fenced++
		}
		i.mu.Unlock()
		<-time.After(time.Second)
	}

	return runner.Reply{}, ctx.Err()
}

// TestZombieWithStoppedClocks: the clocks of a node stand still, and it hears nothing of its leases, so it believes for
// ever that it holds its seat. The agent goes on calling. Another node takes the seat, and has heard of each letter that
// was ever sent (F2).
func TestZombieWithStoppedClocks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, agent := newFleet(t), &insistent{}
		doc := []byte("company: {name: Acme}\nroles:\n  - {handle: writer, runner: {echo: {}}}\n  - {handle: sink, runner: {echo: {}}, placement: {node: none}}\n")
		start := func(id string) *hosted {
			return boot(t, f, id, doc, func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return agent } })
		}
		a := start("a")
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		start("b")
		letters := func() (all []string) {
			for seq := uint64(1); ; seq++ {
				msg, err := f.Conn.Stream(events.StreamMail).Next(t.Context(), f.Subjects.Mail("sink", events.Inbox), seq)
				if errors.Is(err, events.ErrNotFound) {
					return all
				}
				m, unread := events.DecodeMail(f.Subjects, msg)
				if err != nil || unread != nil {
					t.Fatal(err, unread)
				}
				all, seq = append(all, string(m.Data)), msg.Seq
			}
		}
		mailTo(t, f, "writer", "order")
		f.Until(func() bool { return len(letters()) > 3 })
		a.twin.Clock.Pause()
		a.twin.Conn.Faults.Deafen(true)
		for _, kind := range []events.LeaseKind{events.KindSeat, events.KindNode} {
			a.twin.Conn.Faults.DropWrite(events.StreamFleet, f.Subjects.Families(kind), 1_000_000)
		}
		f.Until(func() bool { agent.mu.Lock(); defer agent.mu.Unlock(); return agent.told != "" })
		f.Advance(20 * time.Second)
		a.twin.Kill()
		agent.mu.Lock()
		defer agent.mu.Unlock()
		if agent.fenced == 0 || len(letters()) < 20 {
			t.Errorf("%d letters were sent, and %d refused: the agent did not go on", len(letters()), agent.fenced)
		}
		for _, letter := range letters() {
			if !strings.Contains(agent.told, letter) {
				t.Errorf("the next attempt has not heard of %s", letter)
			}
		}
	})
}
