package graph

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/audit"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/fleet/streams"
	"github.com/seat-tenure/tenure/internal/support/spool"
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

// errCollected ends the reading of a stream that has been read.
var errCollected = errors.New("collected")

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
	again := time.NewTicker(boundsAgain)
	defer again.Stop()
	for began := time.Now(); ; {
		b, err := ask()
		if !errors.Is(err, events.ErrUnavailable) || time.Since(began) >= maxIdle {
			return b, err
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			return b, err
		}
	}
}

// read hands over the messages from there to last, the newest that the leader had, and returns the
// position after them. In a stream that replaces messages it goes on to the end as the broker has it.
func (a *api) read(ctx context.Context, st events.Stream, from, last uint64, keep func(events.Message) error) (next uint64, err error) {
	reading, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	idle := time.AfterFunc(maxIdle, func() { stop(fmt.Errorf("%w: %s gave nothing for %v", events.ErrUnavailable, st, maxIdle)) })
	defer idle.Stop()
	next = from
	end := last
	if streams.Of(st).Compacted {
		end = math.MaxUint64
	}
	err = a.deps.Events.Follow(reading, st, from, func(batch []events.Message, caughtUp bool) error {
		if len(batch) > 0 { // a reader that begins again and again gives nothing either
			idle.Reset(maxIdle)
		}
		for _, m := range batch {
			if m.Seq > end {
				return errCollected
			}
			if err := keep(m); err != nil {
				return err
			}
			if next = m.Seq + 1; m.Seq == end {
				return errCollected
			}
		}
		if !caughtUp {
			return nil
		}
		if next <= last { // a leader that was just elected may know of fewer
			if toCome, err := a.deps.Events.GetEach(reading, st, []uint64{last}); err != nil || len(toCome) > 0 {
				return err
			}
		}
		return errCollected
	})
	if errors.Is(err, errCollected) {
		err = nil
	}
	return next, err
}
