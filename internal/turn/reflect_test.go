package turn_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// reflective boots a process that has dev and works on its reflect mailbox, too.
func reflective(t *testing.T, f *seattest.Fleet, a *agent, changes ...func(*turn.Worker)) *desk {
	t.Helper()
	d := &desk{f: f, conn: f.Conn.Peer()}
	d.station = stationOf(t, d.conn, f.Boot("n"), "dev", a, changes...)
	d.inboxes.Reflect = d.worker.Reflecting(a, nil)
	d.hold()
	d.attach()
	t.Cleanup(func() {
		d.kill()
		d.conn.Faults.Settle()
		_ = d.conn.Close()
	})
	d.admit(nil)
	return d
}

// due has dev look back.
func due(t *testing.T, f *seattest.Fleet, id string) {
	t.Helper()
	if _, err := f.Op.Send(t.Context(), events.Mail{Handle: "dev", Mailbox: events.Reflect, ID: id, Type: events.ReflectionDue, Time: time.Now(), Data: []byte(`{}`)}); err != nil {
		t.Fatal(err)
	}
}

// beats lets heartbeats pass.
func (d *desk) beats(n int) {
	for range n {
		d.f.Advance(deskTTL / 3)
		d.admit(nil)
	}
}

// kept counts the mail in dev's reflect mailbox.
func kept(t *testing.T, d *desk) uint64 {
	t.Helper()
	waiting, err := d.mail.Waiting(t.Context(), events.Reflect)
	if err != nil {
		t.Fatal(err)
	}
	return waiting["dev"]
}

// TestM9ReflectionComesAtRest: a seat looks back once it has had no turn for a while, makes way for
// mail that comes meanwhile, and begins again at the next rest. The completion ledger has nothing of
// it.
func TestM9ReflectionComesAtRest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		thinks := true
		a.set(func(ctx context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
			if req.Events[0].Type == events.ReflectionDue && thinks {
				thinks = false
				<-ctx.Done()
				return runner.Reply{}, context.Cause(ctx)
			}
			return runner.Reply{JSON: []byte(`{}`)}, nil
		})
		d := reflective(t, f, a)
		due(t, f, "back")
		send(t, f, "e1")
		d.beats(11) // 55 s
		if got := a.ids(); !slices.Equal(got, []string{"e1"}) {
			t.Fatalf("before the rest was over it ran %q", got)
		}
		d.beats(3)
		send(t, f, "e2")
		d.beats(1)
		if got := a.ids(); !slices.Equal(got, []string{"e1", "back", "e2"}) {
			t.Fatalf("mail does not interrupt the look back: it ran %q", got)
		}
		d.beats(15)
		if got := a.ids(); !slices.Equal(got, []string{"e1", "back", "e2", "back"}) {
			t.Errorf("after the next rest it ran %q", got)
		}
		if _, recorded := completed(t, f, "back"); recorded || kept(t, d) != 0 {
			t.Errorf("recorded in the ledger: %t; %d mails are left", recorded, kept(t, d))
		}
	})
}

// Lanes would not end a reflection for a turn, and the agent of a serial seat is not safe for both at once.
func TestACrowdedSeatDoesNotReflect(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		a := &agent{}
		a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
			return runner.Reply{}, errors.New("no")
		})
		for i := range aggregates.MaxOpenMail + 10 {
			sayIn(t, f, "a", fmt.Sprint("a", i))
		}

		d := reflective(t, f, a)
		due(t, f, "back")
		d.beats(120) // the backoff is then longer than a rest
		if load, _ := d.inboxes.Load("dev"); !load.Counted || slices.Contains(a.ids(), "back") {
			t.Errorf("its load is %+v, and it ran %q", load, a.ids())
		}
	})
}

