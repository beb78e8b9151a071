package webchat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// A count is what a visitor, an address or all have sent on one day.
type count struct {
	Day      string `json:"day"`
	Messages int    `json:"messages"`
	Bytes    int64  `json:"bytes,omitempty"` // of files
}

// A quota is the limit of one counter.
type quota struct {
	key      string // in the company file's limits
	counter  string
	messages int
	bytes    int64
}

// maxUpload is the largest body of a message with files.
const maxUpload = attach.MaxFiles*attach.MaxBytes + maxBody

// quotas lists what a message counts against. One sender gets at most one full message's worth of the day's files.
// Anonymous visitors leave a part of the day's limits to signed-in users, if the chat has those. Together they still get
// as much as one address.
func quotas(role company.Role, v Visitor, address string) []quota {
	l := role.Web.Limits
	oneSender := min(l.Files, maxUpload)
	qs := []quota{
		{"visitor", v.digest(), l.Visitor, oneSender},
		{"address", events.DigestAll(v.Seat, address)[:32], l.Address, oneSender},
		{"day", "day", l.Day, l.Files},
	}
	if role.Web.Secret != "" && !v.User {
		share := role.Allowance.AnonymousPart
		qs = append(qs, quota{"day", "anonymous", max(l.Address, int(share(int64(l.Day)))), max(oneSender, share(l.Files))})
	}
	return qs
}

// limitError names the key of the limit that a message is over.
type limitError string

func (e limitError) Error() string { return "over the limit web.limits." + string(e) }

// add returns the sum of c and more, whose bytes are negative for a refund. A node whose clock is still in yesterday
// counts for today.
func (c count) add(q quota, day string, more count) (count, error) {
	if c.Day < day {
		c = count{Day: day}
	}
	c.Messages, c.Bytes = c.Messages+more.Messages, max(0, c.Bytes+more.Bytes)
	switch {
	case more.Messages > 0 && c.Messages > q.messages:
		return c, limitError(q.key)
	case more.Bytes > 0 && c.Bytes > q.bytes:
		return c, limitError("files")
	}
	return c, nil
}

// charge counts more against all of the quotas, or against none. The counts are the fleet's, so neither another
// node nor a restart gives more room. now is in the company's time zone.
func (s *Store) charge(ctx context.Context, seat string, qs []quota, now time.Time, more count) error {
	return events.RetryOnConflict(maxConflicts, func() error {
		ws := make([]events.Write, len(qs))
		for i, q := range qs {
			subject := s.subject(seat, "count", q.counter)
			m, err := s.stream().Last(ctx, subject)
			var c count
			if err == nil {
				err = json.Unmarshal(m.Data, &c)
			}
			if err != nil && !errors.Is(err, events.ErrNotFound) {
				return fmt.Errorf("read a counter: %w", err)
			}
			if c, err = c.add(q, now.Format(time.DateOnly), more); err != nil {
				return err
			}
			ws[i] = checked(subject, m.Seq, c)
		}
		return s.write(ctx, ws...)
	})
}
