package audit

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// completionsStay is the least time after which a completion has expired, and its mail may run again.
const completionsStay = 7*24*time.Hour - skew

// work is what the auditor remembers of recent completions, posts, charges and attempts. Keys are fingerprints.
type work struct {
	completed recent[uint64, int64] // the broker's stamp, in Unix seconds
	posts     recent[uint64, post]
	charges   recent[uint64, charge]
	runs      recent[uint64, run]
	steps     recent[uint64, uint64]
}

type post struct {
	step  int
	ended bool
	at    int64 // the broker's stamp, in Unix seconds
}

// charge is the newest record of an attempt's totals.
type charge struct {
	writer, total uint64 // fingerprints
	number        int
}

// run is an attempt at a turn.
type run struct {
	head     uint64 // a fingerprint of what names it
	revision uint64 // under which it started; 0: unknown
	last     int    // the number of the step that ended it; 0: none has

	requester events.Requester
}

func expired(stamp int64, now time.Time) bool { return now.Sub(time.Unix(stamp, 0)) >= completionsStay }

// completedOnce judges that the ledger has a mail once (K1).
func (a *Auditor) completedOnce(rec events.Recorded, handle string) {
	key := fingerprint(rec.Subject)
	if first, seen := a.work.completed.get(key); seen && !expired(first, rec.At) {
		a.violation(events.SeatLease(handle), RuleCompletion, "a mail was completed a second time under %s", rec.Subject)
	}
	a.work.completed.put(key, rec.At.Unix())
}

// posted judges a step of a post: steps rise, a message follows an attempt, and nothing follows the end.
func (a *Auditor) posted(rec events.Recorded, b events.ReplyBody) {
	end, ends := rec.Event.(events.ReplyPosted)
	name, key := events.SeatLease(b.Handle), fingerprint(strings.TrimSuffix(rec.Subject, b.Key))
	before, seen := a.work.posts.get(key)
	switch seen = seen && !expired(before.at, rec.At); {
	case seen && before.ended:
		a.violation(name, RulePost, "the post for event %q takes step %d, although it had ended", b.EventID, b.Step())
		return
	case seen && b.Step() <= before.step:
		a.violation(name, RulePost, "the post for event %q takes step %d after step %d", b.EventID, b.Step(), before.step)
	case ends && end.Why == "" && b.Step() == 1:
		a.violation(name, RulePost, "the post for event %q arrived without an attempt", b.EventID)
	}
	a.work.posts.put(key, post{b.Step(), ends, rec.At.Unix()})
}

// byHolder judges a record that names no epoch: its writer has held the seat. It may be stored after that tenure.
func (a *Auditor) byHolder(rec events.Recorded, rule Rule, handle, what string) bool {
	name := events.SeatLease(handle)
	l := a.lease(name)
	i, held := l.newest[rec.Meta.Source]
	if !held {
		a.noTenure(rec, name, rule, "%s was written by %q, which never held the seat", what, rec.Meta.Source)
	} else if ended := l.tenures[i].ended; ended != 0 && rec.At.Sub(time.Unix(0, ended)) > skew {
		a.note(name, NoteLate, "%s is stamped long after the last tenure of %s had ended", what, rec.Meta.Source)
	}
	return held
}

// noTenure reports a record whose tenure FLEET does not show: as a violation if FLEET would have to.
func (a *Auditor) noTenure(rec events.Recorded, name events.Lease, rule Rule, format string, args ...any) {
	if a.lease(name).holes || !a.fleetReaches(rec) {
		a.note(name, NoteUnseen, format+" in this history", args...)
		return
	}
	a.violation(name, rule, format, args...)
}

// proxyCount matches the attempt under which the model proxy of a launch is charged.
var proxyCount = lazy.Regexp(`^job-\w+\.\d+\.sb-\w+\.usage$`)

// charged judges an attempt's totals: a holder of the seat wrote them all, and a number has one total.
func (a *Auditor) charged(rec events.Recorded, e events.UsageCharged) {
	ofLaunch := strings.HasPrefix(e.Attempt, events.JobRecorded{}.ID())
	if proxyCount.MatchString(e.Attempt) { // the waiter and the sandbox's own node charge it too
		return
	}
	if !a.byHolder(rec, RuleUsage, e.Handle, "a charge") || ofLaunch {
		return // each holder may charge the launch of a job again
	}
	key, now := fingerprint(e.Handle, e.Attempt), charge{fingerprint(rec.Meta.Source), fingerprint(e.Total), e.Number}
	switch before, seen := a.work.charges.get(key); {
	case seen && now.writer != before.writer:
		a.violation(events.SeatLease(e.Handle), RuleUsage, "%s charged the attempt %q, which another process began", rec.Meta.Source, e.Attempt)
	case now.number == before.number && now.total != before.total:
		a.violation(events.SeatLease(e.Handle), RuleUsage, "charge %d of the attempt %q has two different totals", e.Number, e.Attempt)
	case now.number > before.number:
		a.work.charges.put(key, now)
	}
}

// stepped judges steps of an attempt: a tenure that existed wrote them, and a step that is stored twice is the same.
func (a *Auditor) stepped(rec events.Recorded, e events.TurnRecorded) {
	name, key := events.SeatLease(e.Handle), fingerprint(e.Handle, e.Run)
	head := fingerprint(e.Epoch, e.Owner, e.WorkKey, e.Attempt)
	r, seen := a.work.runs.get(key)
	switch {
	case !a.lease(name).claimedAt(e.Epoch, e.Owner):
		a.noTenure(rec, name, RuleSteps, "steps name epoch %d of %s, which never claimed it", e.Epoch, e.Owner)
		return
	case rec.Meta.Source != e.Owner:
		a.violation(name, RuleSteps, "steps were written by %q on the tenure of %s", rec.Meta.Source, e.Owner)
		return
	case e.Part != events.PartJoined && e.Work != events.TurnToken(e.WorkKey):
		a.violation(name, RuleSteps, "steps of the run %q are stored with another turn's", e.Run)
		return
	case seen && r.head != head:
		a.violation(name, RuleSteps, "the run %q began as another attempt, or on another tenure", e.Run)
		return
	}
	r.head = head
	for _, s := range e.Steps {
		at, content := fingerprint(key, s.Number), fingerprint(s)
		if first, again := a.work.steps.get(at); again {
			if first != content {
				a.violation(name, RuleSteps, "the run %q has two different steps %d", e.Run, s.Number)
			}
			continue
		}
		a.work.steps.put(at, content)
		a.step(rec, e, &r, s)
	}
	a.work.runs.put(key, r)
}

func (a *Auditor) step(rec events.Recorded, e events.TurnRecorded, r *run, s events.TurnStep) {
	name := events.SeatLease(e.Handle)
	switch {
	case r.last > 0 && s.Number > r.last:
		a.violation(name, RuleSteps, "the run %q takes step %d, although it ended with step %d", e.Run, s.Number, r.last)
	case s.Kind == events.StepStarted && a.neverApplied(rec, s.Revision):
		a.violation(name, RuleSteps, "the run %q started under revision %d, which had not been applied", e.Run, s.Revision)
	case s.Kind == events.StepStarted:
		r.revision, r.requester = s.Revision, s.Requester
	case s.Kind == events.StepEnded:
		r.last = s.Number
	case s.Kind == events.StepCall && s.Approved:
		a.approvedStep(rec, e, s)
		a.forbiddenStep(rec, e, r, s)
	case s.Kind == events.StepCall:
		a.forbiddenStep(rec, e, r, s)
	}
}
