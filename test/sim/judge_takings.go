package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// TakingTally counts the takings of conversations, and what they met.
type TakingTally struct {
	All, Escalated, Lapsed int
	Stopping               int // that met a running turn
	Moved, Orphaned        int // that outlasted a tenure which was given back, or which was not
	Replies                int // of people
	Answered, Resent       int // mails that were kept
}

// Add adds the counts of o.
func (t *TakingTally) Add(o TakingTally) {
	*t = TakingTally{
		t.All + o.All, t.Escalated + o.Escalated, t.Lapsed + o.Lapsed, t.Stopping + o.Stopping,
		t.Moved + o.Moved, t.Orphaned + o.Orphaned, t.Replies + o.Replies, t.Answered + o.Answered, t.Resent + o.Resent,
	}
}

// taking is the time for which a person had a conversation.
type taking struct {
	id           string // of its job
	conversation letter
	epoch        uint64 // that recorded it
	from, until  time.Time
}

// takings is what the judge knows of people in conversations.
type takings struct {
	all      []*taking
	in       map[letter]string    // the conversation of each mail
	first    map[letter]uint64    // the first position that a mail had in MAIL
	kept     map[letter]bool      // mail that a taking has stored
	answered map[letter]time.Time // by a person
	replied  map[letter]time.Time // when a person's reply was recorded
	byAgent  map[letter]bool      // its completion is an agent's
	attempts map[uint64]time.Time // to post, by position in WORK
	posts    []Posting            // not judged yet
}

func newTakings() takings {
	return takings{
		in: map[letter]string{}, first: map[letter]uint64{}, kept: map[letter]bool{}, answered: map[letter]time.Time{},
		replied: map[letter]time.Time{}, byAgent: map[letter]bool{}, attempts: map[uint64]time.Time{},
	}
}

// A Posting is an attempt to post for an agent, which its node was told is recorded. Without that answer a node posts nothing.
type Posting struct {
	Seat, Conversation, ID string
	Owner                  events.Incarnation
	Seq                    uint64 // of the record
}

// Posts takes in a posting.
func (j *Judge) Posts(p Posting) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.takings.posts = append(j.takings.posts, p)
}

// open returns the taking of a conversation that the log has not ended, or nil.
func (t *takings) open(seat, conversation string) *taking {
	return t.find(func(x *taking) bool { return x.conversation == letter{seat, conversation} && x.until.IsZero() })
}

// around returns the taking of a conversation that began before that moment and did not end until after it, or nil.
// It serves where two streams meet, which have no order within a moment.
func (t *takings) around(seat, conversation string, at time.Time) *taking {
	return t.find(func(x *taking) bool {
		return x.conversation == letter{seat, conversation} && x.from.Before(at) && (x.until.IsZero() || x.until.After(at))
	})
}

func (t *takings) find(is func(*taking) bool) *taking {
	if i := slices.IndexFunc(t.all, is); i >= 0 {
		return t.all[i]
	}
	return nil
}

// takingRecorded takes in the record e of a job that gives a conversation to a person. before is the one it replaces.
func (j *Judge) takingRecorded(before, e events.JobRecorded, at time.Time) {
	tally := &j.tally.Takings
	switch was, is := before.State == events.JobWaiting, e.State == events.JobWaiting; {
	case is && !was:
		j.takings.all = append(j.takings.all, &taking{id: e.ID(), conversation: letter{e.Handle, e.Conversation}, epoch: e.Epoch, from: at})
		tally.All++
		if e.Taking.Escalated {
			tally.Escalated++
		}
	case was && !is:
		x := j.takings.find(func(x *taking) bool { return x.id == e.ID() && x.until.IsZero() })
		x.until = at
		j.countTenureEnd(x, e)
		if e.Outcome == events.JobFailed {
			tally.Lapsed++
		}
	}
	for _, m := range e.Taking.Messages {
		l := letter{e.Handle, m.ID}
		if !j.takings.kept[l] && m.IsReply() {
			j.takings.replied[l] = at
			tally.Replies++
		}
		j.takings.kept[l] = true
		j.erased.chains[l] = m.Chain
		if m.AnsweredBy != "" && j.takings.answered[l].IsZero() {
			j.takings.answered[l] = at
			j.checkWrittenBefore(l, m.AnsweredBy)
			tally.Answered++
		}
	}
}

// checkWrittenBefore checks that a reply does not stand for mail that came after it. Nobody would ever answer that mail.
func (j *Judge) checkWrittenBefore(l letter, reply string) {
	written, replied := j.arrivals[j.takings.first[l]], j.takings.replied[letter{l.seat, reply}]
	if !replied.IsZero() && written.After(replied) {
		j.fault("mail %s to %s came at %s, and counts as answered by a reply of %s", l.id, l.seat, clockOf(written), clockOf(replied))
	}
}

