package events

import (
	"errors"
	"fmt"
	"time"
)

// Header is a message's header. Keys are compared exactly, as NATS does.
type Header map[string][]string

// Get returns the first value under key, or "" when there is none.
func (h Header) Get(key string) string {
	if v := h[key]; len(v) > 0 {
		return v[0]
	}
	return ""
}

// Set replaces the value of key.
func (h Header) Set(key, value string) { h[key] = []string{value} }

// Stream names one of the streams of a fleet. Its broker name carries the
// subject prefix in capitals (CREWLET_FLEET); see Subjects.StreamName.
type Stream string

// The streams of a fleet (docs/design/event-log.md).
const (
	StreamFleet    Stream = "FLEET"
	StreamMail     Stream = "MAIL"
	StreamCursor   Stream = "CURSOR"
	StreamWork     Stream = "WORK"
	StreamMemories Stream = "MEMORIES"
	StreamDead     Stream = "DEAD"
)

// Message is one stored entry of a stream. Only Seq orders; At is the broker
// leader's wall clock, for people, and decides nothing (L6).
type Message struct {
	Stream  Stream
	Seq     uint64
	Subject string
	At      time.Time
	Header  Header
	Data    []byte
	Pending uint64 // messages that the broker had yet to send to the reader after this one; 0: none, or not known
}

// Wake tells that a message was published.
type Wake struct {
	Subject string // of the wake-up
	Seq     uint64 // position of the stored message; 0: there is none, or wake-ups may have been lost
	Odd     bool   // a message was stored, and its header does not tell where
	// Message is the stored message. It is nil if that is large, and in a fleet whose first build announced
	// only positions.
	Message *Message
	Before  uint64 // position of the message before it on its subject; 0: there is none, or it could not be read
}

// Write is one message to append, with the condition it must meet.
type Write struct {
	Subject string
	Header  Header
	Data    []byte
	Check   *Check // nil: unconditional
	// Separable marks a write whose readers tolerate a partial batch and duplicates. If all members of a batch are
	// separable and have no Check, they may be stored one by one, in order. After an error, any subset may be stored,
	// so a retry can store an earlier member after a later one.
	Separable bool
}

// Check is a compare-and-set condition: the newest message under Subject must
// have sequence Last, and 0 means that there is none.
//
// Only two forms are safe on a replicated stream (docs/design/event-log.md): (a) a literal
// subject, also one the message is not published to; (b) one wildcard string
// that every writer of every subject it covers uses byte for byte. Form (b) is
// made by Lease.Family alone.
type Check struct {
	Subject string
	Last    uint64
}

// Receipt is the answer to an append that was stored.
type Receipt struct {
	Seq uint64
	// FirstHand: the broker acknowledged a send, however late. No other send was lost,
	// and none can still store a second copy. Any other receipt admits nothing
	// (docs/design/event-log.md and leases.md).
	FirstHand bool
}

// Result is the answer to one member of many writes; exactly one of the two counts.
type Result struct {
	Seq uint64
	Err error
}

// What an append or a read of the log can answer besides success. A caller
// must keep the three kinds apart: refused (ErrConflict, ErrExists), not known
// (ErrUnknown), not answered (ErrUnavailable).
var (
	// ErrConflict: the condition did not hold, nothing was stored. The error
	// carries a *ConflictError.
	ErrConflict = errors.New("the log moved on")
	// ErrExists: the subject is write-once and has its message already.
	ErrExists = errors.New("already recorded")
	// ErrBusy: this attempt stored nothing, another write was in flight or the
	// broker had no room; try the same again.
	ErrBusy = errors.New("busy, and nothing was done")
	// ErrUnknown: the answer was lost; the write may have been stored, or still be stored later.
	ErrUnknown = errors.New("the outcome of the write is not known")
	// ErrNotFound: the leader answered that there is no such message.
	ErrNotFound = errors.New("no such message")
	// ErrUnavailable: the broker did not answer a read, or nothing was sent.
	ErrUnavailable = errors.New("the broker did not answer")
	// ErrSwapped: the stream was recreated, restored or swapped since a position in it
	// was read (Schedule10).
	ErrSwapped = errors.New("the stream is not the one that was read before")
)

// ConflictError says which message made a write's condition fail.
type ConflictError struct {
	Subject string // the check's subject of the refused write; "" where a batch cannot tell
	Actual  uint64 // the newest sequence, where the check expected another
}

func (e *ConflictError) Error() string {
	return fmt.Sprintf("%v: the newest message under %s is at sequence %d", ErrConflict, e.Subject, e.Actual)
}

// Is makes errors.Is(err, ErrConflict) hold.
func (e *ConflictError) Is(target error) bool { return target == ErrConflict }

// RetryOnConflict calls try until it returns anything but ErrConflict, at most that many times, and returns its last
// error. It does not pause: a conflict means that another write has landed, so try reads and decides again.
func RetryOnConflict(attempts int, try func() error) error {
	for {
		err := try()
		attempts--
		if attempts <= 0 || !errors.Is(err, ErrConflict) {
			return err
		}
	}
}
