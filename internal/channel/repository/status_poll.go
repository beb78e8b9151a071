package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/budget"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

const (
	statusTimeout  = 10 * time.Second // for all status comments in one poll
	maxStatusSteps = 10               // posts, searches and edits in one poll; at most one for each second between polls
	// detailPause lies between two edits that change only a cost or a reason. It is for all issues of a seat together, because
	// GitHub allows 500 writes an hour, and each edit has its thread read again.
	detailPause = time.Minute
	// maxStatusFailures in a row take about a day. The comment then stays as it is until its thread changes.
	maxStatusFailures = 300
)

// StatusDeps are what the pollers need for status comments. Without a Router there are none.
type StatusDeps struct {
	Router     *channel.Router
	Cursor     func(handle string) (_ events.CursorSnapshot, found bool) // of the seat's inbox
	Paused     func(handle string) bool
	Gauges     func(handle string) ([]budget.Gauge, error)
	Statements func(context.Context, budget.Query) ([]budget.Statement, error)
}

// statuses is what one poller knows of its status comments. All of it can be learned again from the forge, the inbox and the jobs.
type statuses struct {
	issues   map[int]*issueStatus   // those that are labelled or have work, or whose comment awaits its last edit
	mail     map[uint64]events.Mail // the issues' unsettled mail, without its data, by its position
	mailRead uint64
	detailed time.Time // when a detail was last edited
}

// An issueStatus is about the seat's status comment on one issue.
type issueStatus struct {
	comment forge.Comment // as last read or written; its ID is 0 if none is known
	shown   statusMarker  // of comment
	text    string        // for statusMarker.Text

	counts   bool // the issue did when its thread was last read
	searched bool // comment is up to date
	posting  bool // the outbox has the post
	posted   bool // that post has ended, so a comment that is missing was deleted or refused

	edited   time.Time
	failures int       // in a row
	rest     time.Time // nothing is tried before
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
	is.searched = true
	if own.ID != 0 {
		is.posting = false
		is.posted = true
	}
}

// saw notes the status comments of a thread that was read whole.
func (s *statuses) saw(t *thread) {
	is := s.of(t.issue)
	is.counts = t.unwanted() == ""
	if t.unwantedIssue() { // its comments were not read
		return
	}

	is.found(t.ownStatus(t.statuses, t.bot))
	is.failures = min(is.failures, maxStatusFailures-1)
	if !t.trusts(t.User) && t.textUnchanged() {
		is.text = t.textDigest()
	}
}

// showStatus brings the status comments up to date. It returns only the errors for which mustWait is true.
func (p *poller) showStatus(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()

	work, err := p.readWork(ctx)
	if err != nil || len(work) == 0 {
		return err
	}

	left := min(int(p.interval()/time.Second), maxStatusSteps)
	for _, step := range p.planStatus(ctx, work) {
		is := p.statuses.of(step.at.issue)
		if ctx.Err() != nil || (left == 0 && !is.posting) {
			continue
		}
		if !is.posting { // or posts that the outbox keeps trying would take the place of all edits
			left--
		}

		err := p.takeStep(ctx, step, is)
		if mustWait(err) {
			return err
		}
		p.noteStep(step.at, is, err)
	}

	return nil
}

// readWork returns the work on each issue whose status may have to change, and forgets the issues that need nothing more.
func (p *poller) readWork(ctx context.Context) (map[int]*issueWork, error) {
	work := map[int]*issueWork{}
	for issue, is := range p.statuses.issues {
		if is.unfinished() {
			work[issue] = new(issueWork)
		}
	}
	needless := func(issue int, _ *issueStatus) bool { return work[issue] == nil && p.watches[issue] == nil }
	if p.Status.Router == nil || (!p.repo.Status && len(work) == 0) {
		maps.DeleteFunc(p.statuses.issues, needless)
		return nil, nil
	}

	// Mail is settled only once its job is stored, so the inbox comes first.
	if up, err := p.readInbox(ctx); err != nil || !up {
		return nil, err
	}
	jobs := slices.SortedFunc(slices.Values(p.Records.Jobs(p.seat)), func(a, b *job.Record) int { return a.Created.Compare(b.Created) })
	p.addWork(work, jobs)
	maps.DeleteFunc(p.statuses.issues, needless)

	why := p.whyWait(jobs)
	for issue, w := range work {
		w.wanted = p.watches[issue] != nil && !p.watches[issue].unwanted
		w.why = cmp.Or(w.why, why)
	}

	return work, nil
}

