package jobstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const (
	anySeat   = "*"
	scanBatch = 256 // records per request
)

// Reader reads jobs from the event log, whether or not their seats have a holder.
type Reader struct{ Store broker.Store }

func (r Reader) facts() broker.Facts { return broker.FactsOf(r.Store, events.StreamMemories) }

// Get returns a job as the log's leader has it, or a refusal with the code UnknownJob. handle may be "".
func (r Reader) Get(ctx context.Context, handle, id string) (job.Record, error) {
	unknown := errcode.New(errcode.UnknownJob, "there is no job %q; `tenure job ls --all` lists those that are kept", events.Shorten(id, 80))
	key, ok := events.JobKey(id)
	if !ok {
		return job.Record{}, unknown
	}
	msg, err := r.facts().Last(ctx, r.filter(handle, key))
	if errors.Is(err, events.ErrNotFound) {
		return job.Record{}, unknown
	}
	if err != nil {
		return job.Record{}, fmt.Errorf("read %s: %w", id, err)
	}
	j, err := r.decode(msg)
	if job.TraitsOf(j.Kind).Hidden {
		return job.Record{}, unknown
	}
	return j, err
}

// Newest returns the newest record under a key, even of a hidden kind, or events.ErrNotFound.
func (r Reader) Newest(ctx context.Context, handle, key string) (job.Record, error) {
	msg, err := r.facts().Last(ctx, r.filter(handle, key))
	if err != nil {
		return job.Record{}, err
	}

	return r.decode(msg)
}

// MailEnd returns the position of the newest mail. A job records it to tell later mail from earlier mail.
func (r Reader) MailEnd(ctx context.Context) (uint64, error) {
	info, err := r.Store.Stream(events.StreamMail).Info(ctx)
	return info.Last, err
}

// Total returns the newest record of a total of a seat's rules, or the zero one if nothing was counted.
func (r Reader) Total(ctx context.Context, handle, key string) (events.TotalCounted, error) {
	msg, err := r.facts().Last(ctx, r.Store.Subjects().Total(handle, key))
	if errors.Is(err, events.ErrNotFound) {
		return events.TotalCounted{}, nil
	}
	if err != nil {
		return events.TotalCounted{}, fmt.Errorf("read a total of %s: %w", handle, err)
	}

	rec, err := events.Decode(r.Store.Subjects(), msg)
	total, ok := rec.Event.(events.TotalCounted)
	if err == nil && !ok {
		err = fmt.Errorf("%s holds a %s, not a total", msg.Subject, events.Name(rec.Event))
	}

	return total, err
}

// InUse reports whether a job still needs the sandbox.
func (r Reader) InUse(ctx context.Context, ref sandbox.Ref) (bool, error) {
	j, err := r.Get(ctx, ref.Seat, ref.Job)
	if errcode.Is(err, errcode.UnknownJob) {
		return false, nil
	}
	return j.Sandbox.ID == ref.ID, err
}

// Recorded reports whether a launch is the one that its job runs. One past its timeout is not, because the waiter may have
// deleted its sandbox.
func (r Reader) Recorded(ctx context.Context, ref sandbox.Ref) (bool, error) {
	j, err := r.Get(ctx, ref.Seat, ref.Job)
	if errcode.Is(err, errcode.UnknownJob) {
		return false, nil
	}

	current := job.Runs(j) && j.Sandbox == events.JobLaunch{ID: ref.ID, Node: ref.Node, Launch: ref.Launch}

	return current && time.Since(j.Since) < ref.Spec.Timeout.Duration(), err
}

// Scan calls visit with the records of a seat, or of all seats for "". It may visit a job more than once; the last
// visit is at least as new as the returned position. It skips records that it cannot decode: they refuse their own
// seat, and must not hide the jobs of others.
func (r Reader) Scan(ctx context.Context, handle string, visit func(job.Record)) (position uint64, err error) {
	return r.scan(ctx, handle, r.decoding(visit))
}

// ScanAll is Scan, but also visits the jobs of hidden kinds, and the records that it cannot decode.
func (r Reader) ScanAll(ctx context.Context, handle string, visit func(key string, j job.Record, unreadable error)) error {
	_, err := r.scan(ctx, handle, func(msg events.Message) {
		j, err := r.decode(msg)
		visit(msg.Subject[strings.LastIndexByte(msg.Subject, '.')+1:], j, err)
	})

	return err
}

// Changes visits the records of all seats after from and up to end, in order, and returns how far it got. It skips what Scan skips.
func (r Reader) Changes(ctx context.Context, from, end uint64, visit func(job.Record)) (position uint64, err error) {
	return r.changes(ctx, "", from, end, r.decoding(visit))
}

func (r Reader) scan(ctx context.Context, handle string, visit func(events.Message)) (uint64, error) {
	// Asking for subjects by name spares the broker a scan of the stream, which would hold up all its writers.
	stream := r.Store.Stream(events.StreamMemories)
	subjects, end, err := stream.SubjectsAt(ctx, r.filter(handle, "*"))
	if err != nil {
		return 0, err
	}
	maps.DeleteFunc(subjects, func(s string, _ uint64) bool { return strings.ContainsAny(s, "*>") }) // foreign messages
	complete := end
	for batch := range slices.Chunk(slices.Collect(maps.Keys(subjects)), scanBatch) {
		msgs, upTo, err := stream.Newest(ctx, batch...)
		if err != nil && !errors.Is(err, broker.ErrTooMuch) {
			return 0, err
		}
		for _, msg := range msgs {
			if !msg.Foreign() {
				visit(msg)
				delete(subjects, msg.Subject)
				complete = min(complete, upTo) // the replica may lag
			}
		}
	}
	for subject := range subjects {
		if msg, err := r.facts().Last(ctx, subject); err == nil {
			visit(msg)
		} else if !errors.Is(err, events.ErrNotFound) {
			return 0, err
		}
	}
	return r.changes(ctx, handle, complete, end, visit)
}

// changes visits the records after from and up to end, in order, and returns how far it got.
func (r Reader) changes(ctx context.Context, handle string, from, end uint64, visit func(events.Message)) (uint64, error) {
	for msg, err := range follow.Walk(ctx, r.facts().Next, r.filter(handle, "*"), from+1, end) {
		if err != nil {
			return from, err
		}
		visit(msg)
		from = msg.Seq
	}
	return max(from, end), nil
}

func (r Reader) filter(handle, key string) string {
	if handle == "" {
		handle = anySeat
	}
	return r.Store.Subjects().Job(handle, key)
}

func (r Reader) decoding(visit func(job.Record)) func(events.Message) {
	return func(msg events.Message) {
		if j, err := r.decode(msg); err == nil && !job.TraitsOf(j.Kind).Hidden {
			visit(j)
		}
	}
}

func (r Reader) decode(msg events.Message) (job.Record, error) {
	rec, err := events.Decode(r.Store.Subjects(), msg)
	j, ok := rec.Event.(job.Record)
	if err == nil && !ok {
		err = fmt.Errorf("%s holds a %s, not a job", msg.Subject, events.Name(rec.Event))
	}
	return j, err
}
