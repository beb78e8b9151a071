package events

import (
	"errors"
	"fmt"
	"time"
)

// StreamIdentity tells one life of a stream from another: its creation and the
// newest marker a reader has seen.
type StreamIdentity struct {
	CreatedAt string `json:"created_at"` // RFC 3339 with nanoseconds, as the broker says it
	MarkerSeq uint64 `json:"marker_seq"`
	MarkerID  string `json:"marker_id"`
}

// String tells one life of a stream from another.
func (i StreamIdentity) String() string {
	return fmt.Sprintf("%s/%d/%s", i.CreatedAt, i.MarkerSeq, i.MarkerID)
}

// CursorSnapshot is everything that a cursor records about its mailbox. CURSOR keeps
// one message per subject, so every cursor event carries the whole of it
// (docs/design/turns.md).
//
// Every message of the subject at or below Read was seen. Those that are not in Open are
// settled. So the watermark, below which nothing is open, never passes an unseen message.
type CursorSnapshot struct {
	Epoch uint64         `json:"epoch"` // 0: registered, never taken over
	Owner Incarnation    `json:"owner,omitempty"`
	Mail  StreamIdentity `json:"mail"`
	Read  uint64         `json:"read"`
	Open  []OpenMail     `json:"open,omitempty"` // ascending by Seq
	// Tried is how attempts on open mail ended, ascending by Seq, the oldest of
	// one message first. It is bounded: see aggregates.MaxTried.
	Tried []Tried `json:"tried,omitempty"`
	// Failed is the newest attempt that failed. It stays until its mail is settled and a
	// turn of the mailbox has completed.
	Failed FailedAttempt `json:"failed,omitzero"`
	// Foreign lists where foreign messages in CURSOR had replaced this cursor, the
	// newest last: nothing else shows them once the cursor is written again.
	Foreign []uint64 `json:"foreign,omitempty"`

	// Unread has positions behind Read at which a holder knew of mail, ascending. There may be more mail. It is stored as
	// CursorBody.UnreadGaps. It needs feature level 6, and so does Gone.
	Unread []uint64 `json:"-"`
	// Gone is the first position of unsettled mail that the log has lost; 0 for none.
	Gone uint64 `json:"gone,omitempty"`
}

// OpenMail is a message that was seen and is not settled.
type OpenMail struct {
	Seq      uint64 `json:"seq"`
	Attempts int    `json:"attempts,omitempty"` // turns started on it (D3)
	// Running: the last attempt has not ended as far as the cursor knows. A
	// successor that finds it set re-runs an attempt that never finished.
	Running bool   `json:"running,omitempty"`
	RanAt   uint64 `json:"ran_at,omitempty"` // epoch of the last attempt
	// Run is the detached run that the message is held behind; "" for none (D1).
	Run string `json:"run,omitempty"`
	// Interrupted: the last attempt was refunded because the seat had to wait. It runs again as it was.
	Interrupted bool `json:"interrupted,omitempty"`
	Cuts        int  `json:"cuts,omitempty"` // interruptions that count towards parking the message
}

// Tried counts attempts on one message that ended in the same way.
type Tried struct {
	Seq   uint64     `json:"seq,omitempty"` // of the message; left out in DEAD, where it is known
	Epoch uint64     `json:"epoch"`         // of the tenure that they ran under
	End   AttemptEnd `json:"end"`
	Count int        `json:"count"`
	Why   string     `json:"why,omitempty"`
	At    time.Time  `json:"at,omitzero"` // when the last of them was written down, for people
}

// FailedAttempt is an attempt that failed. Its Why is longer than that of a Tried.
type FailedAttempt struct {
	Seqs    []uint64  `json:"seqs"`    // of the messages, ascending; 0 stands for settled mail
	Attempt int       `json:"attempt"` // its number; the highest, if the messages were tried unequally often
	Why     string    `json:"why,omitempty"`
	At      time.Time `json:"at,omitzero"` // when it was written down, for people
	// Epoch is the newest tenure that kept this up to date. Under another tenure's cursor it tells
	// nothing: builds that do not know of failures copy them, whatever becomes of the mail.
	Epoch uint64 `json:"epoch,omitempty"`
}

// AttemptEnd says how an attempt that settled nothing ended.
type AttemptEnd string

// Ends of such attempts.
const (
	AttemptFailed     AttemptEnd = "failed"     // it came back (Nak)
	AttemptUnfinished AttemptEnd = "unfinished" // its process died, was stopped or lost the seat
)

// Watermark is the position up to which all mail of the subject is settled.
func (c CursorSnapshot) Watermark() uint64 {
	if len(c.Open) > 0 {
		return c.Open[0].Seq - 1
	}
	return c.Read
}

// CursorEvent is what the events of a cursor have in common.
type CursorEvent interface {
	Event
	Cursor() (handle string, m Mailbox, s CursorSnapshot)
}

// CursorCreated: the mailbox was registered; nothing has been read.
type CursorCreated struct{ CursorBody }

// CursorOpened: a tenure took the cursor over. Admission is fenced here: no
// lower epoch writes to it again (docs/design/leases.md).
type CursorOpened struct{ CursorBody }

// CursorAttempted: a turn on the messages now Running may start, if the writer
// got the acknowledgement first-hand.
type CursorAttempted struct{ CursorBody }

// CursorSettled: attempts ended, in an Ack (gone from Open) or a Nak (not Running).
type CursorSettled struct{ CursorBody }

// CursorHeld: messages wait behind a run, without an attempt (D1).
type CursorHeld struct{ CursorBody }

// CursorFreed: the run has ended, and what it held is unread again.
type CursorFreed struct{ CursorBody }

// CursorBody is the content of every cursor event.
type CursorBody struct {
	Handle         string  `json:"-"`
	Mailbox        Mailbox `json:"-"`
	CursorSnapshot         // inlined
	// Grouped has Open stored as Groups, which needs feature level 3. Groups is nil outside the codec.
	Grouped bool        `json:"-"`
	Groups  []OpenGroup `json:"open_groups,omitempty"`
	// UnreadGaps has the distance of each position in Unread from the one before, or from Read. It is nil outside the codec.
	UnreadGaps []uint64 `json:"unread_gaps,omitempty"`
	Kept
}

// Cursor returns the mailbox and what its cursor records.
func (b CursorBody) Cursor() (string, Mailbox, CursorSnapshot) {
	return b.Handle, b.Mailbox, b.CursorSnapshot
}

func (e CursorCreated) validate() error   { return e.ordered() }
func (e CursorOpened) validate() error    { return errors.Join(tenure(e.Epoch, e.Owner), e.ordered()) }
func (e CursorAttempted) validate() error { return errors.Join(tenure(e.Epoch, e.Owner), e.ordered()) }
func (e CursorSettled) validate() error   { return errors.Join(tenure(e.Epoch, e.Owner), e.ordered()) }
func (e CursorHeld) validate() error      { return errors.Join(tenure(e.Epoch, e.Owner), e.ordered()) }
func (e CursorFreed) validate() error     { return errors.Join(tenure(e.Epoch, e.Owner), e.ordered()) }

func (b CursorBody) ordered() error {
	last := uint64(0)
	for _, o := range b.Open {
		if o.Seq <= last || o.Seq > b.Read {
			return fmt.Errorf("open: sequence %d is out of order or beyond read %d", o.Seq, b.Read)
		}
		last = o.Seq
	}

	last = b.Read
	for _, seq := range b.Unread {
		if seq <= last {
			return fmt.Errorf("unread_gaps: sequence %d is out of order or not beyond read %d", seq, b.Read)
		}
		last = seq
	}

	return nil
}