// TestM9ReflectionIsNotWaitedFor: a release ends a look back, and the next holder begins it again.
func TestM9ReflectionIsNotWaitedFor(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(func(ctx context.Context, _ runner.Request, _ runner.Calls) (runner.Reply, error) {
			<-ctx.Done()
			return runner.Reply{}, context.Cause(ctx)
		})
		d := reflective(t, f, a)
		due(t, f, "back")
		d.beats(15)
		if got := a.ids(); !slices.Equal(got, []string{"back"}) {
			t.Fatalf("it ran %q", got)
		}
		began := time.Now()
		d.detach(true)
		if took := time.Since(began); took > time.Second {
			t.Errorf("the release took %v", took)
		}
		b := &agent{}
		next := reflective(t, f, b)
		next.beats(15)
		if got := b.ids(); !slices.Equal(got, []string{"back"}) || kept(t, next) != 0 {
			t.Errorf("the next holder ran %q, and %d mails are left", got, kept(t, next))
		}
	})
}

// TestReflectMailboxTakesNoOtherMail: what a stranger puts there runs no turn.
func TestReflectMailboxTakesNoOtherMail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		d := reflective(t, f, a)
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: "dev", Mailbox: events.Reflect, ID: "task", Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`)}); err != nil {
			t.Fatal(err)
		}
		d.beats(15)
		if got := a.ids(); len(got) > 0 || kept(t, d) != 0 {
			t.Errorf("it ran %q, and %d mails are left", got, kept(t, d))
		}
	})
}

// TestLookBackMakesWayForFree: a seat that never has the time to finish a look back keeps it, however often
// mail interrupts it. Nothing of that is a failure.
func TestLookBackMakesWayForFree(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(func(ctx context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
			if req.Events[0].Type == events.ReflectionDue && req.Attempt != 1 {
				t.Errorf("attempt %d", req.Attempt)
			}
			if req.Events[0].Type == events.ReflectionDue {
				<-ctx.Done()
				return runner.Reply{}, context.Cause(ctx)
			}
			return runner.Reply{JSON: []byte(`{}`)}, nil
		})
		d := reflective(t, f, a)
		due(t, f, "back")
		for i := range runner.MaxAttempts + 2 {
			d.beats(15)
			send(t, f, fmt.Sprint("e", i))
		}
		d.beats(1)
		if d.log.Count("mail_parked") > 0 || kept(t, d) != 1 {
			t.Errorf("parked: %t; %d mails are left", d.log.Count("mail_parked") > 0, kept(t, d))
		}
	})
}

// TestLookBackMakesWayForADrop: a person can drop mail that waits for its next attempt while the seat looks back.
func TestLookBackMakesWayForADrop(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		fails := failFor("bad", 1000)
		a.set(func(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
			if req.Events[0].ID != "back" {
				return fails(ctx, req, calls)
			}
			<-ctx.Done()
			return runner.Reply{}, context.Cause(ctx)
		})
		d := reflective(t, f, a)
		send(t, f, "bad")
		due(t, f, "back")
		for !slices.Contains(a.ids(), "back") {
			d.beats(1)
		}
		dropped, err := d.inboxes.Drop(t.Context(), "dev", d.tenure.Epoch, positions(t, d), "r")
		if err != nil || len(dropped) != 1 || dropped[0].EventID != "bad" {
			t.Errorf("dropped %+v, %v", dropped, err)
		}
		before := len(a.ids())
		d.beats(3)
		if again := a.ids()[before:]; !slices.Contains(again, "back") {
			t.Errorf("after the drop it ran %q", again)
		}
	})
}

// TestLookBackBesideFailingMail: mail that keeps failing, and is not due soon, does not keep its seat from looking back.
func TestLookBackBesideFailingMail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		fails := failFor("bad", 1000)
		a.set(func(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
			if req.Events[0].ID != "back" {
				return fails(ctx, req, calls)
			}
			select {
			case <-ctx.Done():
				return runner.Reply{}, context.Cause(ctx)
			case <-time.After(deskTTL): // three heartbeats
				return runner.Reply{JSON: []byte(`{}`)}, nil
			}
		})
		d := reflective(t, f, a)
		send(t, f, "bad")
		due(t, f, "back")
		d.beats(84) // 7 minutes
		backs := slices.DeleteFunc(a.ids(), func(id string) bool { return id != "back" })
		if len(backs) != 1 || kept(t, d) != 0 {
			t.Errorf("it looked back %d times, and %d mails are left", len(backs), kept(t, d))
		}
	})
}
