package jobstore

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// Load returns a value of j, reading its parts from the log if it has any.
func (r Reader) Load(ctx context.Context, j job.Record, v events.JobData) ([]byte, error) {
	if len(v.Parts) == 0 {
		return v.Bytes, nil
	}
	var data []byte
	for _, digest := range v.Parts {
		var stored events.Recorded
		msg, err := r.Store.Stream(events.StreamMemories).Next(ctx, r.Store.Subjects().JobPart(j.Handle, j.Key, digest), 1)
		if err == nil {
			stored, err = events.Decode(r.Store.Subjects(), msg)
		}
		if err != nil {
			return nil, fmt.Errorf("read a part of %s: %w", j.ID(), err)
		}
		part, ok := stored.Event.(events.JobPartStored)
		if !ok {
			return nil, fmt.Errorf("read a part of %s: found a %s", j.ID(), events.Name(stored.Event))
		}
		data = append(data, part.Data...)
	}

	return data, nil
}

// NamesPart reports whether a stored version of a job names that part, or may do so.
func (r Reader) NamesPart(ctx context.Context, handle, key, digest string) (bool, error) {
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