// unfinished reports whether the comment needs another edit even if its issue has no work left.
func (is *issueStatus) unfinished() bool {
	awaited := is.posting || (is.posted && !is.searched)
	return is.failures < maxStatusFailures && (awaited || (is.comment.ID != 0 && !is.shown.State.final()))
}

// addWork adds the jobs and the waiting mail to their issues. Once the key is switched off, it adds no more issues.
func (p *poller) addWork(work map[int]*issueWork, jobs []*job.Record) {
	of := func(replyTo string) *issueWork {
		at, _ := parseAddress(replyTo)
		w := cmp.Or(work[at.issue], new(issueWork))
		if at.issue == 0 || !at.isIn(*p.repo) {
			return new(issueWork)
		}
		if p.repo.Status {
			work[at.issue] = w
		}

		return w
	}

	for _, j := range jobs {
		w := of(j.Baggage.ReplyTo)
		if j.Kind == events.JobSandbox {
			w.jobs = append(w.jobs, j)
		} else if j.Kind == events.JobConversation && job.Open(*j) {
			w.why = "a person has taken over"
		}
	}
	for _, m := range p.statuses.mail {
		at, _ := parseAddress(m.Baggage.ReplyTo)
		stopped := p.watches[at.issue] != nil && p.watches[at.issue].stop.endsAll(m.ID)

		w := of(m.Baggage.ReplyTo)
		hasJob := slices.ContainsFunc(w.jobs, func(j *job.Record) bool { return job.Names(j, m.ID) })
		w.mail = w.mail || (!stopped && !hasJob)
	}
}

// readInbox brings statuses.mail up to date, unless the inbox is not up. It reads each message once.
func (p *poller) readInbox(ctx context.Context) (up bool, _ error) {
	cursor, up := p.Status.Cursor(p.seat)
	if !up {
		return false, nil
	}

	s := &p.statuses
	if s.mail == nil {
		s.mail = map[uint64]events.Mail{}
	}
	settled := cursor.Read
	if len(cursor.Open) > 0 {
		settled = min(settled, cursor.Open[0].Seq-1)
	}
	s.mailRead = max(s.mailRead, settled)

	err := readOn(ctx, p.Records.Mail, p.Records.Subjects.Mail(p.seat, events.Inbox), &s.mailRead, func(msg events.Message) error {
		if m, err := events.DecodeMail(p.Records.Subjects, msg); err == nil && strings.HasPrefix(m.ID, prefix) {
			s.mail[msg.Seq] = events.Mail{ID: m.ID, Baggage: events.Baggage{ReplyTo: m.Baggage.ReplyTo}}
		}
		return nil
	})
	if err != nil {
		return false, fmt.Errorf("%w: %w", errFleet, err)
	}

	maps.DeleteFunc(s.mail, func(seq uint64, _ events.Mail) bool {
		return seq <= cursor.Read && !slices.ContainsFunc(cursor.Open, func(m events.OpenMail) bool { return m.Seq == seq })
	})

	return true, nil
}

// whyWait says why the seat begins no new work, as far as that is known.
func (p *poller) whyWait(jobs []*job.Record) string {
	gauges, _ := p.Status.Gauges(p.seat) // without them, no cap is named
	role, _ := p.Company().Role(p.seat)
	holding := slices.DeleteFunc(slices.Clone(jobs), func(j *job.Record) bool { return !job.Holds(*j) })

	switch {
	case p.Status.Paused(p.seat):
		return "the agent is paused"
	case budget.Binding(gauges) != nil:
		return "a spending cap is reached"
	case len(holding) >= role.MaxTurns() && slices.ContainsFunc(holding, func(j *job.Record) bool { return job.Runs(*j) }):
		return "the agent is busy with other work"
	}

	return ""
}

// A statusStep is what one issue needs next. Its kinds are in the order of their urgency.
type statusStep struct {
	kind   stepKind
	at     address
	marker statusMarker
	text   string
}

type stepKind int

const (
	stepState stepKind = iota // edit the state
	stepPost
	stepSearch
	stepDetail // edit anything else
)

