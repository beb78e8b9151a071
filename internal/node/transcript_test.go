package node_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// lines has an agent write on a node under an epoch.
func lines(h *hosted, seat string, epoch uint64, texts ...string) {
	for _, text := range texts {
		h.Writes().Wrote(runner.Request{Seat: seat, Epoch: epoch}, text, false)
	}
}

// entriesOf lists entries as "node text", and those that are not lines by their kind.
func entriesOf(entries []graph.TranscriptEntry) string {
	var all []string
	for _, e := range entries {
		text := e.Text
		if e.Kind != graph.TranscriptLine {
			text = string(e.Kind)
		}
		all = append(all, e.Owner.NodeID()+" "+text)
	}
	return strings.Join(all, "|")
}

// nodeEnded says whether the log, as h has read it, has no process of that node any more.
func (h *hosted) nodeEnded(t *testing.T, id string) (ended bool) {
	t.Helper()
	if err := h.Deps().Views.View(t.Context(), func(r projections.Reader) error {
		n, found, err := r.Node(id)
		ended = !found || n.Holder == nil
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return ended
}

var errSeenEnough = errors.New("seen enough")

// TestTranscriptOfAMovingSeat: any node tells what a seat's agent wrote on the nodes that had the seat, in
// the order of the tenures. Who follows hears of new lines at once, also after the seat has moved.
func TestTranscriptOfAMovingSeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, seat := newFleet(t), fleettest.SeatName(0)
		a := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		b, c := boot(t, f, "b", nil, nil), boot(t, f, "c", nil, nil)
		reads := func(h *hosted, want string) {
			t.Helper()
			began, got := time.Now(), ""
			err := h.Deps().Transcripts.Read(t.Context(), seat, false, func(e []graph.TranscriptEntry) error {
				got = entriesOf(e)
				return nil
			})
			if took := time.Since(began); err != nil || got != want || took > 2*time.Second {
				t.Errorf("%s says %q, %v after %v, want %q", h.Config.Node.ID, got, err, took, want)
			}
		}
		reads(c, "")
		lines(a, seat, 1, "one", "two")
		reads(a, "a one|a two")
		heard := make(chan string)
		go func() {
			defer close(heard)
			err := c.Deps().Transcripts.Read(t.Context(), seat, true, func(e []graph.TranscriptEntry) error {
				if len(e) > 0 {
					heard <- entriesOf(e)
				}
				if strings.HasSuffix(entriesOf(e), "last") {
					return errSeenEnough
				}
				return nil
			})
			if !errors.Is(err, errSeenEnough) {
				t.Errorf("the follower ended: %v", err)
			}
		}()
		hears := func(want string, within time.Duration) {
			t.Helper()
			began := time.Now()
			if got := <-heard; got != want || time.Since(began) > within {
				t.Errorf("the follower heard %q after %v, want %q within %v", got, time.Since(began), want, within)
			}
		}
		hears("a one|a two", 0)
		f.Advance(time.Minute)
		lines(a, seat, 1, "three")
		hears("a three", 500*time.Millisecond)

		f.Until(func() bool { // b may not be there yet
			_, err := c.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ann", Reason: "x"}, operation.MoveSeat{Handle: seat, To: "b"})
			return err == nil
		})
		awaitShares(t, time.Minute, []*hosted{a, b, c}, 0, 1, 0)
		lines(b, seat, 2, "four")
		hears("b four", 6*time.Second)
		f.Advance(time.Minute)
		lines(b, seat, 2, "last")
		hears("b last", 500*time.Millisecond)
		reads(c, "a one|a two|a three|b four|b last")

		a.twin.Conn.Faults.Delay(time.Hour)
		reads(c, "a silent|b four|b last")
		a.twin.Conn.Faults.Delay(0)
		a.stop()
		f.Until(func() bool { return c.nodeEnded(t, "a") })
		reads(c, " missing|b four|b last")
	})
}
