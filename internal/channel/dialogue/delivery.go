package dialogue

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// Delivery is a value of the API's Delivery.
type Delivery string

// What became of a message that goes out; schema.graphql describes them.
const (
	Sending   Delivery = "SENDING"
	Delivered Delivery = "DELIVERED"
	Failed    Delivery = "FAILED"
	NotSent   Delivery = "NOT_SENT"
	Unknown   Delivery = "UNKNOWN"
)

const (
	// MaxParts is how many parts of one post are read.
	MaxParts = 100
	// stepsKept is for how long WORK certainly has the steps of a post.
	stepsKept = 7*24*time.Hour - time.Hour
)

// Post says where the outbox has the steps of a message, and what else is known of it.
type Post struct {
	Kind string
	IDs  []string // it was posted under one of them
	Owed bool     // the seat was not done with it before Steps were read
	Lost bool     // having no steps does not prove that it was not sent
	// Steps has the newest step of each part that has one.
	Steps []events.Event
}

// Label returns the kind under which the steps of a part of a post are stored.
func Label(kind string, part int) string { return channel.Post{Kind: kind, Part: part}.Label() }

// Answers lists the kinds of posts that can answer the mail of a turn.
var Answers = []string{channel.KindReply, channel.KindApology, channel.KindPerson}

// MayHaveParts reports whether a channel may have split m.
func (m Message) MayHaveParts() bool { return len(m.Text) > job.OnePart || m.Text == "" }

// Settle gives the messages that go out their Delivery, and leaves out the notices that were never sent.
func Settle(all []Message, now time.Time) (settled []Message) {
	for _, m := range all {
		if m.Post != nil {
			var why string
			m.Delivery, why = m.delivery(now)
			m.Why = cmp.Or(why, m.Why)
		}
		if m.Author != Notice || len(m.Post.Steps) > 0 && m.Delivery != NotSent {
			settled = append(settled, m)
		}
	}
	return settled
}

// Last returns what became of the newest reply that was meant for the customer, or "" if there is none. read fills in the
// steps of a post, and is called only as far back as needed. earlier says that there are turns before those of f.
func Last(f Facts, earlier bool, now time.Time, read func(Message) error) (Delivery, error) {
	for _, m := range slices.Backward(Compose(f, math.MaxInt)) {
		if m.Author != Agent && m.Author != Person {
			continue
		}
		if earlier && m.At.Before(f.Turns[0].began()) { // a job has kept it, and an earlier turn may have a newer one
			break
		}
		if err := read(m); err != nil {
			return Unknown, err
		}
		// An answer that was never posted is read by who asked, such as an operator.
		if d, _ := m.delivery(now); d != NotSent || len(m.Post.Steps) > 0 {
			return d, nil
		}
	}
	if earlier && outcome.WithStranger(f.Channel) {
		return Unknown, nil
	}
	return "", nil
}

// delivery judges by the last part that was begun: the outbox begins one only when those before have arrived. Below feature
// level 5 it does not record whether more follow, so a long message has arrived only once the seat is done with it.
func (m Message) delivery(now time.Time) (_ Delivery, why string) {
	p := m.Post
	if len(p.Steps) == 0 {
		switch {
		case p.Owed:
			return Sending, ""
		case p.Lost || now.Sub(m.At) > stepsKept:
			return Unknown, "no record of its delivery is kept"
		}
		return NotSent, "its mail had no reply address that the seat could post to"
	}
	last := p.Steps[len(p.Steps)-1]
	attempt, _ := last.(events.ReplyAttempted)
	switch end, ended := last.(events.ReplyPosted); {
	case !ended && (p.Owed || now.Sub(attempt.Since) < channel.GiveUpAfter):
		return Sending, ""
	case !ended:
		return Unknown, "the end of its delivery is not on record"
	case end.Why == channel.WhyTaken && end.Step() == 1 && len(p.Steps) == 1:
		return NotSent, end.Why
	case end.Why != "" && len(p.Steps) > 1:
		return Failed, "only its beginning was delivered: " + end.Why
	case end.Why != "":
		return Failed, end.Why
	case p.Owed && m.MayHaveParts():
		return Sending, ""
	case len(p.Steps) >= MaxParts:
		return Unknown, "it has more parts than are read"
	case end.More && m.MayHaveParts(): // otherwise only the first part was read
		return Unknown, "only the delivery of its beginning is on record"
	}
	return Delivered, ""
}
