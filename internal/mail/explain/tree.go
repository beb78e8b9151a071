package explain

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// MaxListed is how many turns an explanation lists. Its cost covers the others too.
const MaxListed = 50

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
	if t.Job != nil {
		return t.Job.Asks
	}
	call, _ := t.askingCall()

	return askedIn(call)
}

// askingCall returns the call of ask or ask_all that began the turn's job.
func (t TurnFacts) askingCall() (_ events.TurnStep, found bool) {
	id := t.JobID()
	for _, a := range slices.Backward(t.Attempts) {
		for _, s := range a.Steps {
			isAsk := s.Kind == events.StepCall && (s.Tool == "ask" || s.Tool == "ask_all")
			if isAsk && id != "" && bytes.Contains(s.Output, []byte(id)) {
				return s, true
			}
		}
	}

	return events.TurnStep{}, false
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

// lacksColleagues reports whether a job that has expired has asked seats of which no turn is on record.
func (f WorkFacts) lacksColleagues(t TurnFacts) bool {
	call, found := t.askingCall()
	if t.Job != nil || !found || call.Tool != "ask_all" {
		return false
	}

	asks := askedIn(call)
	for i, a := range asks {
		if f.index(MailRef{a.To, job.QuestionID(t.JobID(), i)}) < 0 {
			return true
		}
	}

	return len(asks) == 0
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
			for n := range job.MaxQuestions {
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
