// Package intake is the one way in for callers who send mail to a seat and wait for what comes of it. GraphQL, the HTTP
// routes and web chat are adapters over it. It keeps no state that a caller depends on, so any node serves any caller.
package intake

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
	"github.com/seat-tenure/tenure/internal/mail/live"
	"github.com/seat-tenure/tenure/projections"
)

const (
	// MaxText bounds a mail's type, conversation and sender, in bytes.
	MaxText = 128

	nearestHandles = 3 // offered to somebody who wrote an unknown one
	sendTimeout    = 30 * time.Second
)

// Viewer runs fn on a snapshot of the views.
type Viewer func(ctx context.Context, fn func(projections.Reader) error) error

// Jobs reads the fleet's jobs, and the mail that waits for a person who has taken its conversation.
type Jobs interface {
	// Get returns a job, or a refusal with the code UnknownJob.
	Get(ctx context.Context, handle, id string) (events.JobRecorded, error)
	// Keeps reports whether a taking has the mail.
	Keeps(ctx context.Context, handle, mailID string) (bool, error)
	// KeptFrom also returns the owner of that mail.
	KeptFrom(ctx context.Context, handle, mailID string) (_ mailid.Owner, kept bool, _ error)
}

// Intake takes mail, and tells callers what became of it. How many may wait, and for how long, is for its adapters to
// bound.
type Intake struct {
	Self     events.Incarnation
	Subjects events.Subjects
	Company  interface {
		// Company returns the revision that this node works by.
		Company() (c company.Company, found bool)
		// HasSeat reports whether an agent has that seat in the newest revision.
		HasSeat(ctx context.Context, handle string) (bool, error)
	}
	Mail interface {
		Send(ctx context.Context, m events.Mail) (uint64, error)
	}
	Completions interface {
		// Await returns the completion of that mail once it is recorded, or the cause of ctx.
		Await(ctx context.Context, handle, mailID string) (projections.Completion, error)
	}
	Events interface {
		GetEach(ctx context.Context, st events.Stream, positions []uint64) ([]events.Message, error)
	}
	// Ledger is nil in a replay.
	Ledger Ledger
	// Jobs may be nil.
	Jobs Jobs
	View Viewer
	// Resent reports whether the sender may have sent parked mail again under its id. Then that copy decides.
	Resent func(context.Context, projections.Parked) bool
	// Blocked, if not nil, reports whether a sender's mail is to be dropped.
	Blocked func(ctx context.Context, sender string) (bool, error)
	// IDs may be nil. Then mail with another's id is accepted, and parked by its seat.
	IDs     *IDs
	Digests idowner.Digests
	// Previews may be nil.
	Previews interface {
		Open(key live.Key, shown bool) *live.Reader
	}
}

// ErrForbidden means that the principal may not send or read that mail. Errors that match it say why.
var ErrForbidden = errors.New("the caller may not send or read this mail")

// ErrBlocked refuses the mail of a blocked sender.
var ErrBlocked = errors.New("the sender is blocked, so the mail was dropped; `tenure sender unblock` ends that")

// InvalidError says what is wrong with one field of a mail.
type InvalidError struct{ Field, Problem string }

func (e *InvalidError) Error() string { return e.Field + ": " + e.Problem }

func invalid(field, format string, args ...any) error {
	return &InvalidError{field, fmt.Sprintf(format, args...)}
}

// NoSeatError refuses a handle that is not an agent's seat.
type NoSeatError struct {
	Message string
	Human   bool     // a human has the role
	Nearest []string // similar handles
}

func (e *NoSeatError) Error() string { return e.Message }

// MaybeStoredError means that the broker did not confirm the mail. It is safe to send it again with the same id.
type MaybeStoredError struct{ ID string }

func (e *MaybeStoredError) Error() string {
	return "the mail may have been stored; send it again with the id " + e.ID + ", and no second turn starts"
}

// Submit stores mail in its seat's inbox, as Own returns it, and returns its position. It sets the mailbox, time, source,
// actor and requester, and a visitor as the sender. Errors: those of Check, *MaybeStoredError, and the broker's.
func (in *Intake) Submit(ctx context.Context, who identity.Principal, mail events.Mail) (uint64, error) {
	if err := in.admit(ctx, who, mail); err != nil {
		return 0, err
	}
	id := in.ask(who, RefOf(who, mail))
	mail = Own(who, mail)
	settled, err := id.refuseOthers(ctx, 0)
	if err != nil {
		return 0, err
	}

	mail.Mailbox, mail.Time, mail.Source, mail.Actor = events.Inbox, time.Now(), string(in.Self), who.ID
	mail.Baggage.Party, mail.Baggage.Requester = in.Party(who, mail), verified(who, mail)
	if who.Kind == identity.Visitor {
		mail.Sender, mail.Actor = who.ID, ""
	}
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	seq, err := in.Mail.Send(ctx, mail)
	nothingSent := errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrBusy)
	if errors.Is(err, events.ErrUnknown) || err != nil && ctx.Err() != nil && !nothingSent {
		return 0, &MaybeStoredError{mail.ID}
	}

	// Only its position says which of two senders on different nodes was first. The holder parks the mail of the second.
	if err == nil && !settled {
		if refused := id.behindOther(ctx, mailid.Evidence{}, seq); refused != nil {
			return 0, refused
		}
	}

	return seq, err
}

