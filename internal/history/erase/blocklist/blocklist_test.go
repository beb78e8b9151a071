package blocklist_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/erase/blocklist"
	"github.com/seat-tenure/tenure/projections"
)

type brokenViews struct{}

func (brokenViews) View(func(projections.View) error) error { return projections.ErrNotServed }

func (brokenViews) AwaitPosition(context.Context, events.Stream, uint64) error { return nil }

func TestTheEventLogAnswersForABrokenView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, ctx := seattest.New(t, 15*time.Second), t.Context()
		l := &blocklist.List{Shell: f.Op, Views: brokenViews{}, Key: &fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: f.Conn, Name: "erasure-key"}}}
		leveltest.Raise(t, f.Conn)
		digest, err := l.Digest(ctx, "Spam@Müller.example")
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []bool{true, true, false} {
			if err := l.Set(ctx, digest, want, "ada"); err != nil {
				t.Fatal(err)
			}
			for _, sender := range []string{"email:spam@müller.example", "email:spam@xn--mller-kva.example"} {
				if got, err := l.Has(ctx, sender); got != want || err != nil {
					t.Errorf("%s is blocked: %t (%v), want %t", sender, got, err, want)
				}
			}
		}
	})
}
