package turn_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/sagas"
)

// sickLog is a fleet whose leader of MAIL skips some records. Its holders count their mail, and share one agent.
type sickLog struct {
	t           *testing.T
	f           *seattest.Fleet
	agent       *agent
	concurrency int

	hidden, erased sync.Map // by position

	mu    sync.Mutex
	alarm string // the status of the newest report; guarded by mu
}

// withSickLog runs a test with one turn at a time, and with lanes.
func withSickLog(t *testing.T, test func(*testing.T, *sickLog)) {
	for _, concurrency := range []int{1, 2} {
		t.Run(fmt.Sprint("concurrency=", concurrency), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test(t, &sickLog{t: t, f: fleetOf(t), agent: &agent{}, concurrency: concurrency})
			})
		})
	}
}

func (*sickLog) HasChain(string) bool        { return false }
func (*sickLog) Erasing(_, _ string) bool    { return false }
func (*sickLog) ErasingChain(string) bool    { return false }
func (*sickLog) HasMail(string, string) bool { return false }
func (*sickLog) Holding(string) string       { return "" }

func (*sickLog) Holds(string) map[string]string { return nil }

func (s *sickLog) HasPosition(seq uint64) bool {
	_, erased := s.erased.Load(seq)

	return erased
}

func (s *sickLog) report(u health.Use) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.alarm = u.Status
}

// skipping reads mail from that leader. Its wake-ups have no data, as those of large mail.
type skipping struct {
	turn.Mail
	hidden *sync.Map
}

func (m skipping) Next(ctx context.Context, handle string, box events.Mailbox, from uint64) (events.Message, error) {
	msg, err := m.Mail.Next(ctx, handle, box, from)
	if err != nil {
		return msg, err
	}
	if _, hidden := m.hidden.Load(msg.Seq); hidden {
		return m.Next(ctx, handle, box, msg.Seq+1)
	}

	return msg, nil
}

func (m skipping) Subscribe(ctx context.Context, handle string, box events.Mailbox, wake func(events.Wake)) (func(), error) {
	return m.Mail.Subscribe(ctx, handle, box, func(w events.Wake) {
		w.Message = nil
		wake(w)
	})
}

// holder starts a process that takes the seat with these holds.
func (s *sickLog) holder(holds ...string) *desk {
	d := &desk{f: s.f, conn: s.f.Conn.Peer()}
	d.station = stationOf(s.t, d.conn, s.f.Boot("n"), "dev", s.agent, func(w *turn.Worker) {
		w.Erasures, w.Runs = s, s
		w.Concurrency = func(string) int { return s.concurrency }
		w.Hooks.Health = s.report
	})
	d.reads(skipping{broker.NewMailboxes(d.conn), &s.hidden})
	d.hold()
	d.attach(holds...)
	s.t.Cleanup(d.kill)

	d.admit(nil)
	synctest.Wait()

	return d
}

// send stores mail of one conversation, and returns its positions.
func (s *sickLog) send(ids ...string) (seqs []uint64) {
	for _, id := range ids {
		mail := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Conversation: "c", Data: []byte(`{}`)}
		if _, err := s.f.Op.Send(s.t.Context(), mail); err != nil {
			s.t.Fatal(err)
		}

		info, err := s.f.Conn.Stream(events.StreamMail).Info(s.t.Context())
		if err != nil {
			s.t.Fatal(err)
		}
		seqs = append(seqs, info.Last)
	}

	return seqs
}

// counted leaves the mails a, b and c waiting, counted by a holder that has died since.
func (s *sickLog) counted() []uint64 {
	d := s.holder(sagas.HoldPause)
	seqs := s.send("a", "b", "c")
	s.f.Advance(3 * time.Second)
	d.kill()

	return seqs
}

// expect checks which mail has run, and which positions the alarm names.
func (s *sickLog) expect(ran string, gone ...uint64) {
	s.t.Helper()
	s.agent.mu.Lock()
	defer s.agent.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()

	var got string
	for _, run := range s.agent.runs {
		for _, e := range run.Events {
			got += e.ID
		}
	}
	if got != ran || "["+s.alarm+"]" != fmt.Sprint(gone) {
		s.t.Fatalf("%q has run and the alarm names [%s]; want %q and %v", got, s.alarm, ran, gone)
	}
}

func resume(d *desk) {
	d.inboxes.Lift("dev", func(h sagas.Holds) sagas.Holds { return h.Lift(sagas.HoldPause) })
}

func TestSkippedMailStopsTheInboxUntilItIsBack(t *testing.T) {
	for lost, before := range []string{"", "a", "ab"} {
		t.Run("after="+before, func(t *testing.T) {
			withSickLog(t, func(t *testing.T, s *sickLog) {
				seq := s.counted()[lost]
				s.hidden.Store(seq, true)
				d := s.holder()
				s.f.Advance(2 * time.Hour)
				s.expect(before, seq)

				c := cursor(t, s.f)
				if c.Watermark() >= seq || c.Gone != seq || waiting(t, s.f) != uint64(3-lost) || d.log.Count("mail_gone") != 1 {
					t.Errorf("the cursor is %+v, and %d mails are kept; log:\n%s", c, waiting(t, s.f), d.log)
				}

				s.hidden.Clear()
				s.f.Advance(15 * time.Second)
				s.expect("abc")
				if c := cursor(t, s.f); c.Gone != 0 || c.Unread != nil {
					t.Errorf("in the end the cursor is %+v", c)
				}
			})
		})
	}
}

