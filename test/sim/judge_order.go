package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// checkOrder checks that no later mail of its conversation has had a turn without the mail of a turn. Mail comes behind
// newer mail only if it went unrecorded, or was parked.
func (j *Judge) checkOrder(d Deed) {
	if !slices.IsSorted(d.Seqs) {
		j.fault("%v, with its mail in the order %v", d, d.Seqs)
	}
	if d.Conversation == "" || j.resumedJob(d.Mails[0]) != nil { // a resume has no place in the inbox
		return
	}
	if t := j.tenureOf(events.SeatLease(d.Seat), d.Epoch); t == nil || j.slept(d.Owner, t.claimed, d.At) {
		return
	}
	conversation := letter{d.Seat, d.Conversation}
	d.Seqs = j.places(d)
	for i, seq := range d.Seqs {
		mail := letter{d.Seat, d.Mails[i]}
		// What runs after kept mail was parked is its sender's repeat. That has a new place, or the old one if it was kept too.
		eitherPlace := j.takings.kept[mail] && j.parked[mail] != ""
		if j.unrecorded(mail) || eitherPlace {
			continue
		}
		if i > 0 && seq < d.Seqs[i-1] {
			j.fault("%v, and a return has changed the order of that mail, which was %v", d, d.Seqs)
		}
		for _, before := range j.conversations[conversation] {
			if before.Seqs[len(before.Seqs)-1] > seq && !slices.Contains(before.Mails, mail.id) {
				j.fault("%v, and mail %d had been overtaken in conversation %s: %v", d, seq, d.Conversation, before)
			}
		}
	}
	j.conversations[conversation] = append(j.conversations[conversation], d)
}

// unrecorded reports whether a node has said that the ledger could not protect the mail from another turn (K3).
func (j *Judge) unrecorded(l letter) bool {
	return j.excused[Unwritten+" "+l.seat+" "+l.id] || j.excused[Unread+" "+l.seat+" "+l.id]
}

// checkNotOvertaken checks that the answer or resume which a completion waits for has had no turn yet
// (docs/design/turns.md).
func (j *Judge) checkNotOvertaken(e events.TurnCompleted, at time.Time) {
	next, begun := j.given[letter{e.Handle, e.Next}]
	if begun && next.Before(at) && !j.unrecorded(letter{e.Handle, e.EventID}) && len(j.naps[e.Owner]) == 0 {
		j.fault("at %s the turn of %s on %s was completed, and %s had overtaken it at %s", clockOf(at), e.EventID, e.Handle, e.Next, clockOf(next))
	}
}

// Called takes in an outside call that reached its witness. Agents make at most one for each mail, or for each
// "mail#item", and never insist.
func (j *Judge) Called(seat, mail string, at time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.tally.Calls++
	l := letter{seat, mail}
	id, _, _ := strings.Cut(mail, "#")
	if first, twice := j.calls[l]; twice && !j.unrecorded(letter{seat, id}) {
		j.fault("at %s the outside call of %s on %s was made again, after %s", clockOf(at), mail, seat, clockOf(first))
	}
	j.calls[l] = at
}