// Party returns the party of a mail that who sends. A token may stand for a whole website, so it is a party only if
// the role gives it an allowance. A channel has named its party in the mail already.
func (in *Intake) Party(who identity.Principal, mail events.Mail) string {
	c, _ := in.Company.Company()
	role, _ := c.Role(mail.Handle)
	if _, limited := role.Allowance.Tokens[who.ID]; limited && who.Kind == identity.Token {
		return allowance.Party{Kind: allowance.Token, Seat: mail.Handle, ID: who.ID}.String()
	}
	return mail.Baggage.Party
}

// Check returns why Submit would refuse the mail: ErrForbidden, ErrBlocked, ErrIDInUse, *InvalidError or *NoSeatError.
// Call it before files are stored under the mail's id. It does not compare the data, which is not complete by then.
func (in *Intake) Check(ctx context.Context, who identity.Principal, mail events.Mail) error {
	if err := in.admit(ctx, who, mail); err != nil {
		return err
	}

	return in.CheckOwner(ctx, who, Own(who, mail))
}

// CheckOwner returns ErrIDInUse if the id of mail, as Own returns it, is erased or is known to belong to another sender or
// conversation. It returns no other error.
func (in *Intake) CheckOwner(ctx context.Context, who identity.Principal, mail events.Mail) error {
	q := idQuestion{in: in, who: who, handle: mail.Handle, id: mail.ID, owner: ownerOf(mail)}
	_, err := q.refuseOthers(ctx, endOfInbox)

	return err
}

// admit is Check, but for the mail's id.
func (in *Intake) admit(ctx context.Context, who identity.Principal, mail events.Mail) error {
	if err := permit(who, mail); err != nil {
		return err
	}
	if err := Validate(Own(who, mail)); err != nil {
		return err
	}
	if err := in.Addressed(ctx, who, mail.Handle); err != nil {
		return err
	}
	return in.refuseBlocked(ctx, who, Own(who, mail))
}

// refuseBlocked returns ErrBlocked if the mail's author, as conversations show her, is blocked.
func (in *Intake) refuseBlocked(ctx context.Context, who identity.Principal, mail events.Mail) error {
	if in.Blocked == nil {
		return nil
	}
	mail.Actor = who.ID
	blocked, err := in.Blocked(ctx, mail.Author())
	if blocked {
		return ErrBlocked
	}
	return err
}

// Validate checks the fields of a mail that its caller chooses.
func Validate(m events.Mail) error {
	if err := Line("id", m.ID, events.MaxMailID); err != nil {
		return err
	}
	if err := Line("type", m.Type, MaxText); err != nil {
		return err
	}
	if m.Conversation != "" {
		if err := Key("conversation", m.Conversation, events.MaxMailText); err != nil {
			return err
		}
	}
	if len(m.Data) > events.MaxMailData {
		return invalid("data", "%d bytes, but mail may have %d at most; send it in parts, or send a link", len(m.Data), events.MaxMailData)
	}
	if err := events.ValidData(m.Data); err != nil {
		return invalid("data", "this is %v", err)
	}
	return nil
}

// Line checks text that travels in a header, where brokers trim spaces and break lines: a changed id would be
// another mail's.
func Line(field, s string, limit int) error {
	switch {
	case s == "" || len(s) > limit:
		return invalid(field, "%d bytes are not between 1 and %d", len(s), limit)
	case !utf8.ValidString(s) || strings.ContainsFunc(s, unicode.IsControl):
		return invalid(field, "use UTF-8 without control characters")
	case strings.TrimSpace(s) != s:
		return invalid(field, "remove the spaces at its ends")
	}
	return nil
}

// Addressed returns a *NoSeatError for a handle that is not an agent's seat. A newer revision than this node's may
// have the seat, so it refuses none before it has asked for that. A narrow principal learns nothing of other seats, or
// of people: it gets ErrForbidden for a seat that is not its own, whether that exists or not.
func (in *Intake) Addressed(ctx context.Context, who identity.Principal, handle string) error {
	if !who.Seats.Has(handle) {
		return errOtherSeat(who)
	}
	c, found := in.Company.Company()
	role, known := c.Role(handle)
	if known && role.Kind == company.Agent {
		return nil
	}
	there, err := in.Company.HasSeat(ctx, handle)
	switch {
	case err != nil || there:
		return err
	case !found:
		return &NoSeatError{Message: "there is no company yet, so there are no seats; apply one first"}
	case who.Narrow():
		return &NoSeatError{Message: fmt.Sprintf("the company has no seat %.128q", handle)}
	case !known:
		handle = shorten.Bytes(handle, MaxText, "") // keeps the search short
		nearest := c.Nearest(handle, nearestHandles)
		instead := "`tenure seat ls` lists its seats"
		if len(nearest) > 0 {
			instead = "did you mean " + strings.Join(nearest, ", ") + "?"
		}
		return &NoSeatError{Message: fmt.Sprintf("the company has no seat %q; %s", handle, instead), Nearest: nearest}
	}
	return &NoSeatError{Message: "a human has this role, which has no mailbox and no memory; choose an agent's seat", Human: true}
}
