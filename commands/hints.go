package commands

import (
	"context"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// minHinted is the fewest seats for which hints are read. The leader answers for fewer just as fast.
const minHinted = 4

// hintedLog answers from hints where it has one.
type hintedLog struct {
	Log
	hints map[string]events.Message
}

func (l hintedLog) Last(ctx context.Context, st events.Stream, subject string) (events.Message, error) {
	switch m, ok := l.hints[subject]; {
	case !ok:
		return l.Log.Last(ctx, st, subject)
	case m.Seq == 0:
		return m, events.ErrNotFound
	default:
		return m, nil
	}
}

// decideEach calls decide for each tenure with a shell that has read their subjects ahead. What it decides must be
// written with a check of what it read. A hint refuses nothing: after an error, decide gets a shell that asks the leader.
func (s *Shell) decideEach(ctx context.Context, st events.Stream, ts []Tenure, subjectsOf func(handle string) []string, decide func(s *Shell, i int) error) {
	var hints map[string]events.Message
	if len(ts) >= minHinted {
		var subjects []string
		for _, t := range ts {
			subjects = append(subjects, subjectsOf(t.Lease.ID)...)
		}
		hints = s.log.Hints(ctx, st, subjects)
	}
	hinted := *s
	hinted.log = hintedLog{s.log, hints}
	atOnce(len(ts), func(i int) {
		if len(hints) == 0 || decide(&hinted, i) != nil {
			_ = decide(s, i) // it keeps its own result
		}
	})
}

func (s *Shell) cursorSubjects(handle string) (subjects []string) {
	for _, box := range events.Mailboxes {
		subjects = append(subjects, s.subjects.Cursor(handle, box))
	}
	return subjects
}

func (s *Shell) memorySubjects(handle string) []string {
	return []string{s.subjects.MemoryTenure(handle)}
}

// withHints gives the claims that have no hint the release that a replica has of their lease. A node that has
// just restarted has seen none.
func (s *Shell) withHints(ctx context.Context, cs []Claiming) []Claiming {
	var subjects []string
	for _, c := range cs {
		if c.Claim.Seen == nil {
			subjects = append(subjects, s.subjects.Tenure(c.Lease))
		}
	}
	if len(subjects) < minHinted {
		return cs
	}
	hints := s.log.Hints(ctx, events.StreamFleet, subjects)
	cs = slices.Clone(cs)
	for i, c := range cs {
		r, err := events.Decode(s.subjects, hints[s.subjects.Tenure(c.Lease)])
		if _, released := r.Event.(events.LeaseReleased); err == nil && released {
			cs[i].Claim.Seen = new(aggregates.EvolveLease(aggregates.Lease{}, r.Seq, r.Event))
		}
	}
	return cs
}

// cursorHints returns what a replica has of these mailboxes' cursors. Another node may have made them, and each
// one that exists would cost a batch its refusal.
func (s *Shell) cursorHints(ctx context.Context, all []Registration) map[string]events.Message {
	hints := map[string]events.Message{}
	if len(all) < minHinted {
		return hints
	}

	for some := range slices.Chunk(all, maxTakeOver) {
		var subjects []string
		for _, r := range some {
			subjects = append(subjects, s.cursorSubjects(r.Handle)...)
		}
		maps.Copy(hints, s.log.Hints(ctx, events.StreamCursor, subjects))
	}

	return hints
}
