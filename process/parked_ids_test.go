package process_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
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
		d.api("POST /seats/support/mail?wait=5s&"+ann.query(), `{"text":"`+annsMark+`"}`, "200 .*"+annsMark, "Idempotency-Key", sharedID)
	})
}

// lateDead keeps the records of DEAD from a node's view until release is closed. Its leader answers as usual.
type lateDead struct {
	broker.Store
	release <-chan struct{}
}

func (s lateDead) Stream(st events.Stream) broker.Stream {
	if st != events.StreamDead {
		return s.Store.Stream(st)
	}

	return lateStream{s.Store.Stream(st), s.release}
}

type lateStream struct {
	broker.Stream
	release <-chan struct{}
}

func (s lateStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	return s.Stream.Follow(ctx, from, filters, func(batch []events.Message, caughtUp bool) error {
		if len(batch) > 0 {
			select {
			case <-s.release:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}

		return fn(batch, caughtUp)
	})
}

// lagInDead moves the seats to a node whose view reads nothing from DEAD until catchUp is called.
func (d *shopDesk) lagInDead() (catchUp func()) {
	release := make(chan struct{})
	d.wrap = func(s broker.Store) broker.Store { return lateDead{s, release} }
	d.replaceNode()

	return func() {
		close(release)
		d.Advance(time.Minute)
	}
}

func parkAnns(d *shopDesk) {
	d.publishType(ann, "news", annsMark)
	d.Advance(time.Second)
}

// staleViews park Ann's mail, and leave the seat with a node whose view lacks it.
var staleViews = map[string]func(d *shopDesk) (catchUp func()){
	"behind": func(d *shopDesk) func() {
		catchUp := d.lagInDead()
		parkAnns(d)

		return catchUp
	},
	"not built yet": func(d *shopDesk) func() {
		parkAnns(d)
		return d.lagInDead()
	},
}

func TestParkedMailKeepsItsIDWhileTheViewLacksIt(t *testing.T) {
	t.Parallel()
	for name, reach := range staleViews {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				catchUp := reach(d)
				d.publish(ben, "for-ben")
				d.Advance(time.Minute)
				catchUp()

				if n, ran := d.parkedForID(), d.ran(); n != 1 || len(ran) > 0 {
					t.Errorf("%d mails are parked for their id and %d turns ran, want Ben's mail parked", n, len(ran))
				}
			})
		})
	}
}

func TestOtherMailDoesNotWaitForAViewThatLacksParkedMail(t *testing.T) {
	t.Parallel()
	for name, reach := range staleViews {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				reach(d)
				d.api("POST /seats/support/mail?"+ben.query(), `{"text":"for-ben"}`, "202", "Idempotency-Key", "another")
				d.Advance(time.Second)

				if ran := d.ran(); len(ran) != 1 {
					t.Errorf("%d turns ran, want that of Ben's mail", len(ran))
				}
			})
		})
	}
}

func TestTheIDOfDroppedMailIsFreeOnceTheViewKnows(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		parkAnns(d)
		parked, err := d.Conn.Stream(events.StreamDead).Last(t.Context(), d.Subjects.Dead("support", "*"))
		if err != nil {
			t.Fatal(err)
		}

		d.accepted(fmt.Sprintf(`dropParked(handle: "support", positions: ["%d"], reason: "a test")`, parked.Seq))
		catchUp := d.lagInDead()
		d.publish(ben, "for-ben")
		d.Advance(time.Minute)
		catchUp()

		if ran := d.ran(); len(ran) != 1 || !strings.Contains(string(ran[0].Events[0].Data), "for-ben") {
			t.Errorf("%d turns ran, want that of Ben's mail", len(ran))
		}
	})
}
