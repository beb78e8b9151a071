package steps

import (
	"slices"
	"time"
)

// CallSpan has the fields by which a remembered call is matched with its step. The two share no id.
type CallSpan struct {
	Tool, Outcome string
	Epoch         uint64
	Mail          []string // the ids
	Began         time.Time
	Ended         time.Time // needed only of a step
}

// Span returns the span of a recorded call.
func (c Call) Span() CallSpan {
	s := c.Step
	return CallSpan{Tool: s.Tool, Outcome: s.Outcome, Epoch: c.Epoch, Mail: c.EventIDs, Began: s.At, Ended: s.At.Add(s.Took.Duration())}
}

// covers reports whether the step s may be that of a remembered call. One epoch has one clock.
func (s CallSpan) covers(call CallSpan) bool {
	alike := s.Tool == call.Tool && s.Outcome == call.Outcome && s.Epoch == call.Epoch
	during := !call.Began.Before(s.Began) && !call.Began.After(s.Ended.Add(time.Millisecond)) // durations are stored in whole milliseconds

	return alike && during && slices.ContainsFunc(call.Mail, func(id string) bool { return slices.Contains(s.Mail, id) })
}

// Unrecorded returns the remembered calls that have no step, oldest first. A seat remembers a call before it makes it, but
// stores the step afterwards, so a crash can lose the step. Each step accounts for at most one call.
func Unrecorded[T any](remembered []T, span func(T) CallSpan, recorded []CallSpan) []T {
	left := slices.SortedStableFunc(slices.Values(remembered), func(a, b T) int { return span(a).Began.Compare(span(b).Began) })

	// The step that ends first chooses first, or a long step could take the only call of a short one.
	for _, step := range slices.SortedFunc(slices.Values(recorded), func(a, b CallSpan) int { return a.Ended.Compare(b.Ended) }) {
		if i := slices.IndexFunc(left, func(call T) bool { return step.covers(span(call)) }); i >= 0 {
			left = slices.Delete(left, i, i+1)
		}
	}

	return left
}
