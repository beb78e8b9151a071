package turn_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/turn"
)

func randomLoopState(r *rand.Rand, now time.Time) turn.LoopState {
	rarely := func() bool { return r.IntN(8) == 0 }
	around := func(d time.Duration) (t time.Time) {
		if r.IntN(4) == 0 {
			t = now.Add(d * time.Duration(r.IntN(21)-10) / 10)
		}
		return t
	}
	s := turn.LoopState{
		Stopping: rarely(), Drop: rarely(), Shut: rarely(), Paused: rarely(), Held: rarely(), Reflecting: r.IntN(2) == 0,
		WaitUntil: around(time.Hour), LastTurn: now.Add(-time.Duration(r.IntN(120)) * time.Second), Pending: around(2 * time.Hour), SliceEnd: around(5 * time.Minute),
	}
	for i := range 3 {
		s.Boxes = append(s.Boxes, turn.BoxState{
			Control: i == 0, Background: i == 2, Unknown: rarely(), New: rarely(), Stale: rarely(),
			Due: around(5 * time.Minute), Post: around(time.Minute), Tidy: around(time.Second), Backoff: around(time.Second),
		})
	}
	return s
}

// TestScheduler checks on random states that due mail and drops interrupt reflection, that nothing due waits, and
// that nothing starts which must not.
func TestScheduler(t *testing.T) {
	r, now, seen := rand.New(rand.NewPCG(1, 2)), time.Unix(1e9, 0), map[string]bool{}
	for range 50_000 {
		s := randomLoopState(r, now)
		a := turn.Next(s, now)
		seen[string(a.Verb)] = true
		is := func(verbs ...string) bool { return slices.Contains(verbs, string(a.Verb)) }
		mayTurn := !s.Shut && !s.Paused && !s.Stopping && !s.WaitUntil.After(now)
		due := slices.IndexFunc(s.Boxes[:2], func(b turn.BoxState) bool {
			return !b.Backoff.After(now) && (b.New || !b.Due.IsZero() && !b.Due.After(now))
		})
		runnable := due >= 0 && mayTurn && !s.SliceEnd.After(now)
		control := s.Boxes[0].New && !s.Boxes[0].Backoff.After(now) && !s.Shut && !s.SliceEnd.After(now)
		later := now.Add(time.Duration(r.Int64N(int64(3 * time.Hour))))
		if !a.Until.IsZero() {
			later = a.Until.Add(-time.Nanosecond)
		}
		for rule, broken := range map[string]bool{
			"a drop interrupts reflection":   s.Drop && !is("drop", "preempt"),
			"due mail does not wait":         runnable && is("wait", "reflect", "tidy", "receive"),
			"results are taken during pause": control && is("wait", "reflect", "tidy"),
			"mailboxes go by priority":       runnable && is("work") && a.Box != due,
			"one thing at a time":            s.Reflecting && is("work", "receive", "reflect", "drop", "stop") || !s.Reflecting && is("preempt"),
			"no turn behind a hold":          !mayTurn && is("work", "reflect") || s.Held && is("reflect"),
			"a wait ends in the future":      !a.Until.IsZero() && !a.Until.After(now),
			"a wait misses nothing":          is("wait") && turn.Next(s, later).Verb != a.Verb,
		} {
			if broken {
				t.Fatalf("%s: got %+v at %v for %+v", rule, a, now, s)
			}
		}
	}
	if len(seen) != 12 {
		t.Errorf("the states led only to %v", seen)
	}
}

// TestM9BusySeatReflects: a seat that always has mail reflects after an hour, and its mail waits five minutes at most.
func TestM9BusySeatReflects(t *testing.T) {
	for takes, left := range map[time.Duration]uint64{time.Minute: 0, time.Hour: 2} {
		synctest.Test(t, func(t *testing.T) {
			f, a := fleetOf(t), &agent{}
			last := time.Now()
			a.set(func(ctx context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
				d := takes
				if req.Events[0].ID[0] == 'e' {
					if gap := time.Since(last); gap > 6*time.Minute {
						t.Errorf("mail waited for %v", gap)
					}
					d, last = time.Minute, time.Now()
				}
				select {
				case <-ctx.Done():
					return runner.Reply{}, context.Cause(ctx)
				case <-time.After(d):
					return runner.Reply{JSON: []byte(`{}`)}, nil
				}
			})
			d := reflective(t, f, a)
			for i := range 80 {
				send(t, f, fmt.Sprint("e", i))
			}
			due(t, f, "r1")
			due(t, f, "r2")
			d.beats(1)
			f.Advance(70 * time.Minute)
			if ran := a.ids(); slices.Index(ran, "r1") < 60 || slices.Contains(ran, "r2") != (left == 0) || ran[len(ran)-1][0] != 'e' {
				t.Errorf("with reflections of %v it ran %q", takes, ran)
			}
			if d.detach(false); kept(t, d) != left {
				t.Errorf("%d reflections are left, want %d", kept(t, d), left)
			}
		})
	}
}
