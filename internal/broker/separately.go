package broker

import (
	"context"
	"slices"
	"strconv"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
)

// maxSeparate is the largest batch that is cheaper as single writes. A server without replicas stages each atomic batch in
// a file store that it makes and deletes for it, which costs about as much as so many flushes.
const maxSeparate = 14

// separable reports whether the members of a batch may be stored one by one.
func separable(ws []events.Write) bool {
	return !slices.ContainsFunc(ws, func(w events.Write) bool { return !w.Separable || w.Check != nil })
}

// appendSeparately sends all members before it reads an answer. One connection keeps them in order.
func (s *jsStream) appendSeparately(ctx context.Context, ws []events.Write) (last uint64, err error) {
	ctx, cancel := s.js.conn.bound(ctx, settleFor)
	defer cancel()
	if err := s.writable(ctx); err != nil {
		return 0, err
	}
	answers, inbox, err := s.js.conn.expect()
	if err != nil {
		return 0, err
	}
	defer answers.stop()
	for i, w := range ws {
		m := s.message(w)
		m.Reply = inbox + "." + strconv.Itoa(i)
		if err := s.js.conn.nc.PublishMsg(m); err != nil {
			return 0, SendError(err)
		}
	}
	for range ws {
		answer, err := answers.next(ctx)
		if err == nil && answer.Header.Get("Status") == "503" {
			err = nats.ErrNoResponders
		}
		if err != nil {
			return 0, SendError(err)
		}
		seq, err := s.acknowledged(answer, nil)
		if err != nil {
			return 0, err
		}
		last = max(last, seq)
	}
	return last, nil
}
