package node_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestRemovedSeatKeepsItsMail proves that mail that waits for a seat stays when
// the seat is removed, and is worked on once it is back (R1, U2, D1).
func TestRemovedSeatKeepsItsMail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := boot(t, newFleet(t), "a", fleettest.Echoes(2, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{h}, 2)
		apply := func(n int) {
			t.Helper()
			_, next, err := roster.Pack("company.yaml", fleettest.Echoes(n, ""))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := h.Shell().Apply(t.Context(), next); err != nil {
				t.Fatal(err)
			}
		}
		apply(1)
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		if err := post(t.Context(), h.Shell(), fleettest.SeatName(1), "late"); err != nil { // as a client of the broker may
			t.Fatal(err)
		}
		apply(2)
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		done, err := h.Views.AwaitCompletion(ctx, fleettest.SeatName(1), "late")
		if err != nil || done.Outcome != events.OutcomeDone {
			t.Errorf("the mail of a seat that is back: %+v, %v", done, err)
		}
	})
}

// TestUnreadableRevision proves that a node that cannot read a revision keeps what
// it runs, the seats that the revision removes too, claims none of its new ones,
// judges nothing absent, answers a new seat's question, says which revision it is at,
// and goes on with the next one that it can read (P10, R5). A node that starts meanwhile says what to do.
func TestUnreadableRevision(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(2, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{h}, 2)
		_, next, err := roster.Pack("company.yaml", append([]byte("# of a newer build\n"), fleettest.Echoes(3, "")...))
		if err != nil {
			t.Fatal(err)
		}
		unreadable := next
		unreadable.Digest, unreadable.Document, unreadable.Seats = "d", []byte("packed otherwise"), next.Seats[1:]
		boxes := h.Shell().Cursors(broker.NewMailboxes(h.Store))
		for _, s := range unreadable.Seats { // as the newer build's nodes do
			if err := boxes.Register(t.Context(), s.Handle, s.AgentID); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := h.Shell().Apply(t.Context(), unreadable); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 30*time.Second, "the node says that it cannot read it", func() bool { return h.logs.Count(`msg=company_unreadable .*revision=2`) > 0 })
		if _, err := h.Roster(t.Context()); err == nil || !strings.Contains(err.Error(), "revision 1") {
			t.Errorf("it judges by revision 1 what is absent: %v", err)
		}
		fleettest.Eventually(t, 30*time.Second, "it does not say which seats of the company are free", func() bool {
			return h.gauge(t, "tenure_seats_free") == -1
		})
		if h.Converged() {
			t.Error("it takes itself for converged")
		}
		if got := len(h.Host().Held()); got != 2 {
			t.Errorf("it runs %d seats, want the 2 that it had", got)
		}
		// Passes that do nothing tell nobody of it, so three of them are waited out.
		f.Advance(3 * h.Config.Seat.SweepInterval)
		if got := h.Host().Held(); len(got) != 2 || got[0] != fleettest.SeatName(0) {
			t.Errorf("after three passes it runs %q, want what it had", got)
		}
		_, err = f.Op.Send(t.Context(), events.Mail{
			Handle: fleettest.SeatName(1), Mailbox: events.Inbox, ID: "q1", Type: events.A2ARequest, Source: fleettest.SeatName(2), Time: time.Now(), Data: []byte(`{"question":"How many?"}`),
		})
		if err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 30*time.Second, "a seat that it does not know gets its answer", func() bool {
			_, err := f.Conn.Stream(events.StreamMail).Last(t.Context(), f.Subjects.Mail(fleettest.SeatName(2), events.Inbox))
			return err == nil
		})
		send := func() error {
			_, err := client.Ask[any](t.Context(), h.client(t),
				`mutation($h: ID!) { sendMessage(handle: $h, type: "note", data: {}) { id } }`, map[string]any{"h": fleettest.SeatName(2)})
			return err
		}
		pause := operation.PauseSeat{Handle: fleettest.SeatName(2)}
		if err := send(); err != nil {
			t.Errorf("it takes no mail for a seat that it does not know: %v", err)
		}
		if _, err := h.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "r"}, pause); err != nil {
			t.Errorf("it does not pause a seat that it does not know: %v", err)
		}
		h.twin.Conn.Faults.CutOff(true)
		if err := send(); err == nil || !strings.Contains(err.Error(), "cannot tell now") {
			t.Errorf("cut off, it answers %v", err)
		}
		if _, err := h.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "r"}, pause); !errors.Is(err, events.ErrUnavailable) {
			t.Errorf("cut off, it answers a pause with %v", err)
		}
		h.twin.Conn.Faults.CutOff(false)
		err = started(t, f, "b", "Acme", &roster.Document{Name: "company.yaml", Text: fleettest.Echoes(2, ""), First: true})
		if err == nil || !strings.Contains(err.Error(), "run a build at least as new as the one that applied it: company revision 2: ") {
			t.Errorf("another node of this build ends with %v", err)
		}
		if _, err := h.Shell().Apply(t.Context(), next); err != nil {
			t.Fatal(err)
		}
		awaitShares(t, 30*time.Second, []*hosted{h}, 3)
		fleettest.Eventually(t, 30*time.Second, "it says that none is", func() bool { return h.gauge(t, "tenure_seats_free") == 0 })
		if n := h.logs.Count(`msg=seat_released_role_gone`); n > 0 {
			t.Errorf("%d seats were given up by a revision that it could not read", n)
		}
	})
}
