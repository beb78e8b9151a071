package sim

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// question is one that a seat asked another.
type question struct {
	asker, text string
	// answers holds the ids of its answers. Copies under one id are harmless: the asker's ledger lets one through.
	answers map[string]bool
	// excused is set if the company lacked the asker while it waited, so that an answer had nowhere to go, or if it was
	// erased or cancelled.
	excused bool
}

func (q *question) open() bool { return len(q.answers) == 0 && !q.excused }

// Mailed takes in the next message of MAIL, whether or not its sender learned that it was stored. It pairs answers
// with questions by the question's text, which agents must make unique, and so does not rely on the product's ids.
func (j *Judge) Mailed(m events.Mail, seq uint64, at time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.arrivals[seq], j.mails[seq] = at, letter{m.Handle, m.ID}
	if l := j.mails[seq]; j.takings.first[l] == 0 {
		j.takings.first[l], j.takings.in[l] = seq, m.Conversation
	}
	if j.takings.in[j.mails[seq]] != m.Conversation {
		j.contested[seq] = true
	}
	j.erased.chains[j.mails[seq]] = m.ChainAt(seq)

	var data struct{ Question string }
	if json.Unmarshal(m.Data, &data) != nil || data.Question == "" {
		return
	}
	switch m.Type {
	case events.A2ARequest:
		if l := (letter{m.Handle, m.ID}); j.questions[l] == nil {
			j.tally.Questions++
			excused := !j.hasSeat(m.Source) || j.erased.has(l) || j.cancelled.has(m.ChainAt(seq))
			j.questions[l] = &question{asker: m.Source, text: data.Question, answers: map[string]bool{}, excused: excused}
		}
	case events.A2AMessage:
		for l, q := range j.questions {
			if l.seat == m.Source && q.asker == m.Handle && q.text == data.Question {
				q.answers[m.ID] = true
				if !m.AnswersJob() { // a job takes its answers without a turn or a completion
					j.sent = append(j.sent, post{letter{m.Handle, m.ID}, seq, at})
				}
			}
		}
	}
}

func (j *Judge) hasSeat(handle string) bool {
	return slices.ContainsFunc(j.roster, func(s events.RosterSeat) bool { return s.Handle == handle })
}

func (j *Judge) applied(e events.CompanyApplied) {
	j.roster = e.Seats
	for _, q := range j.questions {
		q.excused = q.excused || !j.hasSeat(q.asker)
	}
}

// checkAnswers checks that each question got exactly one answer.
func (j *Judge) checkAnswers() {
	for l, q := range j.questions {
		if q.open() || len(q.answers) > 1 {
			j.fault("question %s of %s to %s got %d answers: %v", l.id, q.asker, l.seat, len(q.answers), slices.Sorted(maps.Keys(q.answers)))
		}
	}
}

// ChooseDrop picks waiting mail for an operator to drop: the newest question, else the newest mail. That mail may
// then be parked with attempts left. seq is 0 if nothing waits.
func (j *Judge) ChooseDrop() (seat string, seq uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	var chosen post
	for _, m := range j.sent {
		_, taken := j.drops[m.seq]
		if !taken && !j.settled(m.letter) && (j.questions[m.letter] != nil || j.questions[chosen.letter] == nil) {
			chosen = m
		}
	}
	j.drops[chosen.seq] = time.Time{}
	return chosen.seat, chosen.seq
}

// Dropped takes in that a node confirmed a drop: no turn may begin on that mail any more.
func (j *Judge) Dropped(seq uint64, at time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.drops[seq] = at
}
