package channel

import (
	"context"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// A Channel sends posts to the addresses of one scheme. It may also be a Finder, Preparer, Splitter, Pacer, Threader or Overhearer.
// Its methods are called from any goroutine.
type Channel interface {
	// Traits returns the same value each time.
	Traits() Traits
	// Audience completes "Your answer goes to" for an agent, and says if many read it there. It is "" if the address is malformed or
	// the seat does not use the channel. Nothing is sent then: senders on NATS may use reply-to for something else.
	Audience(role company.Role, to string) string
	// Send makes one attempt, and returns the channel's id of the message, if it has one. It must be over when ctx is.
	// An error leaves the outcome unknown, unless it is marked with Permanent or NotSent.
	Send(ctx context.Context, p Post) (message string, err error)
}

// Traits are the ways in which channels differ.
type Traits struct {
	Scheme  string // of its addresses, without the colon
	Name    string // as in "could not be posted to Slack"
	Advice  string // what an operator should check when a post is given up
	Resend  Resend
	Timeout time.Duration // of one Send; 0 for 10 s
	// Machine says that a program reads the posts. It gets each outcome, also one without text, and of the notices
	// only that of an escalation.
	Machine bool
	// ShowsName says that the channel shows Post.By itself. Otherwise the name is put above the text.
	ShowsName bool
}

// Resend says what follows an attempt whose outcome is unknown.
type Resend int

const (
	// MayDuplicate waits until the attempt is over, and sends again. A node gives up after three unknown outcomes.
	MayDuplicate Resend = iota
	// SameID sends again at once, because the receiver drops repeats of Post.Key.
	SameID
	// LookUp waits until the attempt is over, and sends again only if Find lacks the message or the thread stays
	// Unsearchable. It needs a Finder.
	LookUp
)

// A Finder can tell whether a post has arrived.
type Finder interface {
	// Find returns the id of the message that p became, or "" if there is certainly none.
	Find(ctx context.Context, p Post) (message string, err error)
}

// A Preparer can fail before an attempt is recorded, as for a missing secret. That leaves a successor nothing to doubt.
type Preparer interface {
	Prepare(ctx context.Context, p Post) error
}

// A Splitter limits the size of a message. The parts are posts of their own, sent in order.
type Splitter interface {
	// Split must return the same parts on every node.
	Split(text string) []string
}

// A Pacer limits how often a seat may post.
type Pacer interface {
	// Pace returns the least time between a seat's posts to addresses with the same key.
	Pace(to string) (key string, interval time.Duration)
}

// A Threader shows a turn more messages than those that woke it, so that one reply answers several (K2).
type Threader interface {
	// Waking picks the mail that a turn's reply is filed under. For other channels it is the last.
	Waking(mailIDs []string) string
	// InThread reports whether the turn of other mail may have answered this mail, under its SecondKey.
	InThread(mailID string) bool
}

// An Overhearer also receives messages that were not written to the seat, so its agent may choose to send nothing.
type Overhearer interface {
	// Overhears reports whether a reply address may be that of such a message.
	Overhears(to string) bool
}

const secondKeyPrefix = "chat:"

// SecondKey returns the key under which the ledger notes that the turn of other mail answered this mail too (K2).
func SecondKey(mailID string) string { return secondKeyPrefix + mailID }

// MailOf is the inverse of SecondKey. It returns other keys as they are.
func MailOf(key string) string { return strings.TrimPrefix(key, secondKeyPrefix) }
