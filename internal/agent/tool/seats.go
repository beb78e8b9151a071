package tool

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Names of the tools about other seats.
const (
	NameSend       = "send"
	NameSeatStatus = "seat_status"
)

type sendArgs struct {
	To           string          `json:"to" jsonschema:"handle of the seat"`
	Type         string          `json:"type,omitempty" jsonschema:"type of the mail; leave it out for a message"`
	Data         json.RawMessage `json:"data,omitempty" jsonschema:"what the mail says"`
	Conversation string          `json:"conversation,omitempty" jsonschema:"mail of one conversation is worked on together"`
}

// Send returns the tool that sends mail to a seat: {to, type?, data?, conversation?} → {id}. The
// sender returns nil once the mail is stored, and a refusal when it never will be.
//
// The mail's id is made from the work and from what is sent to whom. So a re-run that sends the same mail
// again sends it under the same id, and the receiver's ledger drops it. Agents word things differently
// each time: other mail has another id, or it would be dropped in the place of the first.
func Send(sender func(context.Context, events.Mail) error) Tool {
	t := New(NameSend, "Sends mail to another seat. The other agent reads it in a turn of its own.", true,
		func(ctx context.Context, c Call, args sendArgs) (any, error) {
			if err := events.ValidHandle(args.To); err != nil {
				return nil, Refuse(NameSend, "to: %w", err)
			}
			if args.Type == "" {
				args.Type = events.A2AMessage
			}
			if !events.Ledgered(args.Type) {
				return nil, Refuse(NameSend, "type: mail of type %.128q wakes no turn and would be dropped; leave it out for %q", args.Type, events.A2AMessage)
			}
			if args.Data == nil {
				args.Data = json.RawMessage("null")
			}
			id := events.DigestAll("send", c.Scope(), c.Key)
			err := sender(ctx, events.Mail{
				Handle: args.To, Mailbox: events.Inbox, ID: id, Type: args.Type, Time: time.Now().UTC(),
				Conversation: args.Conversation, Source: c.Seat, Data: args.Data, Baggage: c.Baggage.Forward(),
			})
			if err != nil {
				return nil, unheard(fmt.Errorf("mail to %s: %w", args.To, err))
			}
			return map[string]string{"id": id}, nil
		})
	t.Once = true
	return t
}

// unheard marks the error of mail that may be stored all the same.
func unheard(err error) error {
	if errors.Is(err, events.ErrUnknown) {
		return &UnheardError{err}
	}
	return err
}

type seatArgs struct {
	Seat string `json:"seat" jsonschema:"handle of the seat"`
}

// SeatStatus returns the tool that reads what is known of a seat: {seat} → its status.
func SeatStatus(status func(ctx context.Context, handle string) (any, error)) Tool {
	return New(NameSeatStatus, "Says whether a seat is held, by which node, and what its title is.", false,
		func(ctx context.Context, _ Call, args seatArgs) (any, error) {
			if err := events.ValidHandle(args.Seat); err != nil {
				return nil, Refuse(NameSeatStatus, "seat: %w", err)
			}
			value, err := status(ctx, args.Seat)
			if err != nil {
				return nil, fmt.Errorf("status of %s: %w", args.Seat, err)
			}
			return value, nil
		})
}
