package follow_test

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

var errBroken = errors.New("broken")

// collect returns the positions that were yielded, and the errors. It leaves the loop at position 13.
func collect(all iter.Seq2[events.Message, error]) (seqs []uint64, errs error) {
	for m, err := range all {
		if err != nil {
			errs = errors.Join(errs, err)
			continue
		}
		seqs = append(seqs, m.Seq)
		if m.Seq == 13 {
			break
		}
	}
	return seqs, errs
}

func TestWalk(t *testing.T) {
	for name, c := range map[string]struct {
		kept     []uint64 // 0 is a failure
		from, to uint64
		want     []uint64
		requests int
		err      error
	}{
		"to the end, over gaps": {kept: []uint64{1, 3, 7}, from: 2, to: follow.End, want: []uint64{3, 7}, requests: 3},
		"to a message":          {kept: []uint64{1, 3, 7}, from: 1, to: 3, want: []uint64{1, 3}, requests: 2},
		"to one that is gone":   {kept: []uint64{1, 3, 7}, from: 1, to: 6, want: []uint64{1, 3}, requests: 3},
		"nothing is new":        {kept: []uint64{1}, from: 2, to: 1},
		"the reader leaves":     {kept: []uint64{13, 14}, from: 1, to: follow.End, want: []uint64{13}, requests: 1},
		"the stream fails":      {kept: []uint64{1, 0}, from: 1, to: follow.End, want: []uint64{1}, requests: 2, err: errBroken},
	} {
		requests := 0
		next := func(_ context.Context, _ string, from uint64) (events.Message, error) {
			requests++
			if requests > 10 {
				t.Fatalf("%s: the walk does not end", name)
			}
			for _, seq := range c.kept {
				if seq == 0 {
					return events.Message{}, errBroken
				}
				if seq >= from {
					return events.Message{Seq: seq}, nil
				}
			}
			return events.Message{}, events.ErrNotFound
		}
		got, err := collect(follow.Walk(t.Context(), next, "a", c.from, c.to))
		if !slices.Equal(got, c.want) || !errors.Is(err, c.err) || requests != c.requests {
			t.Errorf("%s: got %v and %v in %d requests, want %v and %v in %d", name, got, err, requests, c.want, c.err, c.requests)
		}
	}
}

type batch struct {
	seqs     []uint64
	caughtUp bool
}

// script is a stream that gives one batch a second, and then fails.
type script []batch

func (s script) Follow(ctx context.Context, _ uint64, _ []string, fn func([]events.Message, bool) error) error {
	for _, b := range s {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(time.Second):
		}
		var msgs []events.Message
		for _, seq := range b.seqs {
			msgs = append(msgs, events.Message{Seq: seq})
		}
		if err := fn(msgs, b.caughtUp); err != nil {
			return err
		}
	}
	return errBroken
}

func TestRead(t *testing.T) {
	with := func(seqs ...uint64) batch { return batch{seqs: seqs} }
	early := script{with(1), {caughtUp: true}, with(2)}
	answer := func(err error) func(context.Context) (bool, error) {
		return func(context.Context) (bool, error) { return false, err }
	}
	const patience = 1500 * time.Millisecond
	for name, c := range map[string]struct {
		stream script
		span   follow.Span
		want   []uint64
		err    error
	}{
		"until it has caught up":  {stream: early, span: follow.Span{To: follow.End}, want: []uint64{1}},
		"to a message":            {stream: script{with(1, 2)}, span: follow.Span{To: 2}, want: []uint64{1, 2}},
		"to one that is gone":     {stream: script{with(1, 3)}, span: follow.Span{To: 2}, want: []uint64{1}},
		"more is known to come":   {stream: early, span: follow.Span{To: 2, More: follow.Always}, want: []uint64{1, 2}},
		"no more is to come":      {stream: early, span: follow.Span{To: 2, More: answer(nil)}, want: []uint64{1}},
		"whether more is unknown": {stream: early, span: follow.Span{To: 2, More: answer(events.ErrBusy)}, want: []uint64{1}, err: events.ErrBusy},
		"the reader leaves":       {stream: script{with(13, 14)}, span: follow.Span{To: follow.End}, want: []uint64{13}},
		"the stream fails":        {stream: script{with(1)}, span: follow.Span{To: 2}, want: []uint64{1}, err: errBroken},
		"slow, but steady":        {stream: script{with(1), with(2), with(3)}, span: follow.Span{To: 3, Patience: patience}, want: []uint64{1, 2, 3}},
		"only empty batches": {
			stream: script{with(1), {}, {}, with(2)}, span: follow.Span{To: 2, Patience: patience, Name: events.StreamMail},
			want: []uint64{1}, err: events.ErrUnavailable,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				got, err := collect(follow.Read(t.Context(), c.stream, c.span))
				if !slices.Equal(got, c.want) || !errors.Is(err, c.err) || err != nil && !strings.Contains(err.Error(), string(c.span.Name)) {
					t.Errorf("got %v and %v, want %v and %v", got, err, c.want, c.err)
				}
			})
		})
	}
}

// cancelled is a stream whose context ends while it stops: it gives one message, and returns the context's error.
type cancelled struct{}

func (cancelled) Follow(_ context.Context, _ uint64, _ []string, fn func([]events.Message, bool) error) error {
	_ = fn([]events.Message{{Seq: 13}}, false) // the broker prefers the context's error too
	return context.Canceled
}

func TestReadYieldsNothingAfterTheReaderHasLeft(t *testing.T) {
	got, err := collect(follow.Read(t.Context(), cancelled{}, follow.Span{To: follow.End}))
	if !slices.Equal(got, []uint64{13}) || err != nil {
		t.Errorf("got %v and %v, want only position 13", got, err)
	}
}

func TestPositionResumesOnlyInTheSameStream(t *testing.T) {
	created := time.Unix(1, 0)
	for name, c := range map[string]struct {
		created    time.Time
		last, want uint64
	}{
		"unchanged":           {created, 5, 5},
		"grown":               {created, 9, 5},
		"set back":            {created, 4, 0},
		"recreated and grown": {created.Add(1), 9, 0},
	} {
		var p follow.Position
		if p.Resume(created, 5) {
			t.Fatal("a reader that has read nothing resumes")
		}
		p.Seq = 5
		if resumes := p.Resume(c.created, c.last); resumes != (c.want > 0) || p.Seq != c.want {
			t.Errorf("%s: resumes is %v at position %d, want position %d", name, resumes, p.Seq, c.want)
		}
		if !p.Resume(c.created, c.last) {
			t.Errorf("%s: the reader starts over twice", name)
		}
	}
}
