package node_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// foreignMessages is what a broker's acknowledgement does to a fleet when a sender
// directs it everywhere: under every subject that the streams have, and under some of no
// kind, until there are n. Of a stream that keeps one message per subject no subject gets
// two. They go in front of the work that soon will be recorded, too.
func foreignMessages(tb testing.TB, store broker.Store, n int, seats int, soon string) {
	tb.Helper()
	s, p := store.Subjects(), store.Subjects().Prefix()
	var once, often []events.Message
	put := func(to *[]events.Message, st events.Stream, subjects ...string) {
		for _, subject := range subjects {
			*to = append(*to, events.Message{Stream: st, Subject: subject})
		}
	}
	for i := range seats {
		handle := fleettest.SeatName(i)
		lease := events.SeatLease(handle)
		for _, box := range events.Mailboxes {
			put(&once, events.StreamCursor, s.Cursor(handle, box))
		}
		put(&once, events.StreamWork, s.Work(handle, soon))
		put(&once, events.StreamMail, s.Mail(handle, events.Inbox))
		put(&often, events.StreamFleet, s.Tenure(lease), s.Renewal(lease), p+".fleet.lease.seat."+handle+".other",
			s.Host(handle), s.MailboxRecord(handle), s.Handoff(handle), s.Retirement(handle))
	}
	put(&once, events.StreamDead, s.Dead("s000", "x"), p+".dead._log.x")
	put(&once, events.StreamMemories, p+".memories.s000.diary", p+".memories._log.x")
	for _, id := range []string{"a", "b", "c"} {
		put(&often, events.StreamFleet, s.Tenure(events.NodeLease(id)), s.Renewal(events.NodeLease(id)))
	}
	put(&often, events.StreamFleet, s.Company(), s.FleetLog(), p+".fleet.nothing")
	for i := range n {
		m := often[i%len(often)]
		if i < len(once) {
			m = once[i]
		}
		w := events.Write{Subject: m.Subject, Data: fmt.Appendf(nil, `{"stream":"CREWLET_MAIL","seq":%d}`, i)}
		if _, err := store.Stream(m.Stream).Append(tb.Context(), w); err != nil {
			tb.Fatalf("%s: %v", m.Subject, err)
		}
	}
}

// answers sends mail of that id to each seat and waits until all of it is done.
func (h *hosted) answers(tb testing.TB, seats int, id string) {
	tb.Helper()
	for i := range seats {
		if err := post(tb.Context(), h.Shell(), fleettest.SeatName(i), id); err != nil {
			tb.Fatal(err)
		}
	}
	fleettest.Eventually(tb, time.Minute, "the mail is answered", func() bool {
		for i := range seats {
			if _, done, err := h.Shell().Completed(tb.Context(), fleettest.SeatName(i), id); err != nil || !done {
				return false
			}
		}
		return true
	})
}

// TestForeignMessages: the streams of a fleet of three are given 100 messages that are no
// events. It goes on: seats are kept, and mail is answered. Each node is restarted, with
// which its seats move, reads it all, and answers queries; the company is changed; and
// the audit names all 100 and finds the history legal.
func TestForeignMessages(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seats, messages = 6, 100
		f := newFleet(t)
		var nodes []*hosted
		for _, id := range []string{"a", "b", "c"} {
			nodes = append(nodes, boot(t, f, id, fleettest.Echoes(seats, ""), nil))
		}
		awaitEven(t, time.Minute, nodes, seats)
		before := claims(nodes[0].history(t, events.StreamFleet), events.KindSeat)

		foreignMessages(t, f.Conn, messages, seats, "first")
		nodes[0].answers(t, seats, "first")
		if now := claims(nodes[0].history(t, events.StreamFleet), events.KindSeat); now != before {
			t.Errorf("%d seats were given up", now-before)
		}
		fleettest.Eventually(t, time.Minute, "a node counts them", func() bool { return nodes[0].gauge(t, "tenure_foreign_messages_total") > 0 })
		for i, h := range nodes {
			h.stop()
			var doc []byte
			if i == len(nodes)-1 {
				doc = fleettest.Echoes(seats+1, "")
			}
			nodes[i] = boot(t, f, h.Config.Node.ID, doc, nil) // reads the log from its beginning
		}
		fleettest.Eventually(t, time.Minute, "every seat is served, the new one too", func() bool { return admitting(nodes) == seats+1 })
		for _, h := range nodes {
			fleettest.Eventually(t, time.Minute, h.Config.Node.ID+" answers queries", func() bool {
				for _, st := range node.Followed {
					if h.Views.Copy(st).State != projections.CopyCurrent {
						return false
					}
				}
				return len(h.NotReady()) == 0
			})
			if h.logs.Count(`msg=foreign_message`) == 0 {
				t.Errorf("%s says nothing of what it passed over", h.Config.Node.ID)
			}
			if n := h.gauge(t, "tenure_foreign_messages_total"); n != 0 {
				t.Errorf("%s raises the alarm again for %v messages that came before it started", h.Config.Node.ID, n)
			}
		}
		nodes[0].answers(t, seats+1, "second")

		report := fleettest.Audit(t, nodes[0].client(t))
		named := 0
		for _, f := range report.Notes {
			if f.Rule == audit.NoteForeign {
				named++
			}
		}
		if named != messages || report.ForeignCount != messages {
			t.Errorf("the audit names %d foreign messages and counts %d, want %d", named, report.ForeignCount, messages)
		}
	})
}
