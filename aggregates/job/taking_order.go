package job

import (
	"cmp"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// This file keeps a conversation's mail in order on its way into a taking and back to the inbox.
//
// Say that a taking keeps mail from position 5 of MAIL, so its Seq is 5. After the return its copy is stored at 9, and
// the taking's Resent becomes 9. The next kept mail then gets Behind 9, because its copy lies behind that. If a second
// taking keeps the first copy, that has Seq 9 and Place 5, so it still goes before mail that first had the position 7.

// Reach returns the highest position in MAIL up to which the taking j claims mail.
func Reach(j Record) uint64 { return max(IfDelivered(j).Taking.Answer.MailEnd, j.Taking.Resent) }

// Rewind makes j forget its positions if MAIL ends before them. That stream has then begun anew, and j would claim mail that
// no person has seen.
func Rewind(j Record, mailEnd uint64) (_ Record, changed bool) {
	if j.Taking == nil || Reach(j) <= mailEnd {
		return j, false
	}
	j, t := edit(j)
	t.Answer.MailEnd, t.Resent = 0, 0
	for i := range t.Messages {
		t.Messages[i].Behind = 0
		t.Messages[i].MailEnd = 0
	}
	return j, true
}

// Claimant returns the taking that mail belongs to, or nil if it should run a turn. takings are those of its conversation,
// the one that a person has first, then the newest. stopped says that one of them has stopped the mail's turn.
//
// A claim outlasts its taking in two cases. A seat may read mail late that the person has answered. And until all kept mail
// is in the inbox again, newer mail must not overtake it, nor run without the person's replies in its history.
func Claimant(takings []*Record, m events.JobMessage, stopped bool) *Record {
	find := func(claims func(j Record) bool) *Record {
		if i := slices.IndexFunc(takings, func(j *Record) bool { return claims(*j) }); i >= 0 {
			return takings[i]
		}
		return nil
	}
	if j := find(func(j Record) bool { return has(j, m) }); j != nil {
		return j
	}
	if j := find(func(j Record) bool { return answers(IfDelivered(j).Taking.Answer, m) }); j != nil {
		return j
	}
	if j := find(func(j Record) bool { return Taken(j) || stopped }); j != nil {
		return j
	}
	isCopy := func(j Record) bool {
		return slices.ContainsFunc(j.Taking.Messages, func(kept events.JobMessage) bool { return kept.ID == m.ID })
	}
	if find(isCopy) != nil {
		return find(func(j Record) bool { return overtakes(j, m) })
	}
	return find(func(j Record) bool {
		return m.Seq <= j.Taking.Resent || slices.ContainsFunc(j.Taking.Messages, func(kept events.JobMessage) bool { return !kept.Done })
	})
}

// overtakes reports whether the copy m could run before earlier mail of j, which j has yet to send or may have sent behind m.
// That happens when a conversation is taken again before all of its mail has run.
func overtakes(j Record, m events.JobMessage) bool {
	all := j.Taking.Messages
	return slices.ContainsFunc(all, func(earlier events.JobMessage) bool {
		if !runsAgain(j, earlier) || place(earlier) >= place(m) {
			return false
		}
		sentAfterIt := func(kept events.JobMessage) bool { return kept.ID == m.ID && kept.Behind > earlier.Behind }
		return !earlier.Done || m.Seq <= j.Taking.Resent && !slices.ContainsFunc(all, sentAfterIt)
	})
}

// place orders the mail of a conversation.
func place(m events.JobMessage) uint64 { return cmp.Or(m.Place, m.Seq) }

// FirstPlace returns the position that mail had before one of the takings sent it to the inbox again, or 0.
func FirstPlace(takings []*Record, id string) uint64 { return place(KeptBefore(takings, id)) }

// KeptBefore returns that mail as one of the takings has kept it, or the zero value.
func KeptBefore(takings []*Record, id string) events.JobMessage {
	for _, j := range takings {
		if i := slices.IndexFunc(j.Taking.Messages, func(m events.JobMessage) bool { return m.ID == id }); i >= 0 {
			return j.Taking.Messages[i]
		}
	}
	return events.JobMessage{}
}

// has reports whether j keeps the mail already, so that m is not needed.
func has(j Record, m events.JobMessage) bool {
	return slices.ContainsFunc(j.Taking.Messages, func(kept events.JobMessage) bool { return kept.ID == m.ID && !mayBeCopy(j, kept, m.Seq) })
}

// mayBeCopy reports whether the mail at seq, which has the id of kept, may be the copy that j has sent to the inbox. A sender's
// repeat that passes for it is in the right place too: behind all that j has sent before.
func mayBeCopy(j Record, kept events.JobMessage, seq uint64) bool {
	switch {
	case seq == kept.Seq || !runsAgain(j, kept):
		return false
	case kept.Done:
		return seq > kept.Behind
	}
	return seq > j.Taking.Resent && slices.Contains(Due(j), Effect{Kind: Resend, N: kept.N})
}

// Resent is Performed for a Resend. then is the record from which it began, and position lies behind the copy in MAIL. It
// reports false if another message may have been due meanwhile: the copy was then taken for a repeat, and must be sent again.
func Resent(j, then Record, e Effect, position uint64) (_ Record, done bool) {
	goesFirst := func(m events.JobMessage) bool {
		return m.N > then.Taking.Count && (!runsAgain(j, m) || place(m) < place(Message(j, e.N)))
	}
	if !slices.Contains(Due(j), e) || j.Round != then.Round || slices.ContainsFunc(j.Taking.Messages, goesFirst) {
		return j, false
	}
	j = performedMessage(j, e)
	j.Taking.Resent = position
	return j, true
}
