package finder

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// keptMail is a message of a taking: mail that is kept for a person, or her reply.
type keptMail struct {
	id, sender, chain string
	root              bool // it began its chain
}

// taking reads the messages of a job that gives a conversation to a person. The job belongs to each customer who has
// mail in it. Unlike the mail of other jobs, each message stays its sender's alone: when one customer is erased, the mail
// of the others goes to a successor.
func (t *Trace) taking(j events.JobRecorded) {
	t.several, t.Scope = true, "" // its messages may have other scopes than the job
	t.first = j.Sender
	t.firstChain = j.Baggage.Chain

	for _, m := range j.Taking.Messages {
		own := events.Mail{Handle: t.Seat, ID: m.ID}.ChainAt(m.Seq)
		t.kept = append(t.kept, keptMail{id: m.ID, sender: m.Sender, chain: m.Chain, root: m.Chain == own})
		t.uses = append(t.uses, idUse{id: m.ID, sender: m.Sender, saysSender: true})

		// The erasure of a shared job names the others' mail too. By its id, it would find each successor of the taking, and never end.
		if m.Chain == "" {
			t.linkMail(m.ID)
		} else {
			t.links = append(t.links, chainLink(events.ChainToken(m.Chain)))
		}
		if m.Sender != "" && !slices.Contains(t.Senders, m.Sender) {
			t.Senders = append(t.Senders, m.Sender)
		}
	}
}

// ownChains returns the chains that a taking makes the customer's. Its Chains has only that of the mail with which it began, which
// may be somebody else's.
func (s *Search) ownChains(t Trace) (chains []string) {
	whole := s.kind == events.EraseConversation
	if whole || s.is(events.EraseSender, t.first) || s.is(events.EraseSender, t.asker) {
		chains = slices.Clone(t.Chains)
	}
	for _, m := range t.kept {
		relayed := !m.root && (m.sender == "" || s.IsSeat != nil && s.IsSeat(m.sender)) // see Search.relayed
		if whole && !relayed || s.is(events.EraseSender, m.sender) {
			chains = append(chains, present(m.chain)...)
		}
	}
	return chains
}

// beganWithOther reports whether c is a taking that only keeps mail of the customer's. The work that escalated it is another's alone.
func (s *Search) beganWithOther(c *candidate) bool {
	if s.kind != events.EraseSender || c.firstChain == "" || s.known[chainLink(events.ChainToken(c.firstChain))] {
		return false
	}
	if s.is(events.EraseSender, c.first) || s.is(events.EraseSender, c.asker) {
		return false
	}
	return !slices.ContainsFunc(c.Mail, func(id string) bool { return s.known[mailLink(events.MailToken(c.Seat, id))] })
}

// keptMailOf returns the tokens of those messages of a taking that are the customer's.
func (s *Search) keptMailOf(c *candidate) (tokens []string) {
	whole := c.own && s.kind == events.EraseConversation
	for _, m := range c.kept {
		if whole || s.known[chainLink(events.ChainToken(m.chain))] {
			tokens = append(tokens, events.MailToken(c.Seat, m.id))
		}
	}
	return tokens
}
