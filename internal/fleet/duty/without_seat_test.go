package duty_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
)

// TestMailWithoutSeat proves what becomes of mail for handles that no company ever had,
// however many a sender makes up, handles or not: it is reported, the log grows by no more
// than a few mailboxes' worth, and after the grace it is gone. The mail of seats, of one
// that is removed and of one that was added meanwhile stays.
func TestMailWithoutSeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.register("dev")
		w.apply("dev")
		w.send("dev", events.Inbox)
		n := w.node("a", usual)
		n.tick()
		stray := func(handle string) {
			t.Helper()
			write := events.Write{Subject: "acme.agent." + handle + ".inbox", Data: []byte("{}")}
			if _, err := w.store.Stream(events.StreamMail).Append(t.Context(), write); err != nil {
				t.Fatal(err)
			}
		}
		before, err := w.store.Stream(events.StreamFleet).Info(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		const many = 500
		for i := range many {
			stray(fmt.Sprintf("nobody-%03d", i))
		}
		odd := []string{"\x01Ä$", "zz-added"}
		for _, handle := range odd {
			stray(handle)
		}
		n.tick()
		if !n.log.has("level=WARN", "msg=mail_without_seat ", "handles=486", "purged_after=24h") {
			t.Errorf("nobody is told: %q", n.log.lines)
		}
		n.ticks(50, usual.Tick)
		w.apply("dev", "zz-added")
		stray("late")
		n.ticks(44, usual.Tick)
		counts := func() (n int) {
			mailed, err := broker.NewMailboxes(w.store).Waiting(t.Context(), events.Inbox)
			if err != nil {
				t.Fatal(err)
			}
			return len(mailed)
		}
		if got := counts(); got != many+len(odd)+2 {
			t.Errorf("%d handles have mail before the grace is over, want %d", got, many+len(odd)+2)
		}
		n.ticks(4, usual.Tick)
		if got := counts(); got != 3 || w.kept("dev") != 1 || w.kept("zz-added") != 1 || w.kept("late") != 1 {
			t.Errorf("%d handles have mail after the grace; dev %d, added %d, late %d", got, w.kept("dev"), w.kept("zz-added"), w.kept("late"))
		}
		after, err := w.store.Stream(events.StreamFleet).Info(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if grown := after.Last - before.Last; grown > 16*110 {
			t.Errorf("FLEET has %d events more", grown)
		}
		if _, box := w.saga("nobody-400"); box.State != aggregates.MailboxUnknown {
			t.Error("every handle that somebody made up is registered")
		}
		if slices.Contains(w.events("dev"), "mailbox-absent") {
			t.Error("a seat of the company is judged absent")
		}
	})
}

// TestFloodOfHandles proves that mail for made-up handles has no grace where there are too many of them.
func TestFloodOfHandles(t *testing.T) {
	for sent, want := range map[int]int{duty.StrangeKept: duty.StrangeKept, duty.StrangeKept + 1: 0} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.apply()
			n := w.node("a", usual)
			n.tick()
			mail := w.store.Stream(events.StreamMail)
			for i := range duty.MaxStrange + sent { // the first are registered as mailboxes
				if _, err := mail.Append(t.Context(), events.Write{Subject: w.subjects.Mail(fmt.Sprintf("nobody-%05d", i), events.Inbox), Data: []byte("{}")}); err != nil {
					t.Fatal(err)
				}
			}
			n.ticks(2, usual.Tick)
			left, err := broker.NewMailboxes(w.store).Waiting(t.Context(), events.Inbox)
			if err != nil || len(left) != duty.MaxStrange+want {
				t.Errorf("of %d handles %d have mail after two sweeps, %v; want %d", sent, len(left)-duty.MaxStrange, err, want)
			}
		})
	}
}

// TestSlowPurgeOfHandles proves that mail for made-up handles goes even if one sweep cannot delete all of it:
// a flood that came after the first such mail, and mail for a few handles that keep getting more.
func TestSlowPurgeOfHandles(t *testing.T) {
	for name, c := range map[string]struct {
		handles, sweeps int
		purge           time.Duration // how long one takes
		again           bool          // each handle gets new mail before each sweep
		left            int           // of the first mails, at most
	}{
		"flood": {handles: duty.StrangeKept + 2000, sweeps: 2, purge: 12 * time.Millisecond, left: duty.StrangeKept},
		"few":   {handles: 150, sweeps: 12, purge: time.Second, again: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.apply()
				timings := usual
				timings.Grace = 2 * usual.Tick
				n := w.node("a", timings)
				n.cross = func(at string) {
					if at == "before purge" {
						time.Sleep(c.purge)
					}
				}
				mail := w.store.Stream(events.StreamMail)
				send := func(kind string, handles int) (last uint64) {
					for i := range handles {
						at, err := mail.Append(t.Context(), events.Write{Subject: w.subjects.Mail(fmt.Sprintf("%s-%05d", kind, i), events.Inbox), Data: []byte("{}")})
						if err != nil {
							t.Fatal(err)
						}
						last = at
					}
					return last
				}
				send("a", duty.MaxStrange) // these are registered as mailboxes
				send("z", 1)
				n.tick()
				first := send("nobody", c.handles)
				for range c.sweeps {
					n.ticks(1, usual.Tick)
					if c.again {
						send("nobody", c.handles)
					}
				}
				left := 0
				for seq := first - uint64(c.handles) + 1; seq <= first; seq++ {
					if _, err := mail.Get(t.Context(), seq); err == nil {
						left++
					}
				}
				if left > c.left {
					t.Errorf("%d of %d mails are left after %d sweeps, want at most %d", left, c.handles, c.sweeps, c.left)
				}
			})
		})
	}
}
