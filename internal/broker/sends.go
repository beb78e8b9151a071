package broker

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// repeatAfter is how long a write waits for its answer before it is sent again, unless a new leader
// announces itself: a write that reached a stream without a leader is never answered.
const repeatAfter = DefaultTimeout

// errSilent says that no send has been answered yet; any of them still may be.
var errSilent = fmt.Errorf("%w: the broker has not answered yet", events.ErrUnknown)

// sends is one write that is sent once or several times. The first answer to any of the
// sends counts: otherwise a broker that always takes longer than repeatAfter would never
// have answered.
type sends struct {
	ctx     context.Context // of all sends
	cancel  context.CancelFunc
	ws      []events.Write // what is sent next
	send    func(context.Context, []events.Write) (uint64, error)
	hurry   func(*time.Timer) (done func()) // see elections.hurry
	answers chan answer
	open    int // sends without an answer
}

type answer struct {
	seq uint64
	err error
}

// newSends begins a write, which ends after settleFor or with close.
func (l *Log) newSends(ctx context.Context, st events.Stream, ws []events.Write, send func(context.Context, []events.Write) (uint64, error)) *sends {
	s := &sends{ws: ws, send: send, answers: make(chan answer)}
	stream := l.store.Subjects().StreamName(st)
	leaders := l.store.elections()
	if st != events.StreamTurns && proofOf(st, ws).kind == proofNone {
		leaders = nil // the new leader may have the first copy
	}
	s.hurry = func(t *time.Timer) func() { return leaders.hurry(stream, t) }
	s.ctx, s.cancel = context.WithTimeout(ctx, settleFor)
	return s
}

// again sends the write, and returns the first answer to this or to an earlier send;
// errSilent when there is none for repeatAfter.
func (s *sends) again() answer {
	s.open++
	ws := s.ws
	go func() { s.answers <- s.answer(ws) }()
	if a, came := s.within(repeatAfter); came {
		return a
	}
	return answer{err: errSilent}
}

// answer sends ws once, and waits for the answer.
func (s *sends) answer(ws []events.Write) answer {
	seq, err := s.send(s.ctx, ws)
	return answer{seq, err}
}

// next waits so long for the answer to an earlier send before it sends again. It is false
// when the context has ended.
func (s *sends) next(pause time.Duration) (a answer, ok bool) {
	if a, came := s.within(pause); came {
		return a, true
	}
	if s.ctx.Err() != nil {
		return a, false
	}
	return s.again(), true
}

// within waits so long for the answer to an earlier send, or until the stream has a new leader. Once
// the context has ended, each send answers at once what it knows.
func (s *sends) within(d time.Duration) (a answer, came bool) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	defer s.hurry(timer)()
	select {
	case a = <-s.answers:
	case <-timer.C:
		return a, false
	case <-s.ctx.Done():
		if s.open == 0 {
			return a, false
		}
		a = <-s.answers
	}
	s.open--
	return a, true
}

// close gives up what is not answered.
func (s *sends) close() {
	s.cancel()
	for ; s.open > 0; s.open-- {
		<-s.answers
	}
}
