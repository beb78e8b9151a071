package projections

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// The reader interfaces. Every method may answer *NotServedError, when the
// store's copy of the stream it rests on is not to be trusted: that is neither
// "none" nor "empty". found is false only where the log, as far as it was read,
// has no such thing.

// FleetReader reads the present of the fleet.
type FleetReader interface {
	AsOf() (AsOf, error)
	Fleet() (Fleet, error)
	Node(id string) (n Node, found bool, err error)
	Company() (c Company, found bool, err error)
	CompanyRevision(revision uint64) (c Company, found bool, err error)
	// CompanyRevisions lists revisions newest first, those before that number; 0
	// starts at the newest.
	CompanyRevisions(before uint64, limit int) (Page[Company], error)
}

// SeatReader reads seats, removed ones too, ascending by handle.
type SeatReader interface {
	Seat(handle string) (s Seat, found bool, err error)
	Seats(f SeatFilter, after string, limit int) (Page[Seat], error)
	// Skips are the seat's newest skipped triggers, newest first, MaxSkips at most.
	Skips(handle string) ([]Skip, error)
	// ChangedSeats names the seats and mailboxes that are perhaps not as a reader
	// with that mark saw them, and gives this reader's mark. known is false
	// where that cannot be told: then all are to be read.
	ChangedSeats(since uint64) (changed Changed, mark uint64, known bool)
}

// TenureReader reads the past.
type TenureReader interface {
	// Tenures lists claims newest first, those before the position before; 0
	// starts at the newest.
	Tenures(f TenureFilter, before uint64, limit int) (Page[Tenure], error)
	// HolderAt answers *BeforeHistoryError and *NotYetError for what it cannot know.
	HolderAt(handle string, at PointInTime) (Holding, error)
}

// EventReader finds events of FLEET, all but renewals, by their position. What they say is in the log.
type EventReader interface {
	// Events lists events newest first, those before the position before; 0 starts
	// at the newest.
	Events(f EventFilter, before uint64, limit int) (Page[uint64], error)
	// EventsBehind lists events oldest first, those behind the position after.
	EventsBehind(f EventFilter, after uint64, limit int) (Page[uint64], error)
	// Resolve returns the position of the log at an instant. It answers
	// *BeforeHistoryError and *NotYetError for what it cannot know.
	Resolve(at PointInTime) (uint64, error)
}

// SagaReader reads what takes several steps: the handoffs of seats. Of a seat it has
// those that are open and the MaxSagas that ended last.
type SagaReader interface {
	Saga(id string) (s Saga, found bool, err error)
	// OpenHandoff reads the handoff that is moving the seat, if one is.
	OpenHandoff(handle string) (s Saga, found bool, err error)
	// Sagas lists sagas newest first, those requested before the position
	// before; 0 starts at the newest.
	Sagas(f SagaFilter, before uint64, limit int) (Page[Saga], error)
}

// WorkReader reads what turns left behind.
type WorkReader interface {
	Completion(handle, eventID string) (c Completion, found bool, err error)
	// Turns lists one completion of each turn, newest first, before that position in
	// WORK; 0 starts at the newest.
	Turns(f TurnFilter, before uint64, limit int) (Page[Completion], error)
	// TurnAfter returns the completion that Turns lists for the oldest turn after a position.
	TurnAfter(f TurnFilter, position uint64) (c Completion, found bool, err error)
	// FirstTurnAt returns the position that separates the turns completed before t from the others.
	FirstTurnAt(t time.Time) (uint64, error)
	// TurnsInHour counts the turns that a seat completed in the hour of UTC that includes at.
	TurnsInHour(handle string, at time.Time) (int, error)
}

// MailReader reads what is known of mailboxes without asking the broker.
type MailReader interface {
	Mailbox(handle string) (m Mailbox, found bool, err error)
	Mailboxes(after string, limit int) (Page[Mailbox], error)
	MailboxesIn(s MailboxState, after string, limit int) (Page[Mailbox], error)
	// ParkedCount counts the seat's parked mail that is not decided yet.
	ParkedCount(handle string) (int, error)
	// Parked lists that mail, and with decided the mail that was replayed or dropped
	// as well, newest first, before that position in DEAD; 0 starts at the newest.
	Parked(handle string, decided bool, before uint64, limit int) (Page[Parked], error)
	// ParkedUnder lists a seat's parked mail with that id that is not decided yet, oldest first, limit at most.
	ParkedUnder(handle, eventID string, limit int) ([]Parked, error)
}

