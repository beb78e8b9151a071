package sim

import (
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// erased is the work that erasures have named in the event log. Nobody owes it a turn, an answer or a memory.
type erased struct {
	tokens   map[string]bool   // of chains and of mail
	chains   map[letter]string // of all mail, erased or not
	episodes map[letter]bool   // by seat and key; a late copy may store one again, until the next search
}

func (e erased) has(l letter) bool {
	return len(e.tokens) > 0 && (e.tokens[events.MailToken(l.seat, l.id)] || e.tokens[events.ChainToken(e.chains[l])])
}

func (j *Judge) erasureFound(e events.ErasureFound) {
	for _, token := range e.Chains {
		j.erased.tokens[token] = true
	}
	for _, token := range e.Mail {
		j.erased.tokens[token] = true
	}
	for l, q := range j.questions {
		q.excused = q.excused || j.erased.has(l)
	}
}

// movedOn reports whether a completion only leads from a taking to its successor.
func (j *Judge) movedOn(e events.TurnCompleted) bool {
	from := j.resumedJob(e.EventID)
	return from != nil && e.Next == job.FinishedID(job.Record{Key: job.SuccessorKey(from.Key)}.ID())
}

// Erased takes in that a node has erased an event from the broker.
func (j *Judge) Erased(r events.Recorded, at time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()

	switch e := r.Event.(type) {
	case events.JobRecorded:
		j.jobErased(e, at)
	case events.EpisodeRecorded:
		j.erased.episodes[letter{e.Handle, e.Key}] = true
	case events.MemoryEvent:
		if len(j.erased.tokens) > 0 {
			j.memoryOf(e.Row().Handle).erased[r.Seq] = true
		}
	}
}

// jobErased ends a job whose newest record is gone. On a seat without a holder, an erasure records no end first.
func (j *Judge) jobErased(e events.JobRecorded, at time.Time) {
	h := j.jobs[e.ID()]
	if h == nil || h.Change != e.Change {
		return
	}

	if x := j.takings.find(func(x *taking) bool { return x.id == e.ID() && x.until.IsZero() }); x != nil {
		x.until = at
	}
	h.State = events.JobEnded
	h.gone = true
}
