package job

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// This file decides when a post may leave. The posts of a conversation leave in the order in which they were written, by a
// turn, a job or a person (docs/design/channels.md).

// HoldFor is for how long the agent's reply waits for a person to give its conversation back. The ledger has the reply for 7 days,
// and mail that is open for longer would run again. The attempts after the return can take two more days.
const HoldFor = 4 * 24 * time.Hour

// ErrNotYet means that a post waits for an earlier one, or for a person.
var ErrNotYet = errors.New("the post has to wait")

// A Voice says for whom a post speaks, and so what a taking does to it.
type Voice int

// The voices of posts.
const (
	AgentNotice      Voice = iota // a fixed text, which a taking gives up
	AgentReply                    // a reply or an apology, which waits during a taking
	AgentStopped                  // the apology for work that a person has stopped, which she may have explained herself
	EscalationNotice              // the notice that a person will answer
	PersonReply
)

// An Outgoing is a post that is neither delivered nor given up.
type Outgoing struct {
	ID      string
	To      string // see Recipient; "" for a person's reply from below feature level 5
	Voice   Voice
	Written time.Time // see NextTime
	Seq     uint64    // the position in MAIL of the inbox mail that it answers; 0 for a job's post
}

// Recipient returns a digest of whom a reply address reaches. All e-mails of one sender give the same.
func Recipient(address string) string { return events.RowKey(identity.Recipient(address)) }

func sameRecipient(a, b string) bool { return a == b || a == "" || b == "" }

// OutgoingOf returns the post of an effect of the kind Post or PostReply.
func OutgoingOf(j Record, e Effect) Outgoing {
	if e.Kind == PostReply {
		m := Message(j, e.N)
		return Outgoing{ID: m.ID, To: m.To, Voice: PersonReply, Written: m.At}
	}

	p := Outgoing{ID: e.ID, To: Recipient(j.Baggage.ReplyTo), Voice: AgentReply, Written: j.Since}
	switch {
	case e.Notice() && j.Taking != nil:
		p.Voice = EscalationNotice
		p.Written = j.Created
	case e.Notice():
		p.Voice = AgentNotice
	case j.End == events.JobCancelled:
		p.Voice = AgentStopped
	}

	return p
}

// A Queue has the posts of one conversation.
type Queue struct {
	Posts   []Outgoing
	takings []*Record
}

// QueueOf returns the posts that the holder has begun in a conversation, with those that the jobs there still owe.
func QueueOf(jobs []*Record, conversation string, begun []Outgoing) Queue {
	q := Queue{Posts: begun}
	for _, j := range jobs {
		if j.Conversation != conversation {
			continue
		}
		if j.Taking != nil {
			q.takings = append(q.takings, j)
		}

		for _, e := range Owed(*j) {
			if e.Kind == Post || e.Kind == PostReply {
				q.add(OutgoingOf(*j, e))
			}
		}
	}

	return q
}

func (q *Queue) add(p Outgoing) {
	if !slices.ContainsFunc(q.Posts, func(other Outgoing) bool { return other.ID == p.ID }) {
		q.Posts = append(q.Posts, p)
	}
}

// NextTime returns now, or the first time after all that is written in the conversation if that is later. So the order does not
// depend on the clocks of the seat's holders.
func (q Queue) NextTime(now time.Time) time.Time {
	var newest time.Time
	for _, p := range q.Posts {
		newest = timing.Later(newest, p.Written)
	}
	for _, j := range q.takings {
		newest = timing.Later(newest, timing.Later(j.Created, j.Taking.Answer.At))
	}
	return timing.Later(now, newest.Add(time.Nanosecond))
}

// Clear returns nil if p may be sent now, ErrNotYet if it has to wait, and ErrTaken if it is to be given up.
func (q Queue) Clear(p Outgoing, now time.Time) error {
	switch q.standing(p, now) {
	case dropped:
		return ErrTaken
	case held, challenged:
		return ErrNotYet
	case free:
	}

	if slices.ContainsFunc(q.Posts, func(other Outgoing) bool { return q.waitsFor(p, other, now) }) {
		return ErrNotYet
	}

	return nil
}