// A node stores the end of an alarm seconds later, and may stop before that.
func TestASuccessorEndsOnlyAnAlarmThatIsOver(t *testing.T) {
	withSickLog(t, func(t *testing.T, s *sickLog) {
		seq := s.counted()[0]
		s.hidden.Store(seq, true)
		d := s.holder()
		s.f.Advance(time.Minute)
		d.kill()
		d = s.holder()
		s.expect("", seq)

		s.hidden.Clear()
		s.f.Advance(time.Minute)
		d.kill()
		s.report(health.Use{Status: fmt.Sprint(seq)})
		s.holder()
		s.expect("abc")
	})
}

func TestMailFromBeforeTheTenureIsCounted(t *testing.T) {
	withSickLog(t, func(t *testing.T, s *sickLog) {
		seqs := s.send("a", "b", "c")
		s.holder(sagas.HoldPause)
		s.f.Advance(3 * time.Second)
		if got := cursor(t, s.f).Unread; !slices.Equal(got, seqs) {
			t.Errorf("the cursor counts %v, want %v", got, seqs)
		}
	})
}

func TestAHolderThatLeavesStoresItsCount(t *testing.T) {
	withSickLog(t, func(t *testing.T, s *sickLog) {
		d := s.holder(sagas.HoldPause)
		seqs := s.send("a", "b")
		synctest.Wait()
		d.detach(true)
		if got := cursor(t, s.f).Unread; !slices.Equal(got, seqs) {
			t.Errorf("the cursor counts %v, want %v", got, seqs)
		}
	})
}

func TestAPausedSuccessorEndsTheAlarm(t *testing.T) {
	withSickLog(t, func(_ *testing.T, s *sickLog) {
		seq := s.counted()[0]
		s.hidden.Store(seq, true)
		d := s.holder()
		s.f.Advance(10 * time.Second)
		d.kill()

		s.holder(sagas.HoldPause)
		s.f.Advance(3 * time.Second)
		s.expect("", seq)

		s.hidden.Clear()
		s.f.Advance(15 * time.Second)
		s.expect("")
	})
}

func TestDroppingLostMailLetsTheSeatGoOn(t *testing.T) {
	withSickLog(t, func(t *testing.T, s *sickLog) {
		seqs := s.counted()
		s.hidden.Store(seqs[1], true)
		s.hidden.Store(seqs[2], true)
		d := s.holder()
		s.f.Advance(10 * time.Second)
		s.expect("a", seqs[1:]...)

		if _, err := d.inboxes.Drop(t.Context(), "dev", d.tenure.Epoch, []uint64{seqs[2] + 100}, "lost"); !errcode.Is(err, errcode.UnknownMail) {
			t.Errorf("a position without mail was dropped: %v", err)
		}

		// Giving up the later one must not give up the earlier one.
		parked, err := d.inboxes.Drop(t.Context(), "dev", d.tenure.Epoch, seqs[2:], "lost")
		if err != nil || len(parked) != 1 || parked[0].MailSeq != seqs[2] {
			t.Fatalf("the drop returned %+v, %v", parked, err)
		}
		if !parked[0].Clipped {
			t.Error("the audit would take the record for that of foreign mail")
		}
		s.f.Advance(time.Minute)
		s.expect("a", seqs[1])

		if _, err := d.inboxes.Drop(t.Context(), "dev", d.tenure.Epoch, seqs[1:2], "lost"); err != nil {
			t.Fatal(err)
		}
		s.send("d")
		s.f.Advance(15 * time.Second)
		s.expect("ad")
	})
}

func TestADropDoesNotPassOverSkippedMail(t *testing.T) {
	withSickLog(t, func(t *testing.T, s *sickLog) {
		seqs := s.counted()
		s.hidden.Store(seqs[1], true)
		d := s.holder(sagas.HoldPause)
		if _, err := d.inboxes.Drop(t.Context(), "dev", d.tenure.Epoch, seqs[2:], "spam"); err != nil {
			t.Fatal(err)
		}

		resume(d)
		s.f.Advance(2 * time.Hour) // longer than a mailbox without a count waits
		s.expect("a", seqs[1])

		s.hidden.Clear()
		s.f.Advance(15 * time.Second)
		s.expect("ab")
	})
}

func TestErasedMailRaisesNoAlarm(t *testing.T) {
	withSickLog(t, func(t *testing.T, s *sickLog) {
		seqs := s.counted()
		s.hidden.Store(seqs[0], true)
		s.erased.Store(seqs[0], true)
		s.hidden.Store(seqs[1], true)
		d := s.holder()

		s.f.Advance(3 * time.Second) // this node hears late of the second erasure
		s.erased.Store(seqs[1], true)
		s.f.Advance(time.Minute)
		s.expect("c")
		if d.log.Count("mail_gone") > 0 {
			t.Errorf("log:\n%s", d.log)
		}
	})
}

// For a former holder, all mail that its successor has purged is missing.
func TestAFormerHolderRaisesNoAlarm(t *testing.T) {
	withSickLog(t, func(t *testing.T, s *sickLog) {
		s.hidden.Store(s.counted()[0], true)
		former := s.holder()
		s.f.Advance(time.Second / 2)

		s.hidden.Clear()
		former.conn.Faults.CutOff(true)
		s.holder()
		s.f.Advance(time.Minute)

		former.conn.Faults.CutOff(false)
		s.f.Advance(time.Minute)
		s.expect("abc")
		if former.log.Count("mail_gone") > 0 {
			t.Errorf("log:\n%s", former.log)
		}
	})
}
