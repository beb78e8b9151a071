package steps_test

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// The subject of a launch has one token more than the others of TURNS, and NATS matches the filters.
func TestStepsOfAJobOnNATS(t *testing.T) {
	store := natstest.R1(t).Store(0)
	leveltest.Raise(t, store)

	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	stream := store.Stream(events.StreamTurns)
	shell := commands.New(broker.NewLog(store), store.Subjects(), owner)
	r := steps.Reader{Stream: stream, Subjects: store.Subjects(), Keep: func() time.Duration { return time.Hour }}
	_, err := (broker.Marker{Store: store, Source: owner}).MarkStream(ctx, events.StreamTurns)
	must(err)

	record := func(mail string, n int) events.LaunchRecorded {
		return events.LaunchRecorded{
			Handle: "dev", Key: events.RowKey(mail), Work: events.TurnToken(mail), Launch: "sb", Copied: events.LaunchCopied{Number: n},
			TurnAttempt: events.TurnAttempt{Run: mail, Attempt: 1, Epoch: 1, Owner: owner, WorkKey: mail},
			Steps:       []events.TurnStep{{Number: n, Kind: events.StepAnswer}},
		}
	}
	w := steps.NewWriter(shell, slog.Default())
	for n := 1; n <= 20; n++ {
		must(w.AppendLaunch(ctx, shell, events.LaunchCopied{}, record("erased", n)))
		must(w.AppendLaunch(ctx, shell, events.LaunchCopied{}, record("trimmed", n)))
	}

	expect := func(mail, seat string, n int) {
		t.Helper()
		page, err := r.JobSteps(ctx, "dev", events.RowKey(mail), steps.JobCursor{}, 100)
		must(err)
		copied, err := r.Copied(ctx, record(mail, 0))
		must(err)
		handle, err := r.SeatOfJob(ctx, events.RowKey(mail))
		must(err)
		if len(page.Steps) != n || copied.Number != n || handle != seat {
			t.Errorf("%s has %d steps, %+v and the seat %q", mail, len(page.Steps), copied, handle)
		}
	}
	expect("erased", "dev", 20)

	must(r.Erase(ctx, "dev", "erased"))
	expect("erased", "", 0)
	expect("trimmed", "dev", 20)

	must(steps.NewTrimmer(&steps.Trimmer{
		Stream: stream, Subjects: r.Subjects, Limits: func() (time.Duration, int64, bool) { return 0, 1 << 30, true },
		Extent: func(ctx context.Context) (steps.Extent, error) {
			i, err := stream.Info(ctx)
			return steps.Extent{First: i.First, Last: i.Last, Bytes: i.Bytes, Now: i.Now.Add(time.Minute)}, err
		},
	}).Trim(ctx))
	expect("trimmed", "", 0)

	_, err = stream.Last(ctx, r.Subjects.Marker(events.StreamTurns, "*"))
	must(err)
}
