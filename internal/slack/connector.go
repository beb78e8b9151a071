package slack

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/hook"
	"github.com/seat-tenure/tenure/turn"
)

// maxRevisions bounds how far back the app of a removed seat is looked for.
const maxRevisions = 64

// Revisions reads the company.
type Revisions interface {
	InForce() (company.Company, uint64)
	Revision(ctx context.Context, revision uint64) (company.Company, time.Time, error)
}

// Connector has the hooks through which a turn.Worker uses Slack.
type Connector struct {
	API       *WebAPI
	Outbox    *Outbox
	Self      events.Incarnation
	Revisions Revisions
	Fence     func(handle string, epoch uint64) error
	Log       *slog.Logger
}

// ShowThread gives a turn the thread that woke it. If the turn replies, it notes what else that answers (K2).
func (c *Connector) ShowThread(ctx context.Context, t *turn.Turn, next func(context.Context) (turn.Reply, error)) (turn.Reply, error) {
	thread := c.threadOf(ctx, t)
	if thread == nil {
		return next(ctx)
	}
	t.Thread = hook.Marshal(thread)
	reply, err := next(ctx)
	if ReplyText(reply.JSON) != "" {
		t.AlsoAnswered = thread.Answered()
	}
	return reply, err
}

func (c *Connector) threadOf(ctx context.Context, t *turn.Turn) *Thread {
	at, _ := ParseAddress(t.Baggage.ReplyTo)
	if at.TS == "" {
		return nil
	}
	triggers := t.Events
	if t.Resume != nil { // a new process continues the work, and has not seen the thread
		triggers = t.Resume.Events
	}
	ids := make([]string, len(triggers))
	for i, e := range triggers {
		ids[i] = e.ID
	}
	waking, _ := ParseAddress(Waking(ids))
	current, _ := c.Revisions.InForce()
	role, _ := current.Role(t.Seat)
	if role.Slack == nil || waking.TS == "" {
		return nil
	}
	thread, err := c.API.Thread(ctx, role.Slack.Token, at, waking.TS)
	if err != nil && ctx.Err() == nil {
		c.Log.Warn("chat_thread_unread", "seat", t.Seat, "thread", at.String(), "err", err,
			"do", "check the app's history scopes, and that it is in the channel; the turn runs without the thread")
	}
	return thread
}

// Deliver implements turn.Worker.Deliver. It ignores addresses that are not Slack's and seats without an app,
// because NATS senders may use the header reply-to for something else.
func (c *Connector) Deliver(ctx context.Context, d turn.Delivery) (retry time.Time, failed error) {
	to, ours := ParseAddress(d.ReplyTo)
	p := Post{Seat: d.Tenure.Lease.ID, ID: Waking(d.Completion.EventIDs), To: to, Text: ReplyText(d.Completion.Reply)}
	switch {
	case d.Notice:
		p.Kind = KindNotice
	case d.Completion.Outcome != events.OutcomeDone || d.Completion.Why != "": // or its reply could not be stored
		p.Kind = KindApology
	}
	if !ours || p.ID == "" || p.text() == "" {
		return time.Time{}, nil
	}
	app, known := c.appOf(ctx, p.Seat)
	switch {
	case !known:
		return time.Now().Add(maxRecheck), nil
	case app == nil:
		return time.Time{}, nil
	}
	owner, epoch := d.Tenure.Owner, d.Tenure.Epoch
	p.Token, p.Fence = app.Token, func() error {
		// A retirement holds its seat outside the host, and a turn that a person stopped still owes its apology.
		if err := c.Fence(p.Seat, epoch); owner == c.Self && !errors.As(err, new(interface{ StoppedByPerson() })) {
			return err
		}
		return nil
	}
	return c.Outbox.Deliver(ctx, p)
}

// appOf returns a seat's app. A removed seat still owes apologies, so it has that of its last revision.
func (c *Connector) appOf(ctx context.Context, handle string) (_ *company.SlackApp, known bool) {
	then, newest := c.Revisions.InForce()
	for revision := newest; ; revision-- {
		if role, _ := then.Role(handle); role.Kind == company.Agent || revision <= 1 || newest-revision == maxRevisions {
			return role.Slack, true
		}
		var err error
		if then, _, err = c.Revisions.Revision(ctx, revision-1); err != nil {
			return nil, false
		}
	}
}
