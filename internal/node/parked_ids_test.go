package node_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/projections"
)

func TestParkedMailKeepsItsID(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		annSends("overspend")(d)
		d.Advance(time.Minute)

		d.api("POST /seats/support/mail?"+ben.query(), `{"text":"for-ben"}`, "409 .*id_in_use", "Idempotency-Key", sharedID)
		d.publish(ben, "for-ben")
		d.Advance(time.Minute)
		if n := d.parkedForID(); n != 1 {
			t.Errorf("%d mails are parked for their id, want Ben's", n)
		}

		// Whoever asks for the id hears of her mail, not of his.
		d.api("GET /seats/support/completions/"+sharedID+"?follow=true", "", `200 .*parked: over_budget`)
		d.api("POST /seats/support/mail?"+ann.query(), `{"text":"`+annsMark+`"}`, "409 .*other data", "Idempotency-Key", sharedID)
		d.api("POST /seats/support/mail?"+ann.query(), `{"text":"overspend `+annsMark+`"}`, "202", "Idempotency-Key", sharedID)
	})
}

// deadWatch counts a node's questions to DEAD's leader. While held is full, the node's view reads nothing from DEAD.
type deadWatch struct {
	asked   atomic.Int32
	held    chan struct{} // one slot
	deposed atomic.Bool   // the leader knows of no record of the seat
}

type lateDead struct {
	broker.Store
	*deadWatch
}

func (s lateDead) Stream(st events.Stream) broker.Stream {
	if st != events.StreamDead {
		return s.Store.Stream(st)
	}

	return lateStream{s.Store.Stream(st), s.deadWatch}
}

type lateStream struct {
	broker.Stream
	*deadWatch
}

func (s lateStream) Last(ctx context.Context, filter string) (events.Message, error) {
	if strings.HasSuffix(filter, "support.*") {
		s.asked.Add(1)
		if s.deposed.Load() {
			return events.Message{}, events.ErrNotFound
		}
	}

	return s.Stream.Last(ctx, filter)
}

func (s lateStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	if strings.HasSuffix(filter, "support.*") {
		s.asked.Add(1)
	}

	return s.Stream.Next(ctx, filter, from)
}

func (s lateStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	return s.Stream.Follow(ctx, from, filters, func(batch []events.Message, caughtUp bool) error {
		select {
		case s.held <- struct{}{}:
			<-s.held
		case <-ctx.Done():
			return context.Cause(ctx)
		}

		return fn(batch, caughtUp)
	})
}

func (d *shopDesk) watchDead() *deadWatch {
	w := &deadWatch{held: make(chan struct{}, 1)}
	d.wrap = func(s broker.Store) broker.Store { return lateDead{s, w} }

	return w
}

func (w *deadWatch) hold() { w.held <- struct{}{} }

func (w *deadWatch) catchUp(d *shopDesk) {
	<-w.held
	d.Advance(time.Minute)
}

// sendOther runs one mail of Ben's, with an id of its own.
func (d *shopDesk) sendOther(id string) {
	d.t.Helper()
	before := len(d.ran())
	d.api("POST /seats/support/mail?"+ben.query(), `{"text":"hello"}`, "202", "Idempotency-Key", id)
	d.Advance(time.Second)

	if n := len(d.ran()) - before; n != 1 {
		d.t.Errorf("%d turns ran on the mail %s", n, id)
	}
}

func parkAnns(d *shopDesk) {
	d.publishType(ann, "news", annsMark)
	d.Advance(time.Second)
}

// parkAnnsElsewhere parks her mail as another holder of the seat does.
func parkAnnsElsewhere(d *shopDesk) {
	anns := events.Mail{Handle: "support", Mailbox: events.Inbox, ID: sharedID, Type: events.TaskAssigned, Time: time.Now(),
		Sender: "chat:ann", Conversation: ann.conversation, Data: []byte(`{}`)}
	other := commands.Tenure{Lease: events.SeatLease("support"), Epoch: 1, Owner: d.Boot("other")}
	if err := d.Op.ParkUnsent(d.t.Context(), other, anns, "a test"); err != nil {
		d.t.Fatal(err)
	}
}

