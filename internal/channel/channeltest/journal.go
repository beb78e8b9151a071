package channeltest

import (
	"context"
	"fmt"
	"sync"

	"github.com/seat-tenure/tenure/events"
)

// Journal is a channel.Journal in memory. The zero value is empty.
type Journal struct {
	mu    sync.Mutex
	steps map[[3]string][]events.Event // by seat, kind and id
}

// LastReplyStep implements channel.Journal.
func (j *Journal) LastReplyStep(_ context.Context, of events.ReplyBody) (last events.Event, _ error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if steps := j.steps[[3]string{of.Handle, of.Kind, of.EventID}]; len(steps) > 0 {
		last = steps[len(steps)-1]
	}
	return last, nil
}

// RecordReplyStep implements channel.Journal.
func (j *Journal) RecordReplyStep(_ context.Context, step events.Event) error {
	var b events.ReplyBody
	switch step := step.(type) {
	case events.ReplyAttempted:
		b = step.ReplyBody
	case events.ReplyPosted:
		b = step.ReplyBody
	default:
		return fmt.Errorf("%T is not a step", step)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	key := [3]string{b.Handle, b.Kind, b.EventID}
	if b.Step() != len(j.steps[key])+1 {
		return events.ErrConflict
	}
	if j.steps == nil {
		j.steps = map[[3]string][]events.Event{}
	}
	j.steps[key] = append(j.steps[key], step)
	return nil
}

// attempts counts the attempts of posts that have all ended.
func (j *Journal) attempts() (n int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, steps := range j.steps {
		n += len(steps) - 1
	}
	return n
}
