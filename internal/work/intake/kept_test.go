package intake_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/work/intake"
	"github.com/seat-tenure/tenure/internal/work/live"
	"github.com/seat-tenure/tenure/internal/work/preview"
	"github.com/seat-tenure/tenure/projections"
)

// keptMail has no job but a taking, which keeps the mail of support with these ids.
type keptMail []string

func (keptMail) Get(context.Context, string, string) (events.JobRecorded, error) {
	return events.JobRecorded{}, events.ErrNotFound
}

func (k keptMail) Keeps(_ context.Context, handle, id string) (bool, error) {
	return handle == "support" && slices.Contains(k, id), nil
}

func TestFollowingKeptMail(t *testing.T) {
	for name, c := range map[string]struct {
		ref  intake.Ref
		want error
	}{
		"kept mail":                 {intake.Ref{ID: "kept", UntilPerson: true}, intake.ErrPersonDecides},
		"work that goes on with it": {intake.Ref{ID: "asked", UntilPerson: true}, intake.ErrPersonDecides},
		"mail that is only queued":  {intake.Ref{ID: "queued", UntilPerson: true}, context.DeadlineExceeded},
		"a caller who waits on":     {intake.Ref{ID: "kept"}, context.DeadlineExceeded},
		"mail that she answered":    {intake.Ref{ID: "answered", UntilPerson: true}, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			in, w := newIntake(t)
			in.Jobs = keptMail{"kept", "answered"} // the index may be behind
			for id, next := range map[string]string{"asked": "kept", "answered": "reply", "reply": ""} {
				w.done[id] = projections.Completion{Handle: "support", EventID: id, Next: next}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 4500*time.Millisecond)
			defer cancel()
			c.ref.Handle, c.ref.Follow = "support", true
			if got, err := in.Await(ctx, reader, c.ref); !errors.Is(err, c.want) || err == nil && got.EventID != "reply" {
				t.Errorf("%s: got %+v, %v; want %v", name, got, err, c.want)
			}
		})
	}
}

func TestWhoWatchesKeptMailIsToldOfThePerson(t *testing.T) {
	for _, ref := range []intake.Ref{{ID: "kept"}, {ID: "kept", Follow: true}, {ID: "queued"}} {
		synctest.Test(t, func(t *testing.T) {
			in, _ := newIntake(t)
			in.Jobs, in.Previews, ref.Handle = keptMail{"kept"}, live.New(live.Config{Holder: nobodyHolds}), "support"
			ctx, cancel := context.WithTimeout(t.Context(), 4500*time.Millisecond)
			defer cancel()
			told := false
			_, err := in.Watch(ctx, reader, ref, func(e preview.Event) error {
				told = told || e.Kind == preview.Waiting && e.Text == preview.ForPerson
				return nil
			})
			if !errors.Is(err, context.DeadlineExceeded) || told != (ref.ID == "kept") {
				t.Errorf("%+v: she is told: %t; %v", ref, told, err)
			}
		})
	}
}

func nobodyHolds(string) string { return "" }
