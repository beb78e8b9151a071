package repository

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

// This file decides which request each status comment needs next.

const (
	// detailPause lies between two edits that change only a cost or a reason. It is for all issues of a seat together, because
	// GitHub allows 500 writes an hour, and each edit has its thread read again.
	detailPause = time.Minute
	// maxStatusFailures in a row take about a day. The comment then stays as it is until its thread changes.
	maxStatusFailures = 300
)

// statuses is what one poller knows of its status comments. All of it can be learned again from the forge.
type statuses struct {
	issues   map[int]*issueStatus // those that are labelled or have work, or whose comment awaits its last edit
	detailed time.Time            // when a detail was last edited
}

// A commentPhase is what is known of a status comment. It only grows, except that a comment which is found is always present.
type commentPhase int

const (
	commentUnknown commentPhase = iota // an earlier holder may have left one
	commentAbsent                      // there is none yet
	commentPosting                     // the outbox has its post
	commentPosted                      // that post has ended, and the comment has yet to be found
	commentPresent
	commentGone // it was deleted or refused, and is not written again
)

// An issueStatus is about the seat's status comment on one issue.
type issueStatus struct {
	phase   commentPhase
	comment forge.Comment // as last read or written, if it is present
	shown   statusMarker  // of comment
	text    string        // for statusMarker.Text

	tried    time.Time // when its last step was taken
	failures int       // in a row
}

func (s *statuses) of(issue int) *issueStatus {
	if s.issues == nil {
		s.issues = map[int]*issueStatus{}
	}
	s.issues[issue] = cmp.Or(s.issues[issue], new(issueStatus))

	return s.issues[issue]
}

// found takes in the result of a search.
func (is *issueStatus) found(own forge.Comment, shown statusMarker) {
	is.comment = own
	is.shown = shown

	switch {
	case own.ID != 0:
		is.phase = commentPresent
	case is.phase == commentUnknown:
		is.phase = commentAbsent
	case is.phase >= commentPosted:
		is.phase = commentGone
	}
}

// saw notes the status comments of a thread that was read whole.
func (s *statuses) saw(t *thread) {
	if t.unwantedIssue() { // its comments were not read
		return
	}

	is := s.of(t.issue)
	is.found(t.ownStatus(t.statuses, t.bot))
	is.failures = min(is.failures, maxStatusFailures-1)
	if !t.trusts(t.User) && t.textUnchanged() {
		is.text = t.textDigest()
	}
}

// unfinished reports whether the comment needs another edit even if its issue has no work left.
func (is *issueStatus) unfinished() bool {
	awaited := is.phase == commentPosting || is.phase == commentPosted
	return is.failures < maxStatusFailures && (awaited || (is.phase == commentPresent && !is.shown.State.final()))
}

// rests reports whether nothing is to be tried now. An issue rests for longer after each failure.
func (is *issueStatus) rests(poll time.Duration, now time.Time) bool {
	return is.failures >= maxStatusFailures || (is.failures > 0 && now.Sub(is.tried) < backoff(poll, is.failures-1))
}

// A statusStep is what one issue needs next.
type statusStep struct {
	kind   stepKind
	at     address
	is     *issueStatus
	marker statusMarker
	text   string // ends with marker
}

// The kinds of steps are in the order of their urgency.
type stepKind int

const (
	stepState stepKind = iota // edit the state, or the digest of the issue's text
	stepPost
	stepSearch
	stepDetail // edit anything else
	stepNone
)

// next decides what the comment needs in order to become text, whose marker is m.
func (is *issueStatus) next(m statusMarker, text string, deserved bool) stepKind {
	switch is.phase {
	case commentUnknown, commentPosted:
		return stepSearch
	case commentPosting:
		return stepPost
	case commentAbsent:
		if deserved {
			return stepPost
		}
	case commentPresent:
		if m.State != is.shown.State || m.Text != is.shown.Text {
			return stepState
		}
		if text != strings.TrimSpace(is.comment.Body) {
			return stepDetail
		}
	case commentGone:
	}

	return stepNone
}

// planStatus returns the steps that are due: the most urgent first, and among those the issue that has waited longest.
func (p *poller) planStatus(work map[int]*issueWork, console string, now time.Time) (steps []statusStep) {
	for issue, w := range work {
		is := p.statuses.of(issue)
		m := w.after(is.shown)
		m.Seat = p.seat
		m.Label = labelDigest(p.repo.Label)
		m.Text = cmp.Or(is.text, m.Text)

		at := p.addressOf(issue)
		text := statusText(m, at, w.whyQueued(), console)
		kind := is.next(m, text, p.repo.Status && w.deservesStatus())
		if kind != stepNone && !is.rests(p.interval(), now) {
			steps = append(steps, statusStep{kind: kind, at: at, is: is, marker: m, text: text})
		}
	}

	slices.SortFunc(steps, func(a, b statusStep) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), a.is.tried.Compare(b.is.tried), cmp.Compare(b.marker.Newest, a.marker.Newest), cmp.Compare(a.at.issue, b.at.issue))
	})

	detail := slices.IndexFunc(steps, func(s statusStep) bool { return s.kind == stepDetail })
	switch {
	case detail < 0:
		return steps
	case now.Sub(p.statuses.detailed) < detailPause:
		return steps[:detail]
	}

	return steps[:detail+1]
}
