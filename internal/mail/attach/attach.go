// Package attach stores the files that come with mail, and reads them for the mail's turn. See
// docs/design/channels.md.
package attach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Limits of one mail.
const (
	MaxFiles = 10
	MaxBytes = 20 << 20 // of each file

	// maxListed bounds the list, which also has the files that were left out.
	maxListed = 30
)

// Why a file is left out. Senders and agents read these.
const (
	TooLarge      = "a file may have 20 MiB at most"
	TooMany       = "a message may have 10 files at most"
	NoRoom        = "the store for files is full"
	OverAllowance = "its sender has used up their share of the store for files"

	noStore  = "there is no store for files here"
	unlisted = "there are too many to list"
)

// Store keeps the files of a fleet's mail. A nil Store leaves every file out.
type Store struct {
	Blobs *blob.Store
	// Screen, if not nil, returns what may be stored of a file.
	Screen func(context.Context, []byte) ([]byte, error)
	// Allowance, if not nil, decides whether the party of a mail may store another file.
	Allowance func(allowance.Request) *allowance.Refusal
}

// Add stores a file and lists it on a mail that is yet to be sent, and has its handle, id, sender, conversation
// and baggage. A file beyond a limit is listed as left out, which is no error. An error means that reading
// or storing failed, and leaves the mail unchanged. It may be logged, so it does not name the file. Adding a file
// again for a repeat of the mail stores nothing.
func (s *Store) Add(ctx context.Context, mail *events.Mail, name, mediaType string, r io.Reader) error {
	if why := s.closed(*mail); why != "" {
		LeaveOut(mail, name, mediaType, -1, why)
		return nil
	}
	data, err := io.ReadAll(io.LimitReader(r, MaxBytes+1))
	if err != nil {
		return fmt.Errorf("read a file: %w", err)
	}
	if len(data) > MaxBytes {
		LeaveOut(mail, name, mediaType, -1, TooLarge)
		return nil
	}
	if s.Screen != nil {
		if _, err := s.Screen(ctx, []byte(name)); err != nil { // which revokes the links that CleanName removes
			return err
		}
		if data, err = s.Screen(ctx, data); err != nil {
			return err
		}
	}
	a := events.Attachment{
		Name: CleanName(name), Type: typeOf(mediaType, name, data), Bytes: int64(len(data)), Mail: mail.ID, Digest: blob.Digest(data),
		Scope: events.FilesOf(mail.Sender, mail.Conversation),

		Charset: charsetOf(mediaType, data),
	}
	switch why, err := s.put(ctx, *mail, a, data); {
	case err != nil:
		return fmt.Errorf("store a file of %d bytes: %w", a.Bytes, err)
	case why != "":
		LeaveOut(mail, name, a.Type, a.Bytes, why)
	default:
		mail.Attachments = append(mail.Attachments, a)
	}
	return nil
}

// put stores a file for the mail's party, or returns why there is no room for it.
func (s *Store) put(ctx context.Context, mail events.Mail, a events.Attachment, data []byte) (leftOut string, _ error) {
	party, group := allowance.Parse(mail.Baggage.Party), groupOf(mail.Handle, a)
	if why, err := s.overAllowance(ctx, party, group, a.Digest, a.Bytes); why != "" || err != nil {
		return why, err
	}
	err := s.Blobs.Put(ctx, group, a.Digest, data)
	if errors.Is(err, blob.ErrFull) {
		return NoRoom, nil
	}
	if err != nil || party.IsZero() {
		return "", err
	}
	return "", s.Blobs.Charge(ctx, party.Who(), group, a.Digest, a.Bytes)
}

// closed returns why the mail takes no further file, or "".
func (s *Store) closed(mail events.Mail) string {
	stored := 0
	for _, a := range mail.Attachments {
		if a.LeftOut == "" {
			stored++
		}
	}
	switch {
	case s == nil:
		return noStore
	case stored >= MaxFiles:
		return TooMany
	}

	return ""
}

func groupOf(seat string, a events.Attachment) blob.Group {
	return blob.Group{Kind: blob.Attachments, Seat: seat, Scope: a.Scope, ID: a.Mail}
}

// Read returns a file of a seat's mail, and delays its expiry. It fails with events.ErrNotFound if that is gone.
func (s *Store) Read(ctx context.Context, seat string, a events.Attachment) ([]byte, error) {
	data, err := s.Blobs.Get(ctx, groupOf(seat, a), a.Digest)
	if err == nil {
		_ = s.Blobs.Touch(ctx, groupOf(seat, a)) // a full broker must not stop the turn
	}
	return data, err
}

// Discard removes what Add has stored for mail that was refused. Other mail with its id keeps its files, unless that has
// the same sender and conversation.
func (s *Store) Discard(ctx context.Context, mail events.Mail) error {
	if s == nil {
		return nil
	}

	return s.Blobs.Remove(ctx, groupOf(mail.Handle, events.Attachment{Scope: events.FilesOf(mail.Sender, mail.Conversation), Mail: mail.ID}))
}

// Remove removes the files of a seat's mail with these ids.
func (s *Store) Remove(ctx context.Context, seat string, ids ...string) error {
	if s == nil {
		return nil
	}
	for _, id := range ids {
		if err := s.Blobs.RemoveID(ctx, blob.Attachments, seat, id); err != nil {
			return err
		}
	}
	return nil
}

// LeaveOut lists a file that is not stored, so that the agent learns of it. size is -1 if it is not known.
func LeaveOut(mail *events.Mail, name, mediaType string, size int64, why string) {
	a := events.Attachment{Name: CleanName(name), Type: typeOf(mediaType, name, nil), Bytes: size, LeftOut: shorten.Bytes(cmp.Or(why, "it was not stored"), maxName, "")}
	if len(mail.Attachments) >= maxListed {
		a = events.Attachment{Name: "more files", Type: unknownType, Bytes: -1, LeftOut: unlisted}
		for _, listed := range mail.Attachments[maxListed:] {
			if listed == a {
				return
			}
		}
	}
	mail.Attachments = append(mail.Attachments, a)
}

// Refused returns an error for the sender that names the files that were left out, or nil if there are none.
// It must not be logged, because the node log outlives an erasure.
func Refused(mail events.Mail) error {
	var each []string
	for _, a := range mail.Attachments {
		if a.LeftOut != "" {
			each = append(each, fmt.Sprintf("%q was not accepted: %s", a.Name, a.LeftOut))
		}
	}
	if len(each) == 0 {
		return nil
	}
	return errors.New(strings.Join(each, "; "))
}
