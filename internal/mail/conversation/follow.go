package conversation

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

const (
	maxSingly  = 32      // messages that are read one by one, which spares the broker a consumer
	batchBytes = 1 << 20 // of the entries that are written at once
	silentFor  = 30 * time.Second
)

// catchUp reads what is new in the streams. Erasures come first, so that nothing is stored that they have named.
func (x *Index) catchUp(ctx context.Context) error {
	keep, recorded := x.options.Records()
	err := x.locate(ctx, &x.completions)
	if err == nil && recorded {
		err = x.locate(ctx, &x.records)
		x.records.since = time.Now().Add(-keep).UnixNano()
	}
	if err != nil {
		return err
	}
	for _, step := range []func() error{
		x.load,
		func() error { return x.erase(ctx) },
		x.takeDecoded,
		func() error { return x.take(ctx, &x.completions) },
		func() error { return x.take(ctx, &x.records) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// filter returns the subjects that a journal's entries come from.
func (x *Index) filter(j *journal) string {
	if j == &x.completions {
		return x.options.Store.Subjects().Completions()
	}
	return x.options.Store.Subjects().Turns("", "", "", "")
}

// locate finds where a journal's stream begins and ends. If the stream was recreated, restored or set back, the journal
// begins again.
func (x *Index) locate(ctx context.Context, j *journal) error {
	stream := x.options.Store.Stream(j.stream)
	info, err := stream.Info(ctx)
	if err != nil {
		return err
	}
	if prefix := prefixOf(j.stream, info.CreatedAt); prefix != j.prefix {
		x.heads = nil
		x.decoded.forget() // they may be of the former stream
		if err := j.open(prefix); err != nil {
			return err
		}
	}
	j.first, j.last = info.First, info.Last
	if j == &x.completions || j.oldest == info.First {
		return nil
	}

	oldest, err := steps.Oldest(ctx, stream, x.options.Store.Subjects(), info.First)
	j.oldest = oldest.Seq
	if errors.Is(err, events.ErrNotFound) {
		oldest.Seq, err = info.Last+1, nil
	}
	j.first = max(j.first, oldest.Seq)
	return err
}

func (x *Index) journals() []*journal { return []*journal{&x.completions, &x.records} }

// load builds the heads from the files, unless they are there.
func (x *Index) load() error {
	for {
		for _, j := range x.journals() {
			if j.position > j.last { // the stream was set back
				x.heads = nil
				x.decoded.forget()
				if err := j.cut(0); err != nil {
					return err
				}
			}
		}
		if x.heads != nil {
			return nil
		}
		x.heads = map[digest]*head{}
		for _, j := range x.journals() {
			whole, err := j.load(func(s stored, p place) { x.note(j, s, p) })
			if err != nil {
				x.heads = nil
				return err
			}
			if !whole { // it is shorter now, so this loop ends
				x.heads = nil
				break
			}
		}
	}
}

// messages yields a journal's new messages.
func (x *Index) messages(ctx context.Context, j *journal) iter.Seq2[events.Message, error] {
	stream, from := x.options.Store.Stream(j.stream), max(j.position+1, j.first)
	if j.last < from+maxSingly {
		return follow.Walk(ctx, stream.Next, x.filter(j), from, j.last)
	}

	// A busy node reads every few seconds. To make a consumer with filters, NATS may visit every subject of the stream.
	span := follow.Span{From: from, To: j.last, Patience: silentFor, Name: j.stream}
	return follow.Read(ctx, stream, span)
}

// batch is what has been read of a stream, and not yet stored.
type batch struct {
	entries   []stored
	bytes     int
	forgotten map[[2]string]bool // seats and tokens of work whose records were removed
	upTo      uint64
}

// takeDecoded stores the next completions, as far as the node's view has read them.
func (x *Index) takeDecoded() error {
	j := &x.completions
	found, upTo := x.decoded.take(max(j.position+1, j.first), j.last)
	if upTo == 0 {
		return nil
	}

	b := batch{upTo: upTo}
	for _, r := range found {
		e, ok := entryOfCompletion(events.Message{Seq: r.Seq, At: r.At}, r.Event.(events.TurnCompleted))
		if ok && !x.erased(e) {
			b.entries = append(b.entries, e.encode())
		}
	}

	return x.store(j, b)
}

// take reads a stream into its journal. What it has read stays if it fails.
func (x *Index) take(ctx context.Context, j *journal) error {
	// A record that is removed before the reading begins is not read, so an empty journal has nothing to forget.
	empty := len(j.files) == 0
	b := batch{forgotten: map[[2]string]bool{}}
	for m, err := range x.messages(ctx, j) {
		if err != nil {
			return cmp.Or(x.store(j, b), err)
		}
		noTurn := strings.HasSuffix(m.Subject, ".history") || strings.HasSuffix(m.Subject, ".launch")
		if j == &x.records && noTurn { // it is not worth decoding
			continue
		}

		var e entry
		var ok bool
		recorded, _ := events.Decode(x.options.Store.Subjects(), m) // what this build cannot read, it cannot show either
		switch event := recorded.Event.(type) {
		case events.TurnCompleted:
			e, ok = entryOfCompletion(m, event)
		case events.TurnRecorded:
			if steps.IsTombstone(event) && !empty {
				b.forgotten[[2]string{event.Handle, event.Work}] = true
			}
			e, ok = entryOfRecord(m, event)
		default:
		}
		if ok && !x.erased(e) {
			s := e.encode()
			b.entries, b.bytes = append(b.entries, s), b.bytes+len(s)
		}
		b.upTo = m.Seq
		if b.bytes >= batchBytes {
			if err := x.store(j, b); err != nil {
				return err
			}
			b = batch{forgotten: map[[2]string]bool{}}
		}
	}
	b.upTo = j.last
	return x.store(j, b)
}

// store forgets before it appends: after a crash, the stream is read again only from the newest entry on.
func (x *Index) store(j *journal, b batch) error {
	if len(b.forgotten) > 0 {
		read := j.position
		if err := x.scrub(j, func(e entry) bool { return b.forgotten[[2]string{e.Handle, e.work}] }); err != nil {
			return err
		}
		if j.position < read { // it was cut, and the batch would leave a gap
			return errDamaged
		}
	}
	if err := j.append(b.entries, func(s stored, p place) { x.note(j, s, p) }); err != nil {
		x.heads, j.position = nil, 0 // the files say how far it got
		return err
	}
	j.position = max(j.position, b.upTo)
	return x.expire()
}

// expire removes the files whose entries have expired, and the oldest files while there are too many conversations.
func (x *Index) expire() error {
	for _, j := range x.journals() {
		some, err := j.expire()
		if some {
			x.dropExpired()
		}
		if err != nil {
			return err
		}
	}
	if len(x.heads) <= x.maxHeads {
		return nil
	}
	var oldest *journal
	for _, j := range x.journals() {
		if len(j.files) > 0 && (oldest == nil || j.files[0].oldest < oldest.files[0].oldest) {
			oldest = j
		}
	}
	if oldest == nil {
		return nil
	}
	oldest.floor = oldest.files[0].newest.position + 1
	return x.expire()
}