// planStatus returns the steps that are due, the most urgent first.
func (p *poller) planStatus(ctx context.Context, work map[int]*issueWork) (steps []statusStep) {
	var refs []budget.JobRef
	for issue, w := range work {
		is := p.statuses.of(issue)
		m := w.after(is.shown)
		m.Seat = p.seat
		m.Label = labelDigest(p.repo.Label)
		m.Text = cmp.Or(is.text, m.Text)

		if kind, due := is.next(*w, m, p.repo.Status, time.Now()); due {
			steps = append(steps, statusStep{kind: kind, at: p.addressOf(issue), marker: m})
			for _, id := range m.Runs {
				refs = append(refs, budget.JobRef{Seat: p.seat, ID: id})
			}
		}
	}

	uses := make([]budget.JobUse, len(refs))
	var unread error
	if len(refs) > 0 {
		var statements []budget.Statement
		statements, unread = p.Status.Statements(ctx, budget.Query{Jobs: refs})
		for i, s := range statements {
			uses[i] = s.Job
		}
	}

	for i := range steps {
		s := &steps[i]
		s.text = statusText(s.marker, s.at, work[s.at.issue].whyQueued(), uses[:len(s.marker.Runs)], p.Company().URL)
		uses = uses[len(s.marker.Runs):]
	}
	steps = slices.DeleteFunc(steps, func(s statusStep) bool {
		return s.kind == stepDetail && (unread != nil || s.text == strings.TrimSpace(p.statuses.of(s.at.issue).comment.Body))
	})
	slices.SortFunc(steps, func(a, b statusStep) int {
		longestAgo := p.statuses.of(a.at.issue).edited.Compare(p.statuses.of(b.at.issue).edited)
		return cmp.Or(cmp.Compare(a.kind, b.kind), longestAgo, cmp.Compare(b.marker.Newest, a.marker.Newest), cmp.Compare(a.at.issue, b.at.issue))
	})

	details := 0
	if time.Since(p.statuses.detailed) >= detailPause {
		details = 1
	}
	if i := slices.IndexFunc(steps, func(s statusStep) bool { return s.kind == stepDetail }); i >= 0 {
		steps = steps[:i+details]
	}

	return steps
}

// next decides what the comment needs in order to show m. A stepDetail is needless if the text turns out the same.
func (is *issueStatus) next(w issueWork, m statusMarker, switchedOn bool, now time.Time) (_ stepKind, due bool) {
	switch {
	case now.Before(is.rest) || is.failures >= maxStatusFailures:
		return 0, false
	case is.comment.ID != 0 && (m.State != is.shown.State || m.Text != is.shown.Text):
		return stepState, true
	case is.comment.ID != 0:
		return stepDetail, now.Sub(is.edited) >= detailPause && (len(w.jobs) > 0 || w.mail) // the ledger forgets old runs
	case is.posting:
		return stepPost, true
	case !is.searched: // an earlier holder may have left it unfinished, on an issue that is no longer listed
		return stepSearch, true
	}

	return stepPost, switchedOn && is.counts && !is.posted && w.deservesStatus()
}

func (p *poller) takeStep(ctx context.Context, step statusStep, is *issueStatus) error {
	fence := func() error { return p.Fence(p.seat, p.epoch) }
	if err := fence(); err != nil {
		return fmt.Errorf("%w: %w", errFleet, err)
	}

	switch step.kind {
	case stepPost:
		post := channel.Post{Seat: p.seat, Kind: KindStatus, ID: step.at.id(KindStatus, 1), To: step.at.String(), Text: step.text, Fence: fence}
		again, _ := p.Status.Router.Post(ctx, post) // the outbox logs a post that it gives up
		is.posting = !again.IsZero()
		is.posted = again.IsZero()
		is.searched = false
		is.edited = time.Now()
	case stepSearch:
		own, shown, err := readStatus(ctx, p.client, p.seating, step.at.issue)
		if err != nil && !errors.Is(err, forge.ErrGone) && !errors.Is(err, forge.ErrTooLong) {
			return err
		}
		is.found(own, shown)
	case stepState, stepDetail:
		return p.editStatus(ctx, step, is)
	}

	return nil
}

func (p *poller) editStatus(ctx context.Context, step statusStep, is *issueStatus) error {
	is.edited = time.Now()
	if step.kind == stepDetail {
		p.statuses.detailed = is.edited
	}

	err := p.client.EditComment(ctx, is.comment.ID, step.text)
	if status := forge.Status(err); status == http.StatusNotFound || status == http.StatusGone { // somebody has deleted it
		*is = issueStatus{searched: true, posted: true}
		return nil
	}
	if err != nil {
		return err
	}

	is.comment.Body = step.text
	is.shown = step.marker

	return nil
}

// noteStep makes an issue rest for longer after each failure.
func (p *poller) noteStep(at address, is *issueStatus, err error) {
	if err == nil {
		is.failures = 0
		return
	}

	if is.failures == 0 {
		p.Log.Warn("repository_status_delayed", "seat", p.seat, "issue", at.issue, "err", err, "do", "if this lasts, check that the bot may comment on the issue")
	}
	is.rest = time.Now().Add(backoff(p.interval(), is.failures))
	is.failures++
}