// staleViews park Ann's mail, and leave the seat with a node whose view lacks it.
var staleViews = map[string]func(*shopDesk, *deadWatch){
	"behind": func(d *shopDesk, w *deadWatch) {
		d.replaceNode()
		d.sendOther("first") // the holder learns that nothing is parked
		w.hold()
		parkAnns(d)

		if c := d.node.Views.Copy(events.StreamDead); c.State == projections.CopyRebuilding || c.Position == 0 {
			d.t.Fatalf("the view is not served: %+v", c)
		}
	},
	"behind, after the seat was away": func(d *shopDesk, w *deadWatch) {
		d.replaceNode()
		d.sendOther("first")
		w.hold()

		d.accepted(pauseSupport)
		parkAnnsElsewhere(d)
		d.accepted(`releaseSeat(handle: "support", reason: "a test")`)
		d.Advance(time.Minute)
		d.Until(func() bool { return d.node.held() == 2 })
		d.accepted(resumeSupport)
	},
	"not built yet": func(d *shopDesk, w *deadWatch) {
		parkAnns(d)
		w.hold()
		d.replaceNode()
	},
}

// Ben's mail with her id waits for the view, and mail with another id does not.
func TestParkedMailKeepsItsIDWhileTheViewLacksIt(t *testing.T) {
	t.Parallel()
	for name, reach := range staleViews {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				w := d.watchDead()
				reach(d, w)
				d.sendOther("another")

				before := len(d.ran())
				d.publish(ben, "for-ben")
				d.Advance(time.Minute)
				w.catchUp(d)

				if n, ran := d.parkedForID(), len(d.ran())-before; n != 1 || ran > 0 {
					t.Errorf("%d mails are parked for their id and %d turns ran, want Ben's mail parked", n, ran)
				}
			})
		})
	}
}

func TestTheViewKeepsAnIDThatADeposedLeaderMissed(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		parkAnns(d)
		w := d.watchDead()
		w.deposed.Store(true)
		d.replaceNode()

		d.publish(ben, "for-ben")
		d.Advance(time.Minute)
		if n, ran := d.parkedForID(), d.ran(); n != 1 || len(ran) > 0 {
			t.Errorf("%d mails are parked for their id and %d turns ran, want Ben's mail parked", n, len(ran))
		}
	})
}

// A holder that finds the record of another may have asked for the seat's newest before that was stored.
func TestMailThatIsFoundParkedCountsAsParking(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		parkAnnsElsewhere(d)
		last, err := d.Conn.Stream(events.StreamDead).Last(t.Context(), d.Subjects.Dead("support", "*"))
		if err != nil {
			t.Fatal(err)
		}

		key := last.Subject[strings.LastIndex(last.Subject, ".")+1:]
		before := d.Op.Parks()
		if _, found, err := d.Op.Parked(t.Context(), "support", key); err != nil || !found || d.Op.Parks() == before {
			t.Errorf("found %v, error %v, and the count went from %d to %d", found, err, before, d.Op.Parks())
		}
	})
}

func TestNewMailIsNotLookedUpInDead(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		w := d.watchDead()
		d.replaceNode()
		parkAnns(d)
		d.sendOther("first")

		before := w.asked.Load()
		for i := range 5 {
			d.sendOther(fmt.Sprint("new", i))
		}
		if n := w.asked.Load() - before; before == 0 || n > 0 {
			t.Errorf("%d questions at first and %d about later mail, want some and none", before, n)
		}
	})
}

// decideAnns replays or drops the newest parked mail.
func (d *shopDesk) decideAnns(mutation string) {
	d.t.Helper()
	parked, err := d.Conn.Stream(events.StreamDead).Last(d.t.Context(), d.Subjects.Dead("support", "*"))
	if err != nil {
		d.t.Fatal(err)
	}

	d.accepted(fmt.Sprintf(`%s(handle: "support", positions: ["%d"], reason: "a test")`, mutation, parked.Seq))
}

func TestTheIDOfDroppedMailIsFreeOnceTheViewKnows(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		parkAnns(d)
		d.decideAnns("dropParked")
		w := d.watchDead()
		w.hold()
		d.replaceNode()

		d.publish(ben, "for-ben")
		d.Advance(time.Minute)
		if ran := d.ran(); len(ran) > 0 {
			t.Errorf("%d turns ran before the view knew that her mail is dropped", len(ran))
		}

		w.catchUp(d)
		if ran := d.ran(); len(ran) != 1 {
			t.Errorf("%d turns ran, want that of Ben's mail", len(ran))
		}
	})
}

func TestReplayedMailGetsNoReplyOfMailThatWaitedBeforeIt(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		annSends("overspend")(d)
		d.Advance(time.Minute)
		d.accepted(pauseSupport)
		d.publish(ben, "for-ben")
		d.decideAnns("replayParked")
		d.accepted(resumeSupport)
		d.Advance(time.Minute)

		if n := d.parkedForID(); n != 1 {
			t.Errorf("%d mails are parked for their id, want Ann's", n)
		}
		d.api("GET /seats/support/completions/"+sharedID+"?"+ann.query(), "", "409 .*id_in_use")
	})
}
