package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// jobHistory is what the log has said of one job.
type jobHistory struct {
	events.JobRecorded           // the newest
	created, changed   time.Time // when the first record landed, and the first in this state
	caller             string    // the run that recorded the approved call
	gone               bool      // the newest record was erased
}

// resumedJob returns the job that a mail id resumes, or nil.
func (j *Judge) resumedJob(mail string) *jobHistory {
	return j.jobs[strings.TrimSuffix(mail, ".finished")]
}

func (j *Judge) jobRecorded(e events.JobRecorded, at time.Time) {
	if e.Kind == events.JobContinuation {
		return
	}
	h := j.jobs[e.ID()]
	if h == nil {
		h = &jobHistory{created: at}
		j.jobs[e.ID()] = h
		j.tally.Jobs++
	}
	if h.Change == e.Change { // stored twice after a lost acknowledgement
		return
	}
	for epoch := range j.memoryOf(e.Handle).opened {
		if epoch > e.Epoch {
			j.fault("at %s epoch %d changed %s, although epoch %d had the seat", clockOf(at), e.Epoch, e.ID(), epoch)
		}
	}

	heard := e.Taking != nil && e.Taking.Answer.ID != "" // a reply that arrives after an escalation has lapsed still answers it
	otherOutcome := h.Outcome != "" && e.Outcome != h.Outcome && !heard
	otherEnd := h.End != "" && e.End != h.End
	if otherEnd || otherOutcome || h.Approved && !e.Approved {
		j.fault("at %s %s went back on what was decided: from %+v to %+v", clockOf(at), e.ID(), h.JobRecorded, e)
	}
	if timeIsOver(e) && !timeIsOver(h.JobRecorded) && at.Before(e.Due) {
		j.fault("at %s the time of %s was over, which lasts until %s", clockOf(at), e.ID(), clockOf(e.Due))
	}
	if e.Sandbox.Launch > h.Sandbox.Launch {
		j.checkNotTaken(e.Handle, e.Conversation, "a launch of "+e.ID(), at)
	}
	if e.Taking != nil {
		j.takingRecorded(h.JobRecorded, e, at)
	}
	if h.State != e.State {
		h.changed = at
	}
	h.JobRecorded = e
	h.gone = false
}

// timeIsOver reports whether a timer has fired, or questions have stopped waiting for their answers.
func timeIsOver(e events.JobRecorded) bool {
	return e.Overdue || (e.Kind == events.JobTimer && e.Outcome != "" && e.Outcome != events.JobAnswered)
}

// callBegun checks that a call which needs approval has one, and that no other run has used it.
func (j *Judge) callBegun(e events.CallBegun, at time.Time) {
	h := j.resumedJob(e.EventIDs[0])
	if h == nil || h.Tool != e.Tool || e.Tool == "ask" && e.Recipient() == e.Handle { // it wakes nobody, and is refused
		return
	}
	if h.Kind == events.JobQuestions { // its Tool is the call that it came from
		return
	}
	if !h.Approved || h.caller != "" && h.caller != e.Run {
		j.fault("at %s the call of %s was made without an unused approval", clockOf(at), h.ID())
	}
	h.caller = e.Run
}

// beganBesideJobs checks that a turn begins neither behind a running job of its conversation (S2) nor on mail that a job consumed.
func (j *Judge) beganBesideJobs(d Deed) {
	for id, h := range j.jobs {
		if h.Handle != d.Seat || j.slept(d.Owner, h.created, d.At) {
			continue
		}
		if h.ranAt(d.At) && (d.Conversation != "" && d.Conversation == h.Conversation || j.widest(d, time.Time{}) == 1) {
			j.fault("%v while %s was running", d, id)
		}
		if h.created.Before(d.At) && len(h.Mail) > 0 && slices.ContainsFunc(d.Mails, func(m string) bool { return slices.Contains(h.Mail[0].EventIDs, m) }) {
			j.fault("%v, and %s had consumed that mail", d, id)
		}
	}
}

func (h *jobHistory) ranAt(t time.Time) bool {
	return h.State == events.JobRunning && h.changed.Before(t)
}

// sandboxesBeside returns the jobs that took places of the seat when a turn began. The resume of a sandbox takes
// over that one's place, also if the seat has fewer by now.
func (j *Judge) sandboxesBeside(o overlap) (ids []string) {
	if len(o.Mails) > 0 {
		if h := j.resumedJob(o.Mails[0]); h != nil && h.Kind == events.JobSandbox {
			return nil
		}
	}
	for id, h := range j.jobs {
		if h.Handle == o.Seat && h.ranAt(o.At) && !j.slept(o.Owner, h.created, o.At) {
			ids = append(ids, id)
		}
	}
	return ids
}

// OpenJobs returns the newest records of the jobs that are not over, the oldest first.
func (j *Judge) OpenJobs() (open []events.JobRecorded) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, h := range j.jobs {
		if !h.gone && (!h.Closed || len(h.Stop) > 0 || owesMessages(h.JobRecorded)) {
			open = append(open, h.JobRecorded)
		}
	}
	slices.SortFunc(open, func(a, b events.JobRecorded) int { return a.Created.Compare(b.Created) })
	return open
}
