package turn_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
)

// person pauses and resumes dev as the log would tell its holder.
type person struct {
	*desk
	pauses *turn.Pauses
	at     uint64 // position of the newest event
}

func (p *person) StopTurn(string)    { p.trip(&seat.StoppedError{Handle: "dev"}) }
func (p *person) ResumeTurns(string) { p.trip(nil) }

func personAt(d *desk) *person {
	p := &person{desk: d}
	p.pauses = &turn.Pauses{Inboxes: d.inboxes, Turns: p, View: func(func(projections.View) error) error { return nil }}
	return p
}

func (p *person) tells(e events.Event) {
	p.at++
	p.pauses.Told(events.Recorded{Seq: p.at, Event: e}, false)
}

// found is what the newest pause found.
func (p *person) found() turn.PauseFound {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Second)
	defer cancel()
	got, err := p.pauses.Found(ctx, "dev", p.tenure.Epoch, p.at)
	if err != nil {
		p.t.Fatal(err)
	}
	return got
}

// absorbed is an agent that calls nothing and hears nothing but its end.
func absorbed(ctx context.Context, _ runner.Request, _ runner.Calls) (runner.Reply, error) {
	<-ctx.Done()
	return runner.Reply{}, ctx.Err()
}

// TestF4StopEndsATurnThatNeverCalls: a person's stop ends the turn under way, even if it makes no call. Its
// mail is recorded as stopped and not run again; what waits behind it is kept, and runs once the seat
// is resumed. A plain pause lets the turn go on, and says so.
func TestF4StopEndsATurnThatNeverCalls(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(absorbed)
		p := personAt(sit(t, f, a))
		send(t, f, "e1", "e2")
		f.Advance(time.Second)

		p.tells(events.SeatPaused{Handle: "dev"})
		if got := p.found(); got.State != turn.FoundRunning || !slices.Equal(got.Mail, []string{"e1"}) || got.Ran.Duration() != time.Second {
			t.Errorf("a pause found %+v", got)
		}
		p.tells(events.SeatPaused{Handle: "dev", StopTurn: true})
		if got := p.found(); got.State != turn.FoundStopped || !slices.Equal(got.Mail, []string{"e1"}) {
			t.Errorf("a stop found %+v", got)
		}
		if done, _ := completed(t, f, "e1"); done.Outcome != events.OutcomeStopped {
			t.Errorf("the stopped turn's mail: %+v", done)
		}
		p.tells(events.SeatPaused{Handle: "dev", StopTurn: true})
		if got := p.found(); got.State != turn.FoundNone {
			t.Errorf("a second stop found %+v", got)
		}

		a.set(nil)
		f.Advance(time.Minute)
		if _, ran := completed(t, f, "e2"); ran {
			t.Error("the mail behind it ran on a paused seat")
		}
		p.tells(events.SeatResumed{Handle: "dev"})
		f.Advance(time.Second)
		if got := a.ids(); !slices.Equal(got, []string{"e1", "e2"}) {
			t.Errorf("it ran %q", got)
		}
		if done, _ := completed(t, f, "e2"); done.Outcome != events.OutcomeDone {
			t.Errorf("the mail behind it: %+v", done)
		}
	})
}

// TestF4StopOfASeatThatMoved: what the stop ends on a seat that is another's by now is left to
// that one (F4, F5).
func TestF4StopOfASeatThatMoved(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(absorbed)
		d := sit(t, f, a)
		send(t, f, "e1")
		f.Advance(time.Second)
		d.trip(&seat.NotHeldError{Handle: "dev", Epoch: 1})
		d.admit(errStale)
		d.inboxes.Pause("dev", 1, true)
		f.Advance(time.Second)
		if done, recorded := completed(t, f, "e1"); recorded || len(cursor(t, f).Open) != 1 {
			t.Errorf("the successor's mail was settled: %+v", done)
		}
	})
}

// TestF4StopEndsALookBack: a seat that looks back at its turns is stopped like any other, and
// does not begin again with the same look.
func TestF4StopEndsALookBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(absorbed)
		d := reflective(t, f, a)
		p := personAt(d)
		due(t, f, "back")
		d.beats(14)
		p.tells(events.SeatPaused{Handle: "dev", StopTurn: true})
		if got := p.found(); got.State != turn.FoundStopped || !slices.Equal(got.Mail, []string{"back"}) {
			t.Errorf("the stop found %+v", got)
		}
		p.tells(events.SeatResumed{Handle: "dev"})
		d.beats(30)
		if got := a.ids(); !slices.Equal(got, []string{"back"}) {
			t.Errorf("it ran %q", got)
		}
	})
}

// TestFoundIsNotKnown: a holder that has not read the pause, or has lost the seat, does not say
// that nothing ran.
func TestFoundIsNotKnown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := personAt(sit(t, fleetOf(t), &agent{}))
		asked := time.Now()
		if got, err := p.pauses.Found(t.Context(), "dev", 1, 1); !errors.Is(err, context.DeadlineExceeded) || time.Since(asked) > time.Second {
			t.Errorf("before the pause was read: %+v, %v after %v", got, err, time.Since(asked))
		}
		p.tells(events.SeatPaused{Handle: "dev"})
		if got, err := p.pauses.Found(t.Context(), "dev", 2, 1); !errcode.Is(err, errcode.NotHeld) {
			t.Errorf("under another tenure: %+v, %v", got, err)
		}
	})
}