// BlockReader reads which senders are blocked.
type BlockReader interface {
	SenderBlock(digest string) (b SenderBlock, blocked bool, err error)
	// SenderBlocks lists at most limit blocks, by digest.
	SenderBlocks(limit int) ([]SenderBlock, error)
}

// ErasureReader reads the erasures of customers.
type ErasureReader interface {
	Erasure(id string) (s erasure.State, found bool, err error)
	// Erasures lists erasures newest first, those requested before that position; 0
	// starts at the newest.
	Erasures(before uint64, limit int) (Page[ErasureAt], error)
	// ErasedUpTo returns the position in FLEET of the newest event of any erasure, or 0.
	ErasedUpTo() (uint64, error)
	// Masking calls fn with the mask of the erasures, unless there are none. fn must not keep the mask.
	Masking(fn func(erasure.Mask)) error
}

// Reader is all of it, at one instant.
type Reader interface {
	FleetReader
	SeatReader
	TenureReader
	EventReader
	SagaReader
	WorkReader
	MailReader
	BlockReader
	ErasureReader
}

// MaxPage bounds a page, even if more was asked for.
const MaxPage = 1000

// Page is a part of a list; More says that the list goes on after it.
type Page[T any] struct {
	Items []T
	More  bool
}

// EachMailbox calls fn with every mailbox, page by page.
func EachMailbox(r MailReader, fn func(Mailbox)) error {
	for after := ""; ; {
		page, err := r.Mailboxes(after, MaxPage)
		if err != nil {
			return err
		}
		for _, m := range page.Items {
			fn(m)
			after = m.Handle
		}
		if !page.More {
			return nil
		}
	}
}

// SeatFilter narrows a list of seats; its zero value lists all.
type SeatFilter struct {
	State        SeatState // "" for any
	Node         string    // seats held by this node
	HandlePrefix string
	Listed       bool // only seats of the active company revision
	// Failing, if it is not nil, narrows the list to these seats and those that could not be started.
	Failing []string
}

func (f SeatFilter) wants(s Seat) bool {
	return (f.State == "" || s.State() == f.State) && (f.Node == "" || holdingNode(s) == f.Node) &&
		strings.HasPrefix(s.Handle, f.HandlePrefix) && (!f.Listed || s.Listed())
}

// TenureFilter narrows a list of tenures; its zero value lists all.
type TenureFilter struct {
	Handle string
	Node   string
}

// SagaFilter narrows a list of sagas; its zero value lists all.
type SagaFilter struct {
	Kind   SagaKind // "" for all
	Handle string
	Open   *bool // nil for both
}

// PointInTime is a position of FLEET or a time: the last event stamped at or
// before it. Make it with AtPosition or AtTime.
type PointInTime struct {
	position uint64
	time     time.Time
	byTime   bool
}

// AtPosition is the instant right after the event at that position.
func AtPosition(position uint64) PointInTime { return PointInTime{position: position} }

// AtTime is the instant right after the last event stamped at or before t.
func AtTime(t time.Time) PointInTime { return PointInTime{time: t, byTime: true} }

// Holding is who held a seat at an instant.
type Holding struct {
	Position uint64  // the position that was used
	Tenure   *Tenure // nil: no node held the seat
}

// ErrNotServed matches every *NotServedError in errors.Is.
var ErrNotServed = errors.New("the read model does not serve this now")

// NotServedError says that a copy may not be read, and why.
type NotServedError struct {
	Stream events.Stream
	State  CopyState
	Why    string
}

func (e *NotServedError) Error() string {
	return fmt.Sprintf("%v: its copy of %s is %s: %s", ErrNotServed, e.Stream, e.State, e.Why)
}

// Is makes errors.Is(err, ErrNotServed) hold.
func (e *NotServedError) Is(target error) bool { return target == ErrNotServed }

// BeforeHistoryError says that the asked instant lies before the kept history.
type BeforeHistoryError struct{ First uint64 }

func (e *BeforeHistoryError) Error() string {
	return fmt.Sprintf("the kept history begins at position %d, after the asked instant", e.First)
}

// NotYetError says that the asked position was not read yet.
type NotYetError struct{ Position uint64 }

func (e *NotYetError) Error() string {
	return fmt.Sprintf("it has read the log up to position %d only; ask for an earlier one, or again later", e.Position)
}
