package attach

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/blob"
)

// Find returns a file of a seat's mail for a person to look at, which does not delay its expiry. Several customers may have
// stored files under one id, so it asks owns about each of them. It fails with events.ErrNotFound if the file is gone, or is
// not the owner's.
func (s *Store) Find(ctx context.Context, seat, mail, digest string, owns func(sender, conversation string) bool) ([]byte, error) {
	if s == nil {
		return nil, events.ErrNotFound
	}
	groups, err := s.Blobs.Find(ctx, blob.Attachments, seat, mail)
	if err != nil {
		return nil, err
	}

	for _, g := range groups {
		if sender, conversation, named := events.ParseFilesOf(g.Scope); named && !owns(sender, conversation) {
			continue
		}
		if data, err := s.Blobs.Get(ctx, g, digest); !errors.Is(err, events.ErrNotFound) {
			return data, err
		}
	}

	return nil, events.ErrNotFound
}

// Peek is Read for a file that the record of a turn lists, and writes nothing. A record does not say where the file is,
// but its digest proves that the mail had these bytes.
func (s *Store) Peek(ctx context.Context, seat string, a events.Attachment) ([]byte, error) {
	return s.Find(ctx, seat, a.Mail, a.Digest, func(string, string) bool { return true })
}
