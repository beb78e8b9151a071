package evidence

import (
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// NoteRepeated is the note on a job that has a call in each of two chapters. It breaks no rule, since a restored fleet
// does not know what became of the jobs in its backup. But a customer may have been paid twice.
const NoteRepeated audit.Rule = "repeated_call"

// repeats finds such jobs, which no chapter's own audit can see. A backup can be of any age, so it remembers a few
// dozen bytes for every approved call before the last chapter.
type repeats struct {
	chapters, current int32 // how many there are, and the one being read, from 1

	used     map[callID]use // by the id of the job
	refused  map[callID]bool
	suspects []suspect
}

type use struct {
	call    callID
	chapter int32
}

// A suspect is a repeat unless one of its calls turns out to be refused.
type suspect struct {
	first, second callID
	note          audit.Finding
}

func (r *repeats) add(subjects events.Subjects, chapter string, m events.Message) {
	rec, err := events.Decode(subjects, m)
	if err != nil {
		return // the chapter's audit reports it
	}
	switch e := rec.Event.(type) {
	case events.CallAttested:
		r.attest(chapter, m.Seq, e)
	case events.CallConcluded:
		if e.Outcome == events.CallRefused {
			r.refused[idOf(e.Run, e.Number)] = true
		}
	default:
	}
}

func (r *repeats) attest(chapter string, position uint64, e events.CallAttested) {
	call := idOf(e.Run, e.Number)
	job := idOf(e.Handle+" "+e.Approval.Job, 0)
	before, used := r.used[job]
	if e.Approval.Job == "" || r.refused[call] || before.call == call {
		return
	}

	used = used && !r.refused[before.call]
	if used && before.chapter != r.current {
		r.suspects = append(r.suspects, suspect{before.call, call, audit.Finding{
			Stream: events.StreamFleet, Seq: position, Seat: events.SeatLease(e.Handle).String(), Rule: NoteRepeated,
			Message: fmt.Sprintf("chapter %s: %s was called for %s, which has another call in an earlier chapter; check whether both took effect", chapter, e.Tool, e.Approval.Job),
		}})
	}
	if !used && r.current < r.chapters {
		r.used[job] = use{call, r.current}
	}
}

// notes has one note for each second call.
func (r *repeats) notes() (notes []audit.Finding) {
	noted := map[callID]bool{}
	for _, s := range r.suspects {
		if !r.refused[s.first] && !r.refused[s.second] && !noted[s.second] {
			noted[s.second] = true
			notes = append(notes, s.note)
		}
	}
	return notes
}
