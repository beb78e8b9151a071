package broker_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// slowReads is a store whose reads of a subject take a while.
type slowReads struct {
	broker.Store
	each time.Duration
}

func (s slowReads) Stream(st events.Stream) broker.Stream {
	return slowStream{s.Store.Stream(st), s.each}
}

type slowStream struct {
	broker.Stream
	each time.Duration
}

func (s slowStream) Last(ctx context.Context, filter string) (events.Message, error) {
	pass(s.each)
	return s.Stream.Last(ctx, filter)
}

func (s slowStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	pass(s.each)
	return s.Stream.Next(ctx, filter, from)
}

// TestManyRenewalsAnswerLost proves that the members of a large batch whose answer was
// lost are settled together: one after the other, on a log that takes a tenth of
// a second for an answer, they would not be settled in time.
func TestManyRenewalsAnswerLost(t *testing.T) {
	bubble(t, func(t *testing.T, a, _ node) {
		const members = 300
		var ws []events.Write
		for i := range members {
			l := events.SeatLease(fmt.Sprintf("s%03d", i))
			if _, err := a.log.Append(t.Context(), events.StreamFleet, write(grammar.Tenure(l), "a", grammar.FamilyCheck(l, 0))); err != nil {
				t.Fatal(err)
			}
			ws = append(ws, write(grammar.Renewal(l), "renewed", grammar.FamilyCheck(l, uint64(1+i))))
		}
		a.Faults.DropAnswer(events.StreamFleet, anything, 1)
		log := broker.NewLog(slowReads{a.Memory, 100 * time.Millisecond})
		for i, r := range log.AppendEach(t.Context(), events.StreamFleet, ws) {
			if r.Err != nil || r.Seq != uint64(1+members+i) {
				t.Fatalf("member %d: %+v", i, r)
			}
		}
	})
}
