package alert

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Interval is the time between two ticks of the duty.
const Interval = 15 * time.Second

// Duty sends the fleet's alerts. It uses the channels of a seat but not the seat, which may be capped or unserved.
type Duty struct {
	Observe func(context.Context) (Findings, error)
	People  func() []string // who gets alerts
	State   fleetstate.Cell[State]
	// Send starts or continues the delivery of a digest, which happens once however often and wherever it is called.
	// It reports whether the digest has arrived or was given up.
	Send    func(ctx context.Context, person string, d Digest) (ended bool)
	CanSend func(context.Context) error // whether this node has the secrets for that
	Log     *slog.Logger

	ready atomic.Bool
}

// Ready reports whether there is somebody to alert, and this node can.
func (d *Duty) Ready() bool { return d.ready.Load() }

// Run keeps Ready up to date until ctx ends. It runs on every node that may get the duty.
func (d *Duty) Run(ctx context.Context) error {
	for warned := false; ; {
		var err error
		wanted := len(d.People()) > 0
		if wanted {
			err = d.CanSend(ctx)
		}
		if err != nil && !warned && ctx.Err() == nil {
			d.Log.Warn("alerts_left_to_others", "err", err, "do", "give this node the secret, unless other nodes with the role workers have it")
		}
		warned = err != nil
		d.ready.Store(wanted && err == nil)
		if !retry.Sleep(ctx, Interval) {
			return nil
		}
	}
}

// Tick decides once, and sends only what is stored. So a successor finds each message under the same id.
func (d *Duty) Tick(ctx context.Context) error {
	people := d.People()
	if len(people) == 0 {
		return nil
	}
	// Before the findings: if another node stores a state after these were made, the write below must fail.
	before, version, err := d.State.Load(ctx)
	if err != nil {
		return err
	}
	sent := before
	sent.Outbox = d.deliver(ctx, before.Outbox, people)
	found, unread := d.Observe(ctx)
	after := Decide(sent, found, people, time.Now().UTC())
	if same(before, after) {
		return unread
	}
	if err := d.State.Swap(ctx, after, version); err != nil {
		return errors.Join(unread, err)
	}
	if after.Messages > before.Messages {
		newest := after.Outbox[len(after.Outbox)-1:]
		d.Log.Info("alert_made", "id", newest[0].ID, "subject", newest[0].Subject)
		d.deliver(ctx, newest, people)
	}
	return unread
}

func same(a, b State) bool {
	return a.Messages == b.Messages && a.Gathering.Equal(b.Gathering) &&
		(len(a.Conditions)+len(b.Conditions) == 0 || reflect.DeepEqual(a.Conditions, b.Conditions)) &&
		slices.EqualFunc(a.Outbox, b.Outbox, func(m, n Digest) bool { return m.ID == n.ID && slices.Equal(m.To, n.To) })
}

// deliver returns what is still under way. No message waits for an earlier one, or a broken channel would hold up
// the person's other one. A person who no longer gets alerts is left out.
func (d *Duty) deliver(ctx context.Context, outbox []Digest, people []string) (left []Digest) {
	for _, m := range outbox {
		m.To = slices.DeleteFunc(slices.Clone(m.To), func(person string) bool { return !slices.Contains(people, person) || d.Send(ctx, person, m) })
		if len(m.To) > 0 {
			left = append(left, m)
		}
	}
	return left
}
