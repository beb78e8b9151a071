package turn

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// detail returns what lists of turns show beside the completion.
func (a *attempt) detail() *events.TurnDetail {
	t := a.turn
	d := &events.TurnDetail{
		Chains: appendNew(nil, t.Baggage.Chain), Conversation: t.Conversation(), Type: a.todo[0].mail.Type,
		Began: t.Began.UTC(), Usage: t.Usage, Run: a.runEnd(),
	}
	if a.suspended && d.Conversation == "" { // the job begins one
		d.Conversation = a.jobs.Suspended()
	}
	if a.due == nil { // the mail that resumes a job is only a wake-up
		for _, m := range a.todo {
			d.Chains, d.From = appendNew(d.Chains, m.mail.Baggage.Chain), appendNew(d.From, m.mail.Author())
			if t.recording != nil && m.mail.Sender != "" && m.mail.Sender == d.From[0] {
				d.Name = m.mail.SenderName
			}
			d.Root = d.Root || m.mail.Baggage.Hops == 0
		}
	}
	for _, tried := range a.box.cursor().Tried {
		if tried.Seq == a.todo[0].seq {
			d.Retries = append(d.Retries, tried)
		}
	}
	return d
}

// runEnd returns what came of the run to which the attempt has replied, if there is one.
func (a *attempt) runEnd() events.TurnRun {
	if a.jobs == nil || a.final == nil || a.next != "" {
		return events.TurnRun{}
	}

	return a.jobs.RunEnd()
}

func appendNew(list []string, s string) []string {
	if s == "" || slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}
