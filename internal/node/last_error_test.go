package node_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

type failsFirst struct{ runs atomic.Int32 }

func (*failsFirst) Traits() runner.Traits { return runner.Traits{} }

func (r *failsFirst) Run(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
	if r.runs.Add(1) == 1 {
		return runner.Reply{}, errors.New("not yet")
	}

	return runner.Reply{JSON: []byte(`{}`)}, nil
}

// The cursor is written after the completion. Meanwhile, no node may say that the mail failed and is not tried again.
func TestCompletedRetryLeavesNoLastError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		agent := &failsFirst{}
		a := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return agent } })
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		b := boot(t, f, "b", nil, nil)
		f.Advance(10 * time.Second)

		m := events.Mail{Handle: "s000", Mailbox: events.Inbox, ID: "m", Type: events.TaskAssigned, Data: []byte("1")}
		if _, err := f.Op.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}

		const lastError = `{seat(handle: "s000") {lastError {state}}}`
		f.Advance(100 * time.Millisecond)
		b.wantAnswer(t, lastError, 200, `"WAITING"`)

		f.Until(func() bool { return agent.runs.Load() == 2 })
		f.Advance(100 * time.Millisecond)
		a.wantAnswer(t, lastError, 200, `"NONE"`)
		b.wantAnswer(t, lastError, 200, `"NONE"`)
	})
}

func TestWaitingReplyHidesNoLaterError(t *testing.T) {
	atBothDesks(t, func(t *testing.T, d *frontDesk) {
		other := boot(t, d.Fleet, "other", nil, func(g *node.Given) { g.Config.Node.Roles = []string{"api"} })
		d.slack.Inject("chat.postMessage", "C1", slacktest.Hang)
		d.slack.Inject("chat.postMessage", "C2", slacktest.Refuse("not_in_channel"))

		waiting := d.mention("U1", "C1", "", "one")
		d.mention("U1", "C2", "", "two")

		d.expectPosts("C1", waiting)
		other.wantAnswer(t, `{seat(handle: "support") {lastError {why}}}`, 200, "not_in_channel")
	})
}
