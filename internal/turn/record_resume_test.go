package turn_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/turn"
)

// recordStream counts the reads that are costly for the broker. Its replicas may lag behind its leader, or fail.
type recordStream struct {
	steps.Stream
	lags     bool
	err      error
	listings int
}

func (s *recordStream) LastPerSubject(ctx context.Context, filter string) ([]events.Message, error) {
	if s.lags || s.err != nil {
		return nil, s.err
	}
	return s.Stream.LastPerSubject(ctx, filter)
}

func (s *recordStream) Subjects(ctx context.Context, filter string) (map[string]uint64, error) {
	s.listings++
	return s.Stream.Subjects(ctx, filter)
}

func TestOnlyMailWithAPastHasItsRecordsListed(t *testing.T) {
	const thisRun = "2"
	for name, c := range map[string]struct {
		recorded        []string // the runs that have stored an answer
		ranBefore       bool
		stream          recordStream
		taken, listings int
	}{
		"new mail":                                {},
		"new mail whose first steps are stored":   {recorded: []string{thisRun}},
		"parked mail that is sent again":          {recorded: []string{"1"}, taken: 1, listings: 1},
		"the same, behind its first steps":        {recorded: []string{"1", thisRun}, taken: 1, listings: 1},
		"the same, and no replica answers":        {recorded: []string{"1"}, stream: recordStream{err: events.ErrUnavailable}, taken: 1, listings: 1},
		"a refunded attempt that a replica lacks": {recorded: []string{"1"}, ranBefore: true, stream: recordStream{lags: true}, taken: 1, listings: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			const owner = events.Incarnation("a:0000abcd")
			f := seattest.New(t, 15*time.Second)
			leveltest.Raise(t, f.Conn)
			writer := steps.NewWriter(commands.New(broker.NewLog(f.Conn), f.Subjects, owner), slog.New(slog.DiscardHandler))
			req := runner.Request{Seat: "s", Attempt: 1, WorkKey: turn.WorkKey([]string{"m"}), Events: []runner.TriggerEvent{{ID: "m"}}}
			for _, run := range c.recorded {
				a := events.TurnAttempt{Run: run, Attempt: 1, Epoch: 1, Owner: owner, Began: time.Now(), WorkKey: req.WorkKey, EventIDs: []string{"m"}}
				writer.Begin(req.Seat, a, nil).Add(events.TurnStep{Kind: events.StepAnswer, Text: "Done."})
			}
			stopped, stop := context.WithCancel(t.Context())
			stop()
			if err := writer.Run(stopped); err != nil { // stores what is left
				t.Fatal(err)
			}
			c.stream.Stream = f.Conn.Stream(events.StreamTurns)
			reader := steps.Reader{Stream: &c.stream, Subjects: f.Subjects, Keep: func() time.Duration { return time.Hour }}
			if taken := turn.Resumed(t.Context(), model.Model{}, req, thisRun, reader, c.ranBefore); len(taken) != c.taken || c.stream.listings != c.listings {
				t.Errorf("%s: took %d steps after %d listings, want %d after %d", name, len(taken), c.stream.listings, c.taken, c.listings)
			}
		})
	}
}

func TestARefundedAttemptCountsAsAPast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		ranBefore := make(chan bool, 3)
		a.set(func(_ context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
			if ranBefore <- req.RanBefore; len(ranBefore) == 1 {
				return runner.Reply{}, &runner.WaitError{Until: time.Now().Add(time.Minute)}
			}
			return runner.Reply{JSON: []byte("{}")}, nil
		})
		send(t, f, "first", "second")
		sit(t, f, a)
		f.Advance(2 * time.Minute)
		if len(ranBefore) != 3 || <-ranBefore || !<-ranBefore || <-ranBefore {
			t.Errorf("of the turns on %q, only the second is to have a past", a.ids())
		}
	})
}
