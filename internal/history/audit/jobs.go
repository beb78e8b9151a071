package audit

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
)

// jobFacts are the parts of a job's record that no later version may take back. The stream keeps only the newest
// versions, so rules hold between any two, and not only between neighbours.
type jobFacts struct {
	kind          events.JobKind
	end           events.JobEnd
	created       time.Time
	tool          string
	call          string // see approval.CallOf
	requested     string // the same for the call that was asked for, which only its approval may replace
	inline        bool   // call was made from the arguments, and not from the digests of their parts
	launch, round int
	conversation  string
	push          events.JobPush
	returned      bool // it gave a conversation to a person, who has it no more
	due           time.Time
	fired         bool     // it is a timer whose time has come
	questions     uint64   // the fingerprint of its questions to seats
	answers       []uint64 // those of their answers; 0 for none

	approved, denied bool
	void             bool // its approval was taken back before the call
	spent            bool
	by               string
	authority        events.JobAuthority
	decidedAt        time.Time
	gist             uint64 // of the decision
	unsent           events.CallRef
}

// jobHistory is what the auditor knows of one job.
type jobHistory struct {
	jobFacts
	versions  int
	newest    place  // of those versions
	unasked   place  // of the first version, if that is approved already
	calledRun string // the attempt that made its call
	stepped   bool   // TURNS has shown that call
}

func factsOf(j job.Record) jobFacts {
	f := jobFacts{
		kind: j.Kind, end: j.End, created: j.Created, tool: j.Tool, call: approval.CallOf(j), requested: approval.RequestOf(j), inline: len(j.Args.Bytes) > 0,
		launch: j.Sandbox.Launch, round: j.Round, approved: j.Approved, denied: j.Outcome == events.JobDenied, spent: j.Spent,
		push: j.Push, conversation: j.Conversation, returned: j.Taking != nil && !job.Taken(j),
		due: j.Due, fired: j.Kind == events.JobTimer && j.Outcome == events.JobDone,
	}
	for _, a := range j.Asks {
		var answer uint64
		if a.Settled() {
			answer = valuePrint(0, a.Failed, a.Reply)
		}
		f.questions = valuePrint(f.questions, a.To, a.Question)
		f.answers = append(f.answers, answer)
	}
	if j.Kind == events.JobApproval {
		f.void = !j.Approved && j.Outcome == events.JobFailed
		f.by, f.authority = j.By, j.Authority
		f.decidedAt = j.Decided
		f.gist = gist(copyOf(j))
		f.unsent = j.Unsent
	}
	return f
}

// valuePrint returns the fingerprint of a number, a text and a value of a job.
func valuePrint(n uint64, text string, v events.JobData) uint64 {
	data, parts := job.Inline(v)
	return quickprint(n, append([]string{text, string(data)}, parts...)...)
}

func (f jobFacts) decided() bool { return f.approved || f.denied || f.void }

// stripped reports whether j is what a retirement leaves of a job.
func stripped(j job.Record) bool { return j.End == events.JobSeatRemoved && len(j.Mail) == 0 }

// job checks a version of a job: the tenure that had the seat's memory wrote it (F1), and it undoes nothing.
func (a *Auditor) job(rec events.Recorded, e job.Record) {
	t, _ := a.rests(RuleMemory, claimOf{e.Handle, e.Epoch, e.Owner, rec.Meta})
	a.changed(rec, e.Handle, "changed "+e.ID())
	if e.Kind == events.JobContinuation {
		return
	}
	jobs, now := a.memory(e.Handle).jobs, factsOf(e)
	h, seen := jobs[e.Key]
	if !seen {
		h = &jobHistory{jobFacts: now}
		if jobs[e.Key] = h; now.approved && !stripped(e) {
			h.unasked = a.at
		}
	}
	before := h.jobFacts
	if stripped(e) {
		now.call, now.requested, now.inline, now.launch, now.round = before.call, before.requested, before.inline, before.launch, before.round
		now.push = before.push
		now.due, now.questions, now.answers = before.due, before.questions, before.answers
	}

	h.jobFacts = now
	h.newest = a.at
	h.versions++
	if e.Taking != nil {
		a.taking(rec.Seq, e, before.returned)
	}
	wrong := cmp.Or(now.contradiction(before), now.redecision(before), now.rewait(before))
	due := e.Due
	if !seen { // it may be a later version than the one that fired, with another node's time
		due = due.Add(-skew)
	}
	if now.fired && (!seen || !before.fired) && e.Since.Before(due) {
		wrong = "ended, before its time, the wait of"
	}
	if e.Outcome == events.JobMade && !e.Spent {
		wrong = "made the unapproved call of"
	}
	switch {
	case wrong != "":
		h.unasked = place{}
		a.violation(events.SeatLease(e.Handle), RuleMemory, "epoch %d of %s %s %s", e.Epoch, e.Owner, wrong, e.ID())
	case now.decided() && !before.decided():
		a.jobDecided(rec, e, &t)
	case now.decided() && !seen:
		a.jobDecided(rec, e, nil)
	}
}

