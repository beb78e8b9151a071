package node_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// TestRemovedSeatsMailboxIsRetired proves R1 and R3 on a running node: the mailbox
// of a removed seat is retired by its duty once the grace is over, with the mail
// that came late; an operator's is refused while the company has the seat; and a
// seat that is added back runs on a mailbox of its own (U1).
func TestRemovedSeatsMailboxIsRetired(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(2, ""), func(g *node.Given) {
			g.Config.Mailbox.Grace, g.Config.Mailbox.Tick = 10*time.Minute, time.Minute
		})
		awaitShares(t, 30*time.Second, []*hosted{h}, 2)
		ctx, cancel := context.WithTimeout(t.Context(), 2*h.Config.Mailbox.Grace)
		defer cancel()
		state := func(want projections.MailboxState) {
			t.Helper()
			for {
				changed := h.Views.Changed()
				var m projections.Mailbox
				if err := h.Views.View(func(r projections.View) (err error) { m, _, err = r.Mailbox(fleettest.SeatName(1)); return err }); err != nil {
					t.Fatal(err)
				}
				if m.State() == want {
					return
				}
				select {
				case <-ctx.Done():
					t.Fatalf("the mailbox is %s, not %s: %+v", m.State(), want, m.Retirement)
				case <-changed:
				}
			}
		}
		apply := func(n int) {
			t.Helper()
			_, next, err := roster.Pack("company.yaml", fleettest.Echoes(n, ""))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := h.Shell().Apply(ctx, next); err != nil {
				t.Fatal(err)
			}
		}
		_, err := h.Deps().Operator.Operate(ctx, operation.Act{Actor: "ops", Reason: "no"}, operation.RetireMailbox{Handle: fleettest.SeatName(1), Now: true})
		if !errcode.Is(err, errcode.SeatPresent) {
			t.Errorf("retired while the company has the seat: %v", err)
		}
		apply(1)
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		if err := post(ctx, h.Shell(), fleettest.SeatName(1), "late"); err != nil { // as a client of the broker may
			t.Fatal(err)
		}
		state(projections.MailboxAbsent)
		state(projections.MailboxRetired)
		kept, err := h.Deps().Mailboxes.Kept(ctx, []string{fleettest.SeatName(1)})
		if err != nil || kept[fleettest.SeatName(1)].Mails != 0 {
			t.Errorf("%d mails are left: %v", kept[fleettest.SeatName(1)].Mails, err)
		}
		apply(2)
		awaitShares(t, 30*time.Second, []*hosted{h}, 2)
		if err := post(ctx, h.Shell(), fleettest.SeatName(1), "fresh"); err != nil {
			t.Fatal(err)
		}
		if done, err := h.Views.AwaitCompletion(ctx, fleettest.SeatName(1), "fresh"); err != nil || done.Outcome != events.OutcomeDone {
			t.Errorf("the mail of a seat that is back: %+v, %v", done, err)
		}
	})
}

// TestUnregisteredMailboxKeepsItsMail proves R2 on a running node: a mailbox that
// cannot be registered is logged as such, nobody runs its seat, mail that is sent
// to it is kept, and the next walk registers it.
func TestUnregisteredMailboxKeepsItsMail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		h.twin.Conn.Faults.Refuse(events.StreamCursor, f.Subjects.Cursor(fleettest.SeatName(1), "*"), 3, errors.New("refused"))
		_, next, err := roster.Pack("company.yaml", fleettest.Echoes(2, ""))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := h.Shell().Apply(t.Context(), next); err != nil {
			t.Fatal(err)
		}
		unregistered := func() int {
			return h.logs.Count(`level=WARN msg=seat_mailbox_unregistered .*seat=` + fleettest.SeatName(1) + ` `)
		}
		fleettest.Eventually(t, 20*time.Second, "it says that it cannot register the mailbox", func() bool { return unregistered() > 0 })
		if err := post(t.Context(), h.Shell(), fleettest.SeatName(1), "early"); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 20*time.Second, "it has tried again", func() bool { return unregistered() > 2 })
		fleettest.Unmade(t, f.Conn, fleettest.SeatName(1))
		if held := h.Host().Held(); len(held) != 1 {
			t.Errorf("it runs %q, and one of them has no mailbox", held)
		}
		kept, err := h.Deps().Mailboxes.Kept(t.Context(), []string{fleettest.SeatName(1)})
		if err != nil || kept[fleettest.SeatName(1)].Mails != 1 {
			t.Errorf("%d mails are kept: %v", kept[fleettest.SeatName(1)].Mails, err)
		}
		awaitShares(t, 20*time.Second, []*hosted{h}, 2)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		if done, err := h.Views.AwaitCompletion(ctx, fleettest.SeatName(1), "early"); err != nil || done.Outcome != events.OutcomeDone || done.Attempts != 1 {
			t.Errorf("the mail that came before the mailbox: %+v, %v", done, err)
		}
	})
}

// TestRetirementLogsUnansweredQuestions: given a removed seat that has a question which cannot be answered, when
// its mailbox is retired, then the node's log names the seat that asked.
func TestRetirementLogsUnansweredQuestions(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := boot(t, newFleet(t), "a", fleettest.Echoes(2, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{h}, 2)
		asker, gone := fleettest.SeatName(0), fleettest.SeatName(1)
		_, next, err := roster.Pack("company.yaml", fleettest.Echoes(1, ""))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := h.Shell().Apply(t.Context(), next); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 30*time.Second, "the removed seat is released", func() bool { return len(h.Host().Held()) == 1 })
		synctest.Wait() // the release is written after the seat has left that list
		w, err := events.EncodeMail(h.Store.Subjects(), events.Mail{
			Handle: gone, Mailbox: events.Inbox, ID: "q", Type: events.A2ARequest, Source: asker, Time: time.Now(), Data: []byte(`{"question":"How many?"}`),
		}, "q")
		if err != nil {
			t.Fatal(err)
		}
		w.Header.Set(events.HeaderConversation, "order ") // which an answer cannot have
		if _, err := h.Store.Stream(events.StreamMail).Append(t.Context(), w); err != nil {
			t.Fatal(err)
		}
		if _, err := h.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "gone for good"}, operation.RetireMailbox{Handle: gone, Now: true}); err != nil {
			t.Fatal(err)
		}
		if h.logs.Count(`msg=question_not_answered seat=`+gone+` asker=`+asker+` `) != 1 {
			t.Error("the log does not say that a question was deleted unanswered")
		}
	})
}
