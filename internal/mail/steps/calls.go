package steps

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const (
	maxCallBytes = 4 << 20 // of the values of one page of calls; any single step fits
	// maxCallScan is after how many messages a page ends. Most turns may have no call, and the caller has a deadline.
	maxCallScan = 5000
)

// Place is where a step is in TURNS. Step 0 is before all steps of the message.
type Place struct {
	Position uint64
	Step     int
}

func (p Place) before(q Place) bool {
	return p.Position < q.Position || p.Position == q.Position && p.Step < q.Step
}

// Call is a recorded call of a seat's tool.
type Call struct {
	events.TurnAttempt
	Step     events.TurnStep
	Position uint64
}

// Place returns where the call is recorded.
func (c Call) Place() Place { return Place{c.Position, c.Step.Number} }

// CallFailed reports whether a step is the call of a server's tool that did not work. One that a rule denied, that waits
// for approval or whose turn was stopped has not failed. One that did not reach its server has, although it is "refused".
func CallFailed(s events.TurnStep) bool {
	if s.Kind != events.StepCall || !strings.Contains(s.Tool, "__") {
		return false
	}
	failed := s.Outcome == string(events.CallFailed) || s.Refusal == string(errcode.BadArguments)

	return s.Outcome == string(events.CallUnknown) || failed && !s.Final
}

// CallQuery chooses calls of one seat.
type CallQuery struct {
	Handle   string
	Outcomes []string // none: all
	From     uint64   // the lowest position
	Before   Place    // zero for no limit
	Limit    int      // 0: MaxListed

	Conversation string // "": all
	Tool         string // "": all
	Failed       bool   // only those of CallFailed
}

func (q CallQuery) wants(c Call) bool {
	if q.Failed && !CallFailed(c.Step) {
		return false
	}
	if c.Step.Kind != events.StepCall || len(q.Outcomes) > 0 && !slices.Contains(q.Outcomes, c.Step.Outcome) {
		return false
	}
	if q.Tool != "" && c.Step.Tool != q.Tool {
		return false
	}
	return q.Before.Position == 0 || c.Place().before(q.Before)
}

// Calls returns calls, the newest first. next is the Before of the following page, or zero if there is none. A call that
// was stored twice is on a page once, but may come again on the next.
//
// Like List, it reads windows that go back from the end.
func (r Reader) Calls(ctx context.Context, q CallQuery) (_ []Call, next Place, _ error) {
	filter := r.filter(Query{Handle: q.Handle, Conversation: q.Conversation})
	first, last, err := r.ends(ctx, filter, q.From)
	if err != nil {
		return nil, Place{}, ignoreNotFound(err)
	}
	below := min(last, cmp.Or(q.Before.Position, last)) + 1
	page := callPage{limit: min(cmp.Or(max(q.Limit, 0), MaxListed), MaxListed)}

	width := uint64(firstWindow)
	for scanned := 0; below > first && !page.more && scanned < maxCallScan; {
		from := below - min(width, below-first)
		wider, n, err := r.addCalls(ctx, page, q, from, below)
		if err != nil {
			return nil, Place{}, err
		}
		scanned += n
		if n > maxInWindow {
			width /= 8
			continue
		}

		page = wider
		below = from
		if n < firstWindow {
			width *= 2
		}
	}

	switch {
	case page.more:
		next = page.calls[len(page.calls)-1].Place()
	case below > first:
		next = Place{Position: below}
	}

	return page.calls, next, nil
}

// addCalls returns the page with the calls from one position to below another, which are older than those that it has.
// n counts messages as for window.
func (r Reader) addCalls(ctx context.Context, page callPage, q CallQuery, from, below uint64) (_ callPage, n int, _ error) {
	newer := len(page.calls)
	page.calls = slices.Clone(page.calls)

	for m, err := range follow.Walk(ctx, r.Stream.Next, r.filter(Query{Handle: q.Handle, Conversation: q.Conversation}), from, below-1) {
		n++
		if err != nil || n > maxInWindow {
			return page, n, err
		}
		e, ok := r.decode(m)
		if !ok {
			continue
		}
		for _, s := range e.Steps {
			if c := r.asListed(ctx, q, Call{e.TurnAttempt, s, m.Seq}); q.wants(c) {
				page.insert(newer, c)
			}
		}
	}

	return page, n, nil
}

// callPage keeps the newest calls that fit on a page, so that a window of large records takes no more memory than that.
type callPage struct {
	limit int
	calls []Call // newest first
	bytes int
	more  bool // older calls were left out
}

func (p *callPage) insert(at int, c Call) {
	if slices.ContainsFunc(p.calls, func(had Call) bool { return had.Run == c.Run && had.Step.Number == c.Step.Number }) {
		return
	}
	p.calls = slices.Insert(p.calls, at, c)
	p.bytes += size(c.Step)

	for n := len(p.calls); n > p.limit || n > 1 && p.bytes > maxCallBytes; n-- {
		p.bytes -= size(p.calls[n-1].Step)
		p.calls = slices.Delete(p.calls, n-1, n)
		p.more = true
	}
}
