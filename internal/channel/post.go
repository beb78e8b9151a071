package channel

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

// MaxSubject is how many bytes of a report's first line become its subject. Writers shorten that line themselves, because
// a number that was cut there unmarked would read as a smaller one.
const MaxSubject = 100

// Kinds of post. Only a reply has the agent's words, and only KindPerson a person's. They are stored in the event log.
const (
	KindReply     = ""
	KindApology   = "apology"   // the work failed
	KindNotice    = "notice"    // the work waits for a person
	KindPerson    = "person"    // a person's reply
	KindEscalated = "escalated" // a person will answer
	KindDelayed   = "delayed"   // the seat is at a cap, or must wait long for its provider
	KindTooLarge  = "too_large" // the message was refused
	KindTooMany   = "too_many"  // the message was refused
)

// A Post is one message. Seat, Kind, ID and Part identify it.
type Post struct {
	Seat string
	Kind string
	ID   string // of the waking mail, or of the notice
	Part int    // from 0; set by the outbox, see Channel.Split
	To   string // the reply address, with its scheme
	Text string // the agent's words in Markdown, or the words of Notice
	By   string // the person who wrote Text
	Card *Card  // of a direct post, for a channel with buttons
	// Notice is the fixed text of a post without Text; by default that of Kind. The router words it in the role's language.
	Notice texts.Key
	// CapResets is when the budget resets for which a post of KindDelayed waits, or zero. It is not for a company's customers.
	CapResets time.Time

	Role         company.Role         // the seat's when this node began; a removed seat has its last
	For          string               // the id of the mail that named a callback as To
	Conversation string               // of the work
	Completion   events.TurnCompleted // of the work, for a reply or an apology
	Since        time.Time            // when posting began on any node; set by the outbox
	// OwedSince is a time before which no node can have sent the post. If it precedes Outbox.LostUntil, the post is looked
	// for first. It is zero for a post whose sender looks for it anyway.
	OwedSince time.Time

	// Fence fails once this node may not act for the seat. If it is nil, any node may post.
	Fence func() error
	// Current, if not nil, is asked before each attempt whether the content may still be sent. After ErrOutdated the
	// outbox drops the content, and the caller may offer the post again with another. Other errors delay the attempt.
	Current func(context.Context) error

	erased func() bool // nil unless it is about some work
	// unlessTaken guards the record of each attempt. It is nil unless the post speaks for the agent in a conversation.
	unlessTaken func(ctx context.Context, begin func() error) error

	clear   func() (time.Time, error) // see turn.Delivery
	written time.Time
}

// WhyTaken is why a post of the agent's is given up when a person has taken its conversation. That is no failure.
const WhyTaken = job.WhyTaken

// HasWords reports whether the agent or a person wrote the post, which is so neither a fixed text nor a notice to the staff.
func (p Post) HasWords() bool { return p.Kind == KindReply || p.Kind == KindPerson }

// Key returns an id in hex that is the same for every attempt on every node, and differs between the posts of a fleet.
func (p Post) Key() string { return events.DigestAll(p.Seat, p.Label(), p.ID) }

// Label returns the kind, and the number of a part after the first. It tells apart a seat's posts with one ID.
func (p Post) Label() string {
	if p.Part == 0 {
		return p.Kind
	}
	return fmt.Sprintf("%s+%d", p.Kind, p.Part)
}

// step returns the record of p's nth step.
func (p Post) step(n int) events.ReplyBody {
	return events.ReplyBody{Handle: p.Seat, Key: strconv.Itoa(n), EventID: p.ID, Kind: p.Label(), To: p.To}
}

func (p Post) fence() error {
	if p.IsErased() {
		return errors.New("its customer was erased")
	}
	if p.Fence == nil {
		return nil
	}
	return p.Fence()
}

// ErrOutdated is what Post.Current returns if what the post tells of has changed or is gone.
var ErrOutdated = errors.New("the post is outdated")

func (p Post) current(ctx context.Context) error {
	if p.Current == nil {
		return nil
	}
	return p.Current(ctx)
}

// IsErased reports whether the customer of the post's work has been erased.
func (p Post) IsErased() bool { return p.erased != nil && p.erased() }