func (f jobFacts) contradiction(before jobFacts) string {
	approvedSince := !before.decided() && (f.approved || f.void)
	switch {
	case before.end != "" && f.end != before.end:
		return "changed the end of"
	case f.kind != before.kind || !f.created.Equal(before.created):
		return "put another job in the place of"
	case f.requested != before.requested || f.tool != before.tool, f.call != before.call && !approvedSince:
		return "changed the call of"
	case f.launch < before.launch:
		return "went back to an earlier launch of"
	case f.round < before.round:
		return "went back to an earlier round of"
	case f.launch == before.launch && !continuesPush(f.push, before.push):
		return "changed the recorded push of"
	}

	return ""
}

// rewait describes a forbidden change to the due time, the questions or the answers of a job, or returns "".
func (f jobFacts) rewait(before jobFacts) string {
	stays := func(was, is uint64) bool { return was == 0 || is == was }
	switch {
	case !f.due.Equal(before.due):
		return "changed the due time of"
	case f.questions != before.questions:
		return "changed the questions of"
	case !slices.EqualFunc(before.answers, f.answers, stays):
		return "changed an answer of"
	}

	return ""
}

// continuesPush reports whether two versions of one launch name the same branch and commits.
func continuesPush(p, before events.JobPush) bool {
	sameStart := p.Ref == before.Ref && p.Old == before.Old && p.Start == before.Start
	return sameStart && (before.New == "" || p.New == before.New)
}

// redecision says how f breaks the rule that one decision allows one call.
func (f jobFacts) redecision(before jobFacts) string {
	switch {
	case before.approved && !f.approved && !f.void, before.denied && (!f.denied || f.approved), before.void && !f.void:
		return "reversed the decision about"
	case f.spent && !f.approved:
		return "made the unapproved call of"
	case before.spent && !f.spent && (f.unsent == before.unsent || f.unsent.Run == ""):
		return "allowed a second call of"
	case before.decided() && (f.authority != before.authority || before.by != "" && f.by != before.by),
		before.decided() && !f.decidedAt.Equal(before.decidedAt):
		return "decided a second time about"
	case before.end != "" && f.decided() != before.decided():
		return "decided after the end of"
	case f.approved && f.kind != events.JobApproval:
		return "approved what is no call:"
	}
	return ""
}

// requestsThere judges the approvals whose request the history lacks. The stream drops a job's oldest versions first:
// for newer ones, for foreign messages, and all of them after its end.
func (a *Auditor) requestsThere() {
	for _, handle := range slices.Sorted(maps.Keys(a.memories)) {
		jobs, name := a.memories[handle].jobs, events.SeatLease(handle)
		for _, key := range slices.Sorted(maps.Keys(jobs)) {
			h, id := jobs[key], job.Record{Key: key}.ID()
			if !h.decided() {
				a.undecided(handle, id, h)
			}

			dropped := h.end != "" || a.lacks(events.StreamMemories, h.newest.seq) || a.report.ForeignCount > 0
			switch a.at = h.unasked; {
			case h.unasked.seq == 0 || h.versions >= events.RowVersions:
			case 0 < a.firstGap && a.firstGap < h.unasked.seq && dropped:
				a.note(name, NoteEvidence, "%s is approved, and its request is not in the history: that it waited for a person cannot be proven", id)
			default:
				a.violation(name, RuleApproval, "%s is approved, and never waited for a person", id)
			}
		}
	}
}
