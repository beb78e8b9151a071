package broker

import (
	"context"
	"errors"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// History returns the versions of the row on a subject, oldest first, without foreign messages.
func (m *Memories) History(ctx context.Context, subject string) ([]events.Message, error) {
	if strings.ContainsAny(subject, "*>") {
		return nil, refuse("%q is not the subject of one row", subject)
	}
	var versions []events.Message
	var last uint64
	for range 2 * events.RowVersions {
		msg, err := m.stream().Next(ctx, subject, last+1)
		if errors.Is(err, events.ErrNotFound) {
			return versions, nil
		}
		if err != nil {
			return nil, err
		}
		if last = msg.Seq; !msg.Foreign() {
			versions = append(versions, msg)
		}
	}
	return nil, events.ErrBusy // the row changes faster than it is read
}

// EraseVersion removes the message at a position and overwrites its bytes. It can be repeated.
func (m *Memories) EraseVersion(ctx context.Context, seq uint64) error {
	if err := m.stream().Erase(ctx, seq); !errors.Is(err, events.ErrNotFound) {
		return err
	}
	return nil
}
