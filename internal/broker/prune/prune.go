// Package prune removes the old messages of subjects that would otherwise grow without end.
package prune

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// maxPruned bounds how many messages of one subject a call of Old reads.
const maxPruned = 10_000

// Stream is the part of broker.Stream that Old needs.
type Stream interface {
	Subjects(ctx context.Context, filter string) (map[string]uint64, error)
	Last(ctx context.Context, filter string) (events.Message, error)
	Next(ctx context.Context, filter string, from uint64) (events.Message, error)
	Purge(ctx context.Context, filter string, below uint64) error
}

// Rule says what stays of each subject under a filter. What stays always begins with an event, so foreign messages
// never push out a subject's newest event.
type Rule struct {
	Filter string
	Keep   uint64                    // the newest messages that stay at least; 1 or more
	Only   func(subject string) bool // if set, other subjects stay whole
	Begins func(events.Message) bool // if set, what stays begins with such an event
}

// Old purges what the rule does not keep. It stops at the first error.
func Old(ctx context.Context, stream Stream, rule Rule) error {
	counts, err := stream.Subjects(ctx, rule.Filter)
	if err != nil {
		return fmt.Errorf("prune %s: %w", rule.Filter, err)
	}
	for subject, count := range counts {
		// A foreign message can have a wildcard in its subject, which as a filter would match other subjects.
		if count <= rule.Keep || strings.ContainsAny(subject, "*>") || rule.Only != nil && !rule.Only(subject) {
			continue
		}
		first, err := rule.firstKept(ctx, stream, subject, count)
		if err == nil && first > 0 {
			err = stream.Purge(ctx, subject, first)
		}
		if err != nil {
			return fmt.Errorf("prune %s: %w", subject, err)
		}
	}
	return nil
}

// firstKept returns the position below which a subject with count messages is purged, or 0 if all of them stay.
func (r Rule) firstKept(ctx context.Context, stream Stream, subject string, count uint64) (first uint64, _ error) {
	if r.Keep == 1 { // one request, however many there are
		if newest, err := stream.Last(ctx, subject); err != nil || r.begins(newest) {
			return newest.Seq, err
		}
	}
	surplus := min(count-r.Keep, maxPruned)
	for m, err := range follow.Walk(ctx, stream.Next, subject, 1, follow.End) {
		if err != nil {
			return 0, err
		}
		if r.begins(m) {
			first = m.Seq
		}
		if surplus == 0 {
			return first, nil
		}
		surplus--
	}
	return 0, nil // there are fewer than were counted: another node has pruned meanwhile
}

func (r Rule) begins(m events.Message) bool { return !m.Foreign() && (r.Begins == nil || r.Begins(m)) }

// Eraser is the part of broker.Stream that Erase needs.
type Eraser interface {
	Next(ctx context.Context, filter string, from uint64) (events.Message, error)
	Erase(ctx context.Context, seq uint64) error
}

// Erase removes the messages under a filter up to a position, which may be follow.End, and returns their number. Unlike
// a purge, it has the broker overwrite their bytes. The oldest go first, so that no old version outlives a newer one.
func Erase(ctx context.Context, stream Eraser, filter string, to uint64) (erased int, _ error) {
	for m, err := range follow.Walk(ctx, stream.Next, filter, 1, to) {
		if err == nil {
			err = stream.Erase(ctx, m.Seq)
		}
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return erased, err
		}
		erased++
	}
	return erased, nil
}
