package turn

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// Brief sets the turn's Briefing. now is in the company's zone. postedIn completes the sentence "Your answer goes to",
// as "a visitor in the web chat" does, and is "" if the reply is not posted.
func (t *Turn) Brief(now time.Time, postedIn string, isSeat func(handle string) bool) {
	t.Briefing = runner.Briefing{
		Now: now.Format(time.RFC3339), Weekday: now.Weekday().String(), Timezone: now.Location().String(),
		Readers: cmp.Or(t.deliveredTo(postedIn), t.keptFor(isSeat)),
	}
	backToSender := postedIn != "" && len(t.Questions.Owed) == 0 && slices.Equal(t.People(), []string{t.Baggage.ReplyTo})
	t.AnswersWriter = backToSender || t.Briefing.Readers == callerReads
}

// deliveredTo says to whom the node passes the reply on; "" for nobody.
func (t *Turn) deliveredTo(postedIn string) string {
	var said, seats []string
	if postedIn != "" {
		said = append(said, "Your answer goes to "+postedIn+". It must be text, written for whoever reads it there, without notes to yourself.")
	}
	for _, q := range t.Questions.Owed {
		seats = append(seats, q.From)
	}
	switch seats = slices.Compact(slices.Sorted(slices.Values(seats))); {
	case len(seats) == 1:
		said = append(said, "Your answer is sent to the seat that asked: "+seats[0]+".")
	case len(seats) > 1:
		said = append(said, "Your answer is sent to each of the seats that asked: "+strings.Join(seats, ", ")+".")
	}
	return strings.Join(said, " ")
}

// keptFor says who reads a reply that is only recorded. A node cannot tell whether a caller waits, so it rules that
// out only for mail that the company itself made.
func (t *Turn) keptFor(isSeat func(handle string) bool) string {
	began := t.Events
	if t.Resume != nil && len(t.Resume.Events) > 0 {
		began = t.Resume.Events
	}
	fromCaller := func(e runner.TriggerEvent) bool {
		switch {
		case e.Actor != "":
			return true
		case strings.HasPrefix(e.ID, "schedule:"), strings.HasPrefix(e.ID, "hook:"):
			return false
		}
		return !isSeat(e.Sender) || t.Questions.Asked > 0 // a seat's answer does not say who began the work
	}
	if slices.ContainsFunc(began, fromCaller) {
		return callerReads
	}

	return runner.NobodyWaits
}

const callerReads = "Whoever sent the mail that began this work may be waiting for your answer, or read it later. Write it for them."
