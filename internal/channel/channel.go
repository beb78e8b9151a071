package channel

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// A Channel sends posts to the addresses of one scheme. Its methods are called from any goroutine.
// A channel that embeds Defaults needs only the first three.
type Channel interface {
	// Traits returns the same value each time.
	Traits() Traits
	// Audience completes "Your answer goes to" for an agent, and says if many read it there. It is "" if the address is malformed or
	// the seat does not use the channel. Nothing is sent then: senders on NATS may use reply-to for something else.
	Audience(role company.Role, to string) string
	// Send makes one attempt, and returns the channel's id of the message, if it has one. It must be over when ctx is.
	// An error leaves the outcome unknown, unless it is marked with Permanent or NotSent.
	Send(ctx context.Context, p Post) (message string, err error)

	// Prepare may fail before an attempt is recorded, as for a missing secret. That leaves a successor nothing to doubt.
	Prepare(ctx context.Context, p Post) error
	// Find returns the id of the message that p became, or "" if there is certainly none. It is called only for LookUp.
	Find(ctx context.Context, p Post) (message string, err error)
	// Split cuts a text into posts of their own, which are sent in order. It must return the same parts on every node.
	Split(text string) []string
	// Pace returns the least time between a seat's posts to addresses with the same key.
	Pace(to string) (key string, interval time.Duration)

	// Waking picks the mail that a turn's reply is filed under.
	Waking(mailIDs []string) string
	// InThread reports whether the turn of other mail may have answered this mail, under its SecondKey. That happens
	// where a turn is shown more messages than those that woke it (K2).
	InThread(mailID string) bool
	// Overhears reports whether a reply address may be that of a message which was not written to the seat. Its agent
	// may then choose to send nothing.
	Overhears(to string) bool
}

// Defaults has the methods that most channels have no use for.
type Defaults struct{}

// Prepare does nothing.
func (Defaults) Prepare(context.Context, Post) error { return nil }

// Find fails with errors.ErrUnsupported.
func (Defaults) Find(context.Context, Post) (string, error) { return "", errors.ErrUnsupported }

// Split leaves the text whole.
func (Defaults) Split(text string) []string { return []string{text} }

// Pace sets no limit.
func (Defaults) Pace(string) (string, time.Duration) { return "", 0 }

// Waking picks the last mail.
func (Defaults) Waking(mailIDs []string) string { return mailIDs[len(mailIDs)-1] }

// InThread reports false.
func (Defaults) InThread(string) bool { return false }

// Overhears reports false.
func (Defaults) Overhears(string) bool { return false }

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
	// Unsearchable. The channel must have a Find of its own.
	LookUp
)

const secondKeyPrefix = "chat:"

// SecondKey returns the key under which the ledger notes that the turn of other mail answered this mail too (K2).
func SecondKey(mailID string) string { return secondKeyPrefix + mailID }

// MailOf is the inverse of SecondKey. It returns other keys as they are.
func MailOf(key string) string { return strings.TrimPrefix(key, secondKeyPrefix) }
