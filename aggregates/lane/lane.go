// Package lane decides which conversations of a seat run when (docs/design/turns.md). Each conversation has a lane, with
// its unsettled mail, and at most one run at a time. [Line] decides within a lane, and [Order] for a seat without lanes.
// The package does no I/O and reads no clock.
package lane

import (
	"cmp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// Bounds of a batch: waiting mail of one conversation becomes one turn (docs/design/turns.md).
const (
	// MaxBatch is how many messages one turn takes at most.
	MaxBatch = 32
	// SinglyAfter is after how many attempts a message runs alone, so that one bad message does not take the others
	// of its batch along.
	SinglyAfter = 2
	// YieldFor bounds how long a message that failed waits behind newer mail of other conversations once its backoff
	// is over: under a steady flow it must come, too.
	YieldFor = time.Minute
)

// Key names a lane. Mail without a conversation has a lane of its own, named by its position.
type Key struct {
	Conversation string
	Seq          uint64
}

// KeyOf returns the lane of the inbox mail at seq.
func KeyOf(conversation string, seq uint64) Key {
	if conversation != "" {
		return Key{Conversation: conversation}
	}
	return Key{Seq: seq}
}

// Mail is a message that is not settled.
type Mail struct {
	events.OpenMail // as the cursor has it

	Job     string // that it launches or resumes, if it is control mail; else ""
	ID      string
	Chain   string
	Answer  bool            // it may answer a question of this seat
	Due     time.Time       // when it was read, or is tried again
	Message *events.Message // nil if it has to be read again
	Passed  bool            // a seat without lanes has read past it, so it goes before unread mail
	Yields  bool            // a provider has interrupted it, and other mail is to go first

	// Claim says whether other unsettled mail had its id when it was read.
	Claim mailid.Verdict

	resting bool // see Table.rest
}

// Kind is what a run does.
type Kind int

// The kinds of runs, in the order in which they start.
const (
	Post    Kind = iota // delivers a reply; see Table.SetPost for what waits until then
	Examine             // looks at mail behind a sandbox, which may answer another job's question
	Resume              // is a turn in the place that its job holds
	Decided             // launches or resumes a job, in a free place
	Turn                // needs a free place
	kinds
)

// Run is one piece of work in a lane.
type Run struct {
	Key    Key
	Kind   Kind
	Holder string  // the job that holds the conversation; "" for none
	Mail   []*Mail // the first, and those that may join its batch; none for a Post

	// Hastened says that the lane was hastened meanwhile. Only the table's caller may read it, and not the run itself.
	Hastened bool
}

// Places reports whether the run takes the place of a turn.
func (k Kind) Places() bool { return k >= Resume }

type lane struct {
	key      Key
	mail     []*Mail // ascending
	holder   string
	post     time.Time // when a reply is to be delivered; zero for none
	withheld []uint64  // see Table.SetPost
	after    time.Time // no post or inbox mail runs before: the end of its last turn, or of a backoff
	run      *Run      // under way
	waiters  []*lane   // that wait for it

	// Its place in a queue.
	queued bool
	index  int
	kind   Kind
	at     time.Time
	ticket uint64 // among equal times; 0 if it has given up its place
}

// serves reports whether a run of that kind may take the message.
func (l *lane) serves(kind Kind, m *Mail) bool {
	if slices.Contains(l.withheld, m.Seq) {
		return false
	}

	switch kind {
	case Resume:
		return m.Job == l.holder
	case Decided:
		return m.Job != "" && !m.resting && !m.Yields
	case Examine:
		return m.Job == "" && m.Run != l.holder
	default:
		return true
	}
}

// wants returns what the lane is to do next, and from when. ok is false if it has nothing to do.
func (l *lane) wants() (kind Kind, at time.Time, ok bool) {
	if l.post.IsZero() {
		return l.wantsForMail()
	}

	post := timing.Later(l.post, l.after)
	if len(l.withheld) > 0 {
		if kind, at, ok = l.wantsForMail(); ok && at.Before(post) {
			return kind, at, true
		}
	}

	return Post, post, true
}

func (l *lane) wantsForMail() (kind Kind, at time.Time, ok bool) {
	choices := []Kind{Decided, Turn}
	if l.holder != "" {
		choices = []Kind{Resume, Examine}
	}
	for _, kind = range choices {
		behind := false // the turns of a conversation wait for its oldest inbox mail
		for _, m := range l.mail {
			if !l.serves(kind, m) || (behind && m.Job == "") {
				continue
			}

			behind = behind || (kind == Turn && m.Job == "")
			if !ok || l.ready(m).Before(at) {
				at, ok = l.ready(m), true
			}
		}
		if ok {
			break
		}
	}
	return kind, at, ok
}

// ready returns from when the message waits for a place. A job does not wait for the inbox mail of its conversation.
func (l *lane) ready(m *Mail) time.Time {
	if m.Job != "" {
		return m.Due
	}
	return timing.Later(m.Due, l.after)
}

// next returns the run that the lane is queued for.
func (l *lane) next(now time.Time) *Run {
	r := &Run{Key: l.key, Kind: l.kind, Holder: l.holder}
	if l.kind == Post {
		return r
	}
	waiting, most := l.mail, MaxBatch
	if l.kind != Turn || len(l.withheld) > 0 {
		waiting, most = slices.DeleteFunc(slices.Clone(l.mail), func(m *Mail) bool { return !l.serves(l.kind, m) }), 1
	}
	choose := Line
	if l.kind != Turn { // mail behind a sandbox is only looked at, and waits for no other
		choose = Order
	}
	order := choose(waiting, now)
	r.Mail = slices.Clone(order[:min(len(order), most)]) // the rest may be a long backlog
	return r
}

// mayAsk reports whether the lane has a turn, running or cut off, whose question would begin a conversation.
func (l *lane) mayAsk() bool {
	return l.key.Conversation == "" && len(l.mail) > 0 && l.post.IsZero() && (l.run != nil || Unfinished(l.mail[0].OpenMail))
}

func (l *lane) add(m *Mail) {
	i := len(l.mail)
	for i > 0 && l.mail[i-1].Seq > m.Seq {
		i--
	}
	l.mail = slices.Insert(l.mail, i, m)
}

// queue is a heap of the lanes that want one kind of run, the longest wait first.
type queue []*lane

func (q queue) Len() int { return len(q) }

func (q queue) Less(i, j int) bool {
	return cmp.Or(q[i].at.Compare(q[j].at), cmp.Compare(q[i].ticket, q[j].ticket)) < 0
}

func (q queue) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].index, q[j].index = i, j
}

func (q *queue) Push(x any) {
	l := x.(*lane)
	l.queued, l.index, *q = true, len(*q), append(*q, l)
}

func (q *queue) Pop() any {
	last := len(*q) - 1
	l := (*q)[last]
	(*q)[last], *q, l.queued = nil, (*q)[:last], false
	return l
}
