package explain

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

const (
	// MaxListed is how many turns an explanation lists. Its cost covers the others too.
	MaxListed = 50
	// maxQuestions is how many questions one job can have.
	maxQuestions = 32
)

// A Lead is mail that a turn may have caused.
type Lead struct {
	MailRef
	Sent bool // it is known to exist
}

// Leads lists the turn's mail to other seats, then the questions of its job, and last the mail that continues its work.
func (t TurnFacts) Leads() (leads []Lead) {
	for _, m := range t.Sent() {
		leads = append(leads, Lead{m, true})
	}
	for i, a := range t.asks() {
		leads = append(leads, Lead{MailRef{a.To, job.QuestionID(t.JobID(), i)}, a.Sent})
	}

	return append(leads, Lead{MailRef: t.Next()})
}

// asks returns whom the turn's job has asked. Without the job's record, only the call that began the job tells, and that
// may have asked a person.
func (t TurnFacts) asks() []events.JobAsk {
	id := t.JobID()
	switch {
	case t.Job != nil:
		return t.Job.Asks
	case id == "":
		return nil
	}

	for _, a := range slices.Backward(t.Attempts) {
		for _, s := range a.Steps {
			isAsk := s.Kind == events.StepCall && (s.Tool == "ask" || s.Tool == "ask_all")
			if isAsk && bytes.Contains(s.Output, []byte(id)) {
				return askedIn(s)
			}
		}
	}

	return nil
}

func askedIn(call events.TurnStep) (asks []events.JobAsk) {
	var args struct {
		To        string
		Questions []struct{ To string }
	}
	_ = json.Unmarshal(call.Input, &args) // arguments that were cut name nobody
	if args.To != "" {
		return []events.JobAsk{{To: args.To}}
	}

	for _, q := range args.Questions {
		asks = append(asks, events.JobAsk{To: q.To})
	}

	return asks
}

// parents returns for each turn the id of the mail whose turn caused it, or "". That turn comes before it.
func (f WorkFacts) parents() []string {
	parents := make([]string, len(f.Turns))
	causes := map[MailRef]string{}
	note := func(m MailRef, cause string) {
		if causes[m] == "" {
			causes[m] = cause
		}
	}

	for i, t := range f.Turns {
		for _, id := range append([]string{t.ID}, t.Mail()...) {
			if parents[i] == "" {
				parents[i] = cmp.Or(causes[MailRef{t.Handle, id}], causes[MailRef{ID: id}])
			}
		}
		for _, lead := range t.Leads() {
			note(lead.MailRef, t.ID)
		}
		if id := t.JobID(); id != "" && t.Job == nil { // the ids of its questions tell, even if nothing says whom it has asked
			for n := range maxQuestions {
				note(MailRef{ID: job.QuestionID(id, n)}, t.ID)
			}
		}
	}

	return parents
}

// listed returns the bounds of the turns that are listed: the first ones, or else those from the one that was asked about.
func (f WorkFacts) listed() (from, to int) {
	if i := f.index(f.Asked); i >= MaxListed {
		from = i
	}
	return from, min(from+MaxListed, len(f.Turns))
}
