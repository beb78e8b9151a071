package erasure

import (
	"cmp"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/streams"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/support/identity"
)

// answerState is what one message tells about the answer to some mail.
type answerState struct {
	mail string // its id

	// Of waiting mail, and of a job that waits for that mail or has yet to post the answer.
	replyTo, replyFor string

	// Of its completion.
	batch  []string // all the mail of the turn
	next   string
	silent bool // the turn had nothing to post

	posted bool // of a post's last step: the answer was delivered, or given up
}

func answerOfMail(subjects events.Subjects, msg events.Message) answerState {
	m, _ := events.DecodeMail(subjects, msg) // unreadable mail has no reply address
	return answerState{mail: m.ID, replyTo: m.Baggage.ReplyTo, replyFor: m.Baggage.ReplyFor}
}

// answerOfPost takes only a reply or an apology for an answer, and no notice.
func answerOfPost(p events.ReplyPosted) answerState {
	return answerState{mail: p.EventID, posted: p.Kind == "" || p.Kind == "apology"}
}

func answerOfTurn(c events.TurnCompleted) answerState {
	silent := c.Next != "" || c.Outcome == events.OutcomeDone && len(c.Reply) == 0
	return answerState{mail: c.EventID, batch: c.EventIDs, next: c.Next, silent: silent}
}

// answerOfJob leaves out open jobs and takings, for which the seat's holder apologizes when it ends them.
func answerOfJob(j job.Record) answerState {
	a := answerState{replyTo: j.Baggage.ReplyTo, replyFor: j.Baggage.ReplyFor}
	switch {
	case j.Kind == events.JobContinuation:
		a.mail = j.Awaits
	case j.Taking == nil && j.Post == job.FinishedID(j.ID()):
		a.mail = j.Post
	}
	return a
}

type mailID struct{ seat, id string }

// answers is what the messages that a search has found tell about answers.
type answers struct {
	completed map[mailID]answerState
	awaited   map[mailID]bool // mail with which a finished turn's work goes on
	posted    map[mailID]bool
	others    map[string]bool // senders who had a turn together with the customer
	shared    map[string]bool // the chains of those turns
}

// Apologies returns mail for each answer that the erasure takes from other senders: one of a finished turn that they shared
// with the customer, or of the work that followed from it. Such an answer may quote her, so it is never sent. Call Apologies after
// Take.
func (s *Search) Apologies() []events.Mail {
	if s.kind != events.EraseSender {
		return nil
	}

	all := s.answers()
	due := map[string]events.Mail{}
	for _, c := range s.candidates {
		id, owed := all.owedBy(c)
		recipient := identity.Recipient(c.answer.replyTo)
		if !owed || s.is(events.EraseSender, recipient) {
			continue
		}

		m := job.Apology(c.Seat, id, c.Conversation, events.Baggage{ReplyTo: c.answer.replyTo, ReplyFor: c.answer.replyFor})
		if all.others[recipient] || slices.Contains(c.Senders, recipient) { // so that his own erasure finds it
			m.Sender = recipient
		}
		due[m.ID] = m
	}

	return slices.SortedFunc(maps.Values(due), func(a, b events.Mail) int { return cmp.Compare(a.ID, b.ID) })
}

func (s *Search) answers() answers {
	all := answers{
		completed: map[mailID]answerState{}, awaited: map[mailID]bool{}, posted: map[mailID]bool{},
		others: map[string]bool{}, shared: map[string]bool{},
	}
	for _, c := range s.candidates {
		mail := mailID{c.Seat, c.answer.mail}
		if c.answer.posted {
			all.posted[mail] = true
		}
		if !c.taken || c.Place != streams.Completions {
			continue
		}

		all.completed[mail] = c.answer
		all.awaited[mailID{c.Seat, c.answer.next}] = true
		for _, sender := range s.othersIn(c) {
			all.others[sender] = true
			for _, chain := range c.Chains {
				all.shared[chain] = true
			}
		}
	}

	return all
}

// othersIn returns the senders, but for seats, whom a message names beside the customer.
func (s *Search) othersIn(c *candidate) []string {
	if !c.mixed {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Senders), func(sender string) bool {
		return s.is(events.EraseSender, sender) || s.IsSeat != nil && s.IsSeat(sender)
	})
}

// owedBy reports whether a message shows that shared work has yet to post an answer. id is the same for all that show it.
func (all answers) owedBy(c *candidate) (id string, owed bool) {
	waits := c.taken && c.answer.mail != "" && c.answer.replyTo != ""
	shared := c.SharedJob != "" || slices.ContainsFunc(c.Chains, func(chain string) bool { return all.shared[chain] })
	if !waits || !shared {
		return "", false
	}

	mail := mailID{c.Seat, c.answer.mail}
	turn, completed := all.completed[mail]
	batch := append([]string{mail.id}, turn.batch...)
	posted := slices.ContainsFunc(batch, func(id string) bool { return all.posted[mailID{c.Seat, id}] })
	begun := completed || all.awaited[mail] || c.Place == streams.Jobs

	return slices.Max(batch), begun && !turn.silent && !posted
}
