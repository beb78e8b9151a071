package node_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// TestReplayOfAllLeavesOutWhatIsNotWhole proves that mail which was too large to be
// kept whole does not keep all other parked mail of its seat from being sent again,
// and that it is said when there is no other.
func TestReplayOfAllLeavesOutWhatIsNotWhole(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		seat := fleettest.SeatName(0)
		for _, data := range []string{strings.Repeat("x", events.MaxMailData+1), "{small"} {
			w := events.Write{Subject: h.Store.Subjects().Mail(seat, events.Inbox), Data: []byte(data)}
			if _, err := h.Store.Stream(events.StreamMail).Append(t.Context(), w); err != nil {
				t.Fatal(err)
			}
		}
		parked := func(t *testing.T) (all []projections.Parked) {
			t.Helper()
			if err := h.Views.View(func(r projections.View) error {
				page, err := r.Parked(seat, true, 0, projections.MaxPage)
				all = page.Items
				return err
			}); err != nil {
				t.Fatal(err)
			}
			return all
		}
		fleettest.Eventually(t, 30*time.Second, "both are parked", func() bool { return len(parked(t)) == 2 })

		all := operation.ReplayParked{Handle: seat}
		by := operation.Act{Actor: "ops", Reason: "mended"}
		if _, err := h.Deps().Operator.Operate(t.Context(), by, all); err != nil {
			t.Errorf("replay of all: %v", err)
		}
		// It cannot be read this time either, and is parked again.
		fleettest.Eventually(t, 30*time.Second, "the small one was sent again", func() bool { return len(parked(t)) == 3 })
		synctest.Wait() // the replay may be recorded after its mail is parked
		for _, p := range parked(t) {
			if p.Clipped {
				continue
			}
			if _, err := h.Deps().Operator.Operate(t.Context(), by, operation.DropParked{Handle: seat, Positions: []uint64{p.Position}}); err != nil && p.Decided == nil {
				t.Fatal(err)
			}
		}
		fleettest.Eventually(t, 30*time.Second, "nothing is left that can be sent again", func() bool {
			_, err := h.Deps().Operator.Operate(t.Context(), by, all)
			return errcode.Is(err, errcode.Clipped)
		})
	})
}

// TestParkedMailAgesOut proves that parked mail which the log has dropped by age leaves the node's list
// while the node runs, and keeps no other mail from being sent again before that.
func TestParkedMailAgesOut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		seat := fleettest.SeatName(0)
		parked := func() (all []projections.Parked) {
			if err := h.Views.View(func(r projections.View) error {
				page, err := r.Parked(seat, true, 0, projections.MaxPage)
				all = page.Items
				return err
			}); err != nil {
				t.Error(err)
			}
			return all
		}
		for i := range 2 {
			w := events.Write{Subject: h.Store.Subjects().Mail(seat, events.Inbox), Data: []byte("{odd")}
			if _, err := h.Store.Stream(events.StreamMail).Append(t.Context(), w); err != nil {
				t.Fatal(err)
			}
			fleettest.Eventually(t, 30*time.Second, "the mail is parked", func() bool { return len(parked()) == i+1 })
		}
		dead := h.Store.Stream(events.StreamDead)
		old := parked()[1].Position
		for _, r := range h.history(t, events.StreamDead) {
			if r.Seq <= old {
				if err := dead.Delete(t.Context(), r.Seq); err != nil {
					t.Fatal(err)
				}
			}
		}

		if _, err := h.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "mended"}, operation.ReplayParked{Handle: seat}); err != nil {
			t.Errorf("replay of all: %v", err)
		}
		fleettest.Eventually(t, 30*time.Second, "the younger one was sent again, and is parked again", func() bool { return len(parked()) == 3 })
		f.Advance(time.Minute)
		if _, err := (broker.Marker{Store: f.Conn, Source: "op:00000000"}).Mark(t.Context()); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 30*time.Second, "the old one has left the list", func() bool {
			all := parked()
			return len(all) == 2 && all[1].Position > old
		})
	})
}

// TestNoReplayToARemovedSeat: the node that holds a seat dies, and the company is applied without the seat. The
// seat's parked mail is not sent again, because its mailbox will be deleted, and it stays undecided.
func TestNoReplayToARemovedSeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		nodes := []*hosted{boot(t, f, "a", fleettest.Echoes(2, ""), nil), boot(t, f, "b", fleettest.Echoes(2, ""), nil)}
		awaitShares(t, time.Minute, nodes, 1, 1)
		removed := fleettest.SeatName(1)
		holder, other := nodes[0], nodes[1]
		if !holder.Host().Has(removed) {
			holder, other = other, holder
		}
		w := events.Write{Subject: f.Subjects.Mail(removed, events.Inbox), Data: []byte("{odd")}
		if _, err := f.Conn.Stream(events.StreamMail).Append(t.Context(), w); err != nil {
			t.Fatal(err)
		}
		undecided := func() (n int) {
			if err := other.Views.View(func(r projections.View) error {
				page, err := r.Parked(removed, false, 0, projections.MaxPage)
				n = len(page.Items)
				return err
			}); err != nil {
				t.Error(err)
			}
			return n
		}
		newest := func() uint64 {
			mail, err := f.Conn.Stream(events.StreamMail).Info(t.Context())
			if err != nil {
				t.Error(err)
			}
			return mail.Last
		}
		fleettest.Eventually(t, 30*time.Second, "the mail is parked", func() bool { return undecided() == 1 })
		holder.twin.Kill()
		other.apply(t, fleettest.Echoes(1, ""))
		fleettest.Eventually(t, 30*time.Second, "the other node runs the company without the seat", func() bool {
			c, _ := other.Deps().Company.Company()
			_, listed := c.Role(removed)
			return !listed
		})
		sent := newest()
		_, err := other.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "mended"}, operation.ReplayParked{Handle: removed})
		if !errcode.Is(err, errcode.UnknownSeat) {
			t.Errorf("the replay was answered with %v", err)
		}
		if now := newest(); now != sent || undecided() != 1 {
			t.Errorf("%d mails were sent, and %d are undecided", now-sent, undecided())
		}
	})
}