// Since returns from when the attempts at p count towards its time limit. The time for which it is held does not.
func (q Queue) Since(p Outgoing, now time.Time) time.Time {
	if p.Voice != AgentReply && p.Voice != AgentStopped {
		return p.Written
	}
	if q.standing(p, now) != free {
		return now
	}

	since := p.Written
	for _, j := range q.takings {
		since = timing.Later(since, j.Since)
	}

	return since
}

// Withholds reports whether p waits for what the person in its conversation does.
func (q Queue) Withholds(p Outgoing, now time.Time) bool {
	s := q.standing(p, now)
	return s == held || s == challenged
}

// standing is what the takings of a conversation make of a post.
type standing int

const (
	free       standing = iota
	held                // until the return
	challenged          // a person's reply is on its way, and replaces the post if it arrives
	dropped
)

func (q Queue) standing(p Outgoing, now time.Time) (s standing) {
	if p.Voice == PersonReply || p.Voice == EscalationNotice {
		return free
	}

	for _, j := range q.takings {
		s = max(s, standingIn(*j, p))
	}
	if s != free && (p.Voice == AgentNotice || now.Sub(p.Written) >= HoldFor) {
		return dropped
	}

	return s
}

func standingIn(j Record, p Outgoing) (s standing) {
	if Taken(j) {
		s = held
	}

	for _, m := range Messages(j) {
		a := AnswerOf(m)
		if m.ID == j.Taking.Answer.ID { // below feature level 5, only that has the position
			a = j.Taking.Answer
		} else if !m.Answers || m.Failed {
			continue
		}

		explained := p.Voice == AgentStopped && Taken(j)
		switch {
		case !sameRecipient(m.To, p.To), !replaces(a, p) && !explained:
		case m.Posted:
			return dropped
		default:
			s = challenged
		}
	}

	return s
}

// replaces reports whether a person's reply makes an earlier post of the agent's stale.
func replaces(a events.JobAnswer, p Outgoing) bool {
	if p.Seq != 0 {
		return p.Seq <= a.MailEnd
	}
	return p.Written.Before(a.At)
}

// waitsFor reports whether p leaves after other. That is always an earlier post, so no posts wait for each other.
func (q Queue) waitsFor(p, other Outgoing, now time.Time) bool {
	earlier := cmp.Or(other.Written.Compare(p.Written), cmp.Compare(other.Seq, p.Seq)) < 0
	ofInbox := p.Seq != 0 && other.Seq != 0 // which orders its own posts
	if !earlier || ofInbox || other.ID == p.ID {
		return false
	}

	passesHeld := p.Voice == EscalationNotice || !sameRecipient(p.To, other.To)
	switch q.standing(other, now) {
	case held:
		return !passesHeld
	case free:
		return !passesHeld || !q.behindHeld(other, now)
	default:
		return false
	}
}

// behindHeld reports whether p waits for a post that is held.
func (q Queue) behindHeld(p Outgoing, now time.Time) bool {
	return slices.ContainsFunc(q.Posts, func(other Outgoing) bool { return q.standing(other, now) == held && q.waitsFor(p, other, now) })
}

// InPostingOrder groups the jobs of a seat that has no holder, and so no Queue. Those that owe posts in one conversation share a
// group, in the order of their first posts. Every other job is alone.
func InPostingOrder(jobs []Record) (groups [][]Record) {
	first := map[string]time.Time{}
	posting := map[string][]Record{}
	for _, j := range jobs {
		if posts := QueueOf([]*Record{&j}, j.Conversation, nil).Posts; len(posts) > 0 {
			first[j.Key] = posts[0].Written
			posting[j.Conversation] = append(posting[j.Conversation], j)
		} else {
			groups = append(groups, []Record{j})
		}
	}

	for _, group := range posting {
		slices.SortFunc(group, func(a, b Record) int { return first[a.Key].Compare(first[b.Key]) })
		groups = append(groups, group)
	}

	return groups
}
