package jobhost

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// Load returns a value of j, reading its parts from the log if it has any. It needs no holder.
func Load(ctx context.Context, store broker.Store, j job.Record, v events.JobData) ([]byte, error) {
	if len(v.Parts) == 0 {
		return v.Bytes, nil
	}
	var data []byte
	for _, digest := range v.Parts {
		var r events.Recorded
		msg, err := store.Stream(events.StreamMemories).Next(ctx, store.Subjects().JobPart(j.Handle, j.Key, digest), 1)
		if err == nil {
			r, err = events.Decode(store.Subjects(), msg)
		}
		if err != nil {
			return nil, fmt.Errorf("read a part of %s: %w", j.ID(), err)
		}
		part, ok := r.Event.(events.JobPartStored)
		if !ok {
			return nil, fmt.Errorf("read a part of %s: found a %s", j.ID(), events.Name(r.Event))
		}
		data = append(data, part.Data...)
	}
	return data, nil
}

// erase removes the messages under a subject of the stream of memories, oldest first, and overwrites them on disk.
func erase(ctx context.Context, store broker.Store, subject string) error {
	_, err := broker.EraseAll(ctx, store.Stream(events.StreamMemories), subject)
	return err
}

// Ref returns the provider's reference to a launch of j.
func Ref(j job.Record, l events.JobLaunch) sandbox.Ref {
	return sandbox.Ref{Seat: j.Handle, Job: j.ID(), ID: l.ID, Node: l.Node, Launch: l.Launch, Spec: *j.Spec}
}

// namesPart reports whether a stored version of a job names that part, or may do so.
func (r Reader) namesPart(ctx context.Context, handle, key, digest string) (bool, error) {
	for msg, err := range follow.Walk(ctx, r.facts().Next, r.filter(handle, key), 1, follow.End) {
		if err != nil {
			return false, err
		}
		if j, unreadable := r.decode(msg); unreadable != nil || job.HasPart(j, digest) {
			return true, nil
		}
	}
	return false, nil
}
