package node_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// frozen replies when thaw is closed, whatever has become of its seat.
type frozen struct {
	began atomic.Bool
	thaw  chan struct{}
}

func (*frozen) Traits() runner.Traits { return runner.Traits{} }

func (r *frozen) Run(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
	r.began.Store(true)
	<-r.thaw

	return runner.Reply{JSON: []byte(`{}`)}, nil
}

func TestOnlyOneAttemptReadsAsCompleted(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		thawFirst bool
		a, b      string
	}{
		"the successor is first":     {false, "superseded", "completed"},
		"the former holder is first": {true, "completed", "superseded"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFleet(t)
				first, second := &frozen{thaw: make(chan struct{})}, &frozen{thaw: make(chan struct{})}
				a := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return first } })
				awaitShares(t, time.Minute, []*hosted{a}, 1)
				b := boot(t, f, "b", nil, func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return second } })

				m := events.Mail{Handle: "s000", Mailbox: events.Inbox, ID: "m", Type: events.TaskAssigned, Data: []byte("1")}
				if _, err := f.Op.Send(t.Context(), m); err != nil {
					t.Fatal(err)
				}
				f.Until(first.began.Load)
				a.twin.Conn.Faults.CutOff(true)
				f.Until(second.began.Load)
				a.twin.Conn.Faults.CutOff(false)

				if !tc.thawFirst {
					first, second = second, first
				}
				close(first.thaw)
				f.Advance(5 * time.Second)
				close(second.thaw)
				f.Advance(5 * time.Second)

				for id, outcome := range map[string]string{"a": tc.a, "b": tc.b} {
					want := `{"node":"` + id + `","outcome":"` + outcome + `"}`
					b.wantAnswer(t, `{attempts {edges {node {node outcome}}}}`, 200, want)
					b.wantAnswer(t, `{turnRecord(handle: "s000", eventId: "m") {attempt {node outcome}}}`, 200, want)
				}
			})
		})
	}
}