// countTenureEnd counts how the tenure that recorded a taking has ended, if another has recorded its return.
func (j *Judge) countTenureEnd(x *taking, returned events.JobRecorded) {
	switch t := j.tenureOf(events.SeatLease(returned.Handle), x.epoch); {
	case t == nil || returned.Epoch == x.epoch:
	case t.released.IsZero():
		j.tally.Takings.Orphaned++
	default:
		j.tally.Takings.Moved++
	}
}

// endedBesideTakings counts a turn during which its conversation was taken.
func (j *Judge) endedBesideTakings(d Deed) {
	if x := j.takings.open(d.Seat, d.Conversation); x != nil && x.from.After(d.At) {
		j.tally.Takings.Stopping++
	}
}

// checkNotTaken checks a record in the seat's memory, where takings are too, so the log's order decides.
func (j *Judge) checkNotTaken(seat, conversation, what string, at time.Time) {
	if x := j.takings.open(seat, conversation); x != nil {
		j.fault("at %s %s was recorded in conversation %s of %s, which a person has had since %s", clockOf(at), what, conversation, seat, clockOf(x.from))
	}
}

// callBesideTakings checks that only an approved call begins in a conversation that a person has.
func (j *Judge) callBesideTakings(e events.CallBegun, at time.Time) {
	conversation := j.takings.in[letter{e.Handle, e.EventIDs[0]}]
	if h := j.resumedJob(e.EventIDs[0]); h != nil {
		conversation = h.Conversation
		if h.Approved && h.Tool == e.Tool {
			return
		}
	}
	j.checkNotTaken(e.Handle, conversation, "a call of "+e.Tool+" for "+e.EventIDs[0], at)
}

// checkPosts checks that no holder began a post of its agent's in a conversation that a person had. A post's record has no
// fence, so that of a former holder may still land.
func (j *Judge) checkPosts() {
	for _, p := range j.takings.posts {
		at := j.takings.attempts[p.Seq]
		x := j.takings.around(p.Seat, p.Conversation, at)
		ofErasure := strings.HasPrefix(p.ID, job.ApologyPrefix) // it does not speak for the agent
		if x != nil && !ofErasure && j.holderAt(p.Seat, at) == p.Owner {
			j.fault("at %s %s began to post for %s in conversation %s of %s, which a person has had since %s", clockOf(at), p.Owner, p.ID, p.Conversation, p.Seat, clockOf(x.from))
		}
	}
	j.takings.posts = j.takings.posts[:0]
}

func (j *Judge) holderAt(seat string, at time.Time) (owner events.Incarnation) {
	for _, t := range j.seats[seat] {
		if !t.claimed.After(at) {
			owner = t.owner
		}
	}
	return owner
}

// beganBesideTakings checks that a turn begins neither on mail that a person has answered, nor in a conversation that was taken
// before its tenure. The tenure that records a taking may learn late that it has.
func (j *Judge) beganBesideTakings(d Deed) {
	if t := j.tenureOf(events.SeatLease(d.Seat), d.Epoch); t == nil || j.slept(d.Owner, t.claimed, d.At) {
		return
	}
	if x := j.takings.around(d.Seat, d.Conversation, d.At); x != nil && x.epoch < d.Epoch {
		j.fault("%v, and a person has had conversation %s since %s", d, d.Conversation, clockOf(x.from))
	}
	for _, id := range d.Mails {
		l := letter{d.Seat, id}
		if at := j.takings.answered[l]; !at.IsZero() && at.Before(d.At) {
			j.fault("%v, and a person had answered %s at %s", d, id, clockOf(at))
		}
		if j.takings.kept[l] {
			j.tally.Takings.Resent++
		}
	}
}

// checkAnsweredOnce checks that no mail was answered by both a person and the agent.
func (j *Judge) checkAnsweredOnce() {
	for l, at := range j.takings.answered {
		if j.takings.byAgent[l] && !j.unrecorded(l) && !j.erased.has(l) {
			j.fault("a person answered mail %s to %s at %s, and the agent completed it at %s", l.id, l.seat, clockOf(at), clockOf(j.done[l]))
		}
	}
}

// places returns where the mail of a turn stands in its conversation. Mail that a return has sent again keeps its first place.
func (j *Judge) places(d Deed) []uint64 {
	places := slices.Clone(d.Seqs)
	for i, id := range d.Mails {
		if l := (letter{d.Seat, id}); j.takings.kept[l] {
			places[i] = j.takings.first[l]
		}
	}
	return places
}

// owesMessages reports whether a taking has yet to deal with some mail or reply.
func owesMessages(e events.JobRecorded) bool {
	return e.Taking != nil && slices.ContainsFunc(e.Taking.Messages, func(m events.JobMessage) bool { return !m.Done || m.IsReply() && !m.Posted })
}
