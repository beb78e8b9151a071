package broker_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// lag is how far FLEET's leader is behind its followers in these tests.
const lag = 300 * time.Millisecond

// awaits returns once a reader of the node's own has the event at seq.
func (n node) awaits(t *testing.T, seq uint64) {
	t.Helper()
	done := errors.New("done")
	err := broker.NewSource(n).Follow(t.Context(), events.StreamFleet, 1, func(batch []events.Recorded, _ bool) error {
		if len(batch) > 0 && batch[len(batch)-1].Seq >= seq {
			return done
		}
		return nil
	})
	if !errors.Is(err, done) {
		t.Fatal(err)
	}
}

// released is a decodable edge of ada's lease.
func released(t *testing.T, check *events.Check) events.Write {
	t.Helper()
	id := check.Subject + time.Now().String()
	w, err := events.Encode(grammar, events.Meta{ID: id, Command: id, Source: "b:00000001", Time: time.Now(), Epoch: 1},
		events.LeaseReleased{Lease: ada, Epoch: 1, Owner: "b:00000001", Reason: events.ReasonDrain})
	if err != nil {
		t.Fatal(err)
	}
	w.Check = check
	return w
}

// TestLastIsNoOlderThanWhatWasSeen proves that who acts on an event decides on a log
// that has it: a leader that lags behind its own followers is asked again.
func TestLastIsNoOlderThanWhatWasSeen(t *testing.T) {
	bubble(t, func(t *testing.T, a, b node) {
		if _, err := b.log.Append(t.Context(), events.StreamFleet, released(t, grammar.FamilyCheck(ada, 0))); err != nil {
			t.Fatal(err)
		}
		pass(time.Second)
		a.Faults.Lag(lag)
		r, err := b.log.Append(t.Context(), events.StreamFleet, released(t, grammar.FamilyCheck(ada, 1)))
		if err != nil {
			t.Fatal(err)
		}
		a.awaits(t, r.Seq)
		if m, err := a.fleet().Last(t.Context(), grammar.Tenure(ada)); err != nil || m.Seq != 1 {
			t.Fatalf("the leader answers %d, %v, want the event before: else this shows nothing", m.Seq, err)
		}
		for _, filter := range []string{grammar.Tenure(ada), grammar.Family(ada)} {
			if m, err := broker.FactsOf(a, events.StreamFleet).Last(t.Context(), filter); err != nil || m.Seq != r.Seq {
				t.Errorf("the last under %s is %d, %v, want %d", filter, m.Seq, err, r.Seq)
			}
			if m, err := a.log.Last(t.Context(), events.StreamFleet, filter); err != nil || m.Seq != r.Seq {
				t.Errorf("the log's last under %s is %d, %v, want %d", filter, m.Seq, err, r.Seq)
			}
		}
	})
}

func TestAfterEndsNoEarlierThanWhatWasSeen(t *testing.T) {
	bubble(t, func(t *testing.T, a, b node) {
		a.Faults.Lag(lag)
		stored, err := b.log.Append(t.Context(), events.StreamFleet, released(t, grammar.FamilyCheck(ada, 0)))
		if err != nil {
			t.Fatal(err)
		}
		a.awaits(t, stored.Seq)

		var last uint64
		for r, err := range broker.FactsOf(a, events.StreamFleet).After(t.Context(), grammar.Family(ada), 0) {
			if err != nil {
				t.Fatal(err)
			}
			last = r.Seq
		}
		if last != stored.Seq {
			t.Errorf("it ends at %d, want %d", last, stored.Seq)
		}
	})
}

// TestLastBehindForGood proves that a leader which does not get to what was seen answers
// nothing: not that there is nothing.
func TestLastBehindForGood(t *testing.T) {
	bubble(t, func(t *testing.T, a, b node) {
		r, err := b.log.Append(t.Context(), events.StreamFleet, released(t, grammar.FamilyCheck(ada, 0)))
		if err != nil {
			t.Fatal(err)
		}
		a.awaits(t, r.Seq)
		a.Faults.Lag(time.Hour)
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if m, err := a.log.Last(ctx, events.StreamFleet, grammar.Family(ada)); !errors.Is(err, events.ErrUnavailable) {
			t.Errorf("got %d, %v, want ErrUnavailable", m.Seq, err)
		}
	})
}

// TestLastOfWhatWasRemoved proves that a position which was seen and is gone by now
// holds nothing up: retention prunes renewals, also those that a refusal has named.
func TestLastOfWhatWasRemoved(t *testing.T) {
	bubble(t, func(t *testing.T, a, b node) {
		for last, subject := range []string{grammar.Tenure(ada), grammar.Renewal(ada)} {
			if _, err := b.log.Append(t.Context(), events.StreamFleet, write(subject, "b", grammar.FamilyCheck(ada, uint64(last)))); err != nil {
				t.Fatal(err)
			}
		}
		_, err := a.log.Append(t.Context(), events.StreamFleet, claim("a", 0))
		wantConflict(t, err, 2)
		if err := b.fleet().Purge(t.Context(), grammar.Renewals(), 3); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if m, err := a.log.Last(t.Context(), events.StreamFleet, grammar.Family(ada)); err != nil || m.Seq != 1 || time.Since(start) > 0 {
			t.Errorf("got %d, %v after %v, want the claim at once", m.Seq, err, time.Since(start))
		}
	})
}

// TestRefusedByALeaderThatLags proves that a write is not refused for good by a leader
// that has not got to what the write rests on.
func TestRefusedByALeaderThatLags(t *testing.T) {
	bubble(t, func(t *testing.T, a, b node) {
		if _, err := b.log.Append(t.Context(), events.StreamFleet, claim("b", 0)); err != nil {
			t.Fatal(err)
		}
		a.Faults.Lag(lag)
		a.Faults.Refuse(events.StreamFleet, anything, 2, &events.ConflictError{Subject: grammar.Tenure(ada)})
		on := write(grammar.Host("ada"), "a", &events.Check{Subject: grammar.Tenure(ada), Last: 1})
		if r, err := a.log.Append(t.Context(), events.StreamFleet, on); err != nil || r.Seq != 2 {
			t.Errorf("got %+v, %v, want it stored", r, err)
		}
	})
}
