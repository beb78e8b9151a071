package graph

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/broker/spool"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// export collects the streams, then sends them.
func (a *api) export(ctx context.Context, w http.ResponseWriter, r *http.Request, want wanted) {
	spools := map[events.Stream]*spool.File{}
	defer func() {
		for _, s := range spools {
			s.Close()
		}
	}()
	most, err := a.spoolRoom(a.deps.SpoolDir)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	room := &spool.Limit{Bytes: most}
	tally := audit.NewTally(a.deps.Subjects)
	created := map[events.Stream]string{}
	// FLEET last: what the others rest on was then read after them.
	for _, st := range slices.Backward(want.streams) {
		s, err := spool.New(a.deps.SpoolDir, room)
		if err == nil {
			spools[st] = s
			created[st], err = a.collect(ctx, st, want.after, func(m events.Message) error {
				tally.Add(m)
				return s.Add(m)
			})
		}
		if errors.Is(err, spool.ErrFull) {
			err = model.Unavailablef("this node's disk has room for %d MiB of an export, and this export is larger; free space on the disk, ask another node, or export fewer streams (an audit or a replay needs all of FLEET)", most>>20)
		}
		if err != nil {
			a.fail(w, r, fmt.Errorf("export %s: %w", st, err))
			return
		}
	}
	mask := exportMask{deps: a.deps}
	if err := mask.catchUp(ctx); err != nil {
		a.fail(w, r, fmt.Errorf("read erasures: %w", err))
		return
	}
	header := tally.Header(created)
	for i := range header.Streams {
		header.Streams[i].After = want.after
	}
	out, err := newLines(w, header)
	for _, st := range want.streams {
		if err == nil {
			err = spools[st].Replay(mask.before(out.Add))
		}
	}
	if err == nil {
		_, err = out.Close()
	}
	if err != nil {
		a.breakOff(ctx, r, err)
	}
}

// oneStream is a stream of the log, for follow.Read. It takes no filters.
type oneStream struct {
	log  EventSource
	name events.Stream
}

func (s oneStream) Follow(ctx context.Context, from uint64, _ []string, fn func([]events.Message, bool) error) error {
	return s.log.Follow(ctx, s.name, from, fn)
}

// maxAgain bounds how often the end of a stream that replaces messages is read again.
const maxAgain = 100

// collect reads the stream as it is now. One that keeps the last message per
// subject is read until there is no more: a message that was replaced on the
// way is now after what was the end. While a replacement is under way the broker
// may say that nothing is pending and have it right behind, so the end is one only
// when a reader that is made anew finds nothing.
func (a *api) collect(ctx context.Context, st events.Stream, after uint64, keep func(events.Message) error) (createdAt string, err error) {
	bounds, err := whileUnavailable(ctx, func() (Bounds, error) { return a.deps.Events.Bounds(ctx, st) })
	if err != nil {
		return "", err
	}
	from, err := bounds.from(after)
	if err != nil || from > bounds.Last {
		return bounds.createdAt(), err
	}
	for range maxAgain {
		next, err := a.read(ctx, st, from, bounds.Last, keep)
		if err != nil || next == from || !streams.Of(st).Compacted {
			return bounds.createdAt(), err
		}
		from = next
	}
	return bounds.createdAt(), nil
}

// whileUnavailable asks for as long as the log does not answer, up to maxIdle: when the server that
// led a stream has died, another leads it within seconds, and reading waits for that too.
func whileUnavailable[T any](ctx context.Context, ask func() (T, error)) (T, error) {
	for began := time.Now(); ; {
		b, err := ask()
		if !errors.Is(err, events.ErrUnavailable) || time.Since(began) >= maxIdle || !retry.Sleep(ctx, boundsAgain) {
			return b, err
		}
	}
}

// read hands over the messages from there to last, the newest that the leader had, and returns the
// position after them. In a stream that replaces messages it goes on to the end as the broker has it.
func (a *api) read(ctx context.Context, st events.Stream, from, last uint64, keep func(events.Message) error) (next uint64, err error) {
	next = from
	span := follow.Span{From: from, To: last, Patience: maxIdle, Name: st}
	if streams.Of(st).Compacted {
		span.To = follow.End
	}
	span.More = func(ctx context.Context) (bool, error) {
		if next > last {
			return false, nil
		}
		toCome, err := a.deps.Events.GetEach(ctx, st, []uint64{last})
		return len(toCome) > 0, err
	}
	for m, err := range follow.Read(ctx, oneStream{a.deps.Events, st}, span) {
		if err == nil {
			err = keep(m)
		}
		if err != nil {
			return next, err
		}
		next = m.Seq + 1
	}
	return next, nil
}
