// Package integration runs the passes that keep outside systems in line with
// the company, and records their results.
//
// Each pass holds its kind's lease, so passes of one kind never overlap anywhere
// in the fleet, and it starts only on the newest revision. When passes are due
// is kept in memory: a node that takes over the duty runs each kind once.
//
// A Reconciler may be used from any goroutine.
package integration

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

const (
	// TickInterval is how often the duty looks for passes that are due.
	TickInterval = 15 * time.Second
	// Timeout bounds the check of one pass.
	Timeout = 2 * time.Minute

	firstRetry = 30 * time.Second
	maxWhy     = 2 << 10
)

// history is what a node remembers of the last pass that it completed.
type history struct {
	at       time.Time
	revision uint64
	retry    time.Duration // 0 unless the pass failed
}

func (h history) due(now time.Time, revision uint64, every time.Duration) bool {
	return revision != h.revision || now.Sub(h.at) >= cmp.Or(h.retry, every)
}

// after returns the history after a pass with that result.
func (h history) after(at time.Time, e events.IntegrationJudged, every time.Duration) history {
	next := history{at: at, revision: e.Revision}
	if e.Revision != h.revision {
		h.retry = 0
	}
	if e.State == events.IntegrationFailed {
		next.retry = min(max(firstRetry, 2*h.retry), every)
	}
	return next
}

// resultOf turns what a check returned into an event.
func resultOf(in Input, findings []events.PassFinding, err error) events.IntegrationJudged {
	e := events.IntegrationJudged{Kind: in.Kind, Revision: in.Revision, State: events.IntegrationReady}
	switch {
	case err != nil:
		e.State, e.Why = events.IntegrationFailed, events.Shorten(strings.ToValidUTF8(err.Error(), "?"), maxWhy)
	case len(findings) > 0:
		e.State, e.Findings = events.IntegrationNeedsAction, findings
	}
	return e
}

// same reports whether two results differ in nothing worth an event. That leaves out
// the order of findings, and all but the first line of a failure: stderr may have timestamps.
func same(a, b events.IntegrationJudged) bool {
	causeA, _, _ := strings.Cut(a.Why, "\n")
	causeB, _, _ := strings.Cut(b.Why, "\n")
	return a.State == b.State && causeA == causeB && slices.Equal(sorted(a.Findings), sorted(b.Findings))
}

func sorted(findings []events.PassFinding) []events.PassFinding {
	return slices.SortedFunc(slices.Values(findings), func(a, b events.PassFinding) int {
		return cmp.Or(cmp.Compare(a.Seat, b.Seat), cmp.Compare(a.Problem, b.Problem), cmp.Compare(a.Fix, b.Fix))
	})
}
