package turn_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/level/leveltest"
	"github.com/seat-tenure/tenure/internal/work/steps"
	"github.com/seat-tenure/tenure/seat/seattest"
	"github.com/seat-tenure/tenure/turn"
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
		recorded        string // the run that has stored an answer
		ranBefore       bool
		stream          recordStream
		taken, listings int
	}{
		"new mail":                                {},
		"new mail whose first steps are stored":   {recorded: thisRun},
		"parked mail that is sent again":          {recorded: "1", taken: 1, listings: 1},
		"the same, and no replica answers":        {recorded: "1", stream: recordStream{err: events.ErrUnavailable}, taken: 1, listings: 1},
		"a refunded attempt that a replica lacks": {recorded: "1", ranBefore: true, stream: recordStream{lags: true}, taken: 1, listings: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			const owner = events.Incarnation("a:0000abcd")
			f := seattest.New(t, 15*time.Second)
			leveltest.Raise(t, f.Conn)
			writer := steps.NewWriter(commands.New(broker.NewLog(f.Conn), f.Subjects, owner), slog.New(slog.DiscardHandler))
			req := turn.Request{Seat: "s", Attempt: 1, WorkKey: turn.WorkKey([]string{"m"}), Events: []turn.TriggerEvent{{ID: "m"}}}
			if c.recorded != "" {
				a := events.TurnAttempt{Run: c.recorded, Attempt: 1, Epoch: 1, Owner: owner, Began: time.Now(), WorkKey: req.WorkKey, EventIDs: []string{"m"}}
				writer.Begin(req.Seat, a, nil).Add(events.TurnStep{Kind: events.StepAnswer, Text: "Done."})
			}
			stopped, stop := context.WithCancel(t.Context())
			stop()
			if err := writer.Run(stopped); err != nil { // stores what is left
				t.Fatal(err)
			}
			c.stream.Stream = f.Conn.Stream(events.StreamTurns)
			reader := steps.Reader{Stream: &c.stream, Subjects: f.Subjects, Keep: func() time.Duration { return time.Hour }}
			if taken := turn.Resumed(t.Context(), req, thisRun, reader, c.ranBefore); len(taken) != c.taken || c.stream.listings != c.listings {
				t.Errorf("%s: took %d steps after %d listings, want %d after %d", name, len(taken), c.stream.listings, c.taken, c.listings)
			}
		})
	}
}
