package webchat

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/mail/flags"
)

const MaxUpload = maxUpload

type LimitError = limitError

var (
	ClientAddress = clientAddress
	Script        = script
)

// Find reports whether the transcript has that entry.
func (s *Store) Find(ctx context.Context, v Visitor, from, id string) (bool, uint64, error) {
	return s.find(ctx, v, from, id)
}

// Charge counts a message with so many bytes of files.
func (s *Store) Charge(ctx context.Context, web company.WebChat, v Visitor, address string, bytes int64) error {
	return s.charge(ctx, v.Seat, quotas(company.Role{Web: &web}, v, address), time.Now(), count{Messages: 1, Bytes: bytes})
}

// LoggedReason returns what the node logs when it refuses the last file of the mail.
func LoggedReason(mail events.Mail) string { return leftOut(texts.Set{}, mail).reason() }

// LoggedFormReason returns what the node logs for an error of a form.
func LoggedFormReason(err error) string { return badForm(err).reason() }

// BufferFile returns how much of a file is taken into memory.
func BufferFile(file io.Reader) (int64, error) {
	_, size, err := new(buffers).read(file, maxBuffered)
	return size, err
}

// TakeSlots returns how many of total slots a party gets when it asks for more than that.
func TakeSlots(parties Parties, party allowance.Party, total int) (got int) {
	s, from := NewServer(Deps{Parties: parties}), slots{total: total, each: total + 1}
	for range total + 1 {
		if s.takeSlot(new(request), &from, party) != nil {
			got++
		}
	}
	return got
}

// ChargeFiles counts the files of a message that is counted already.
func (s *Store) ChargeFiles(ctx context.Context, web company.WebChat, v Visitor, address string, bytes int64) error {
	return s.charge(ctx, v.Seat, quotas(company.Role{Web: &web}, v, address), time.Now(), count{Bytes: bytes})
}

// ParseFeedback reads the body of a request to mark a reply.
func ParseFeedback(body string) (id string, mark flags.Kind, ok bool) {
	f, ok := parseFeedback(strings.NewReader(body))
	return f.id, f.mark, ok
}
