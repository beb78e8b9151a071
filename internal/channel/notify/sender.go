// Package notify tells people of the jobs that wait for them, and takes their decisions.
//
// The holder of the seat notices_from plans each person's messages in one record, by compare-and-set, and only then
// posts them through the outbox. So its successor, or a StandIn, sends the same messages under the same keys. Any node
// serves the page of a link, and takes the press of a button. See docs/design/channels.md.
//
// Start reading at plan.go. Package alert, below this one, tells the staff of trouble in the fleet.
package notify

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// ErrUnreachable means that the seat notices_from has no channel to the person.
var ErrUnreachable = errors.New("the person gets no notices")

// An Editor is a channel that can replace a message that it has sent.
type Editor interface {
	channel.Channel
	// Edit reports gone if a retry would fail too.
	Edit(ctx context.Context, message string, p channel.Post) (gone bool, _ error)
}

// A Sender writes to people through the channels of the seat notices_from. It works on any node that has the secrets of
// that seat, whichever holds it.
type Sender struct {
	Company func() company.Company
	Secret  func(ctx context.Context, name string) (string, error)
	Outbox  *channel.Outbox
	Slack   Editor
	Email   channel.Channel
}

// A Message is plain text for one person.
type Message struct {
	ID      string // a message with the same ID and Person is sent once in seven days
	Person  string // the handle of a human role
	Subject string
	Text    string
	At      time.Time // when it became due
}

// Send sees to it that m is being posted through each of the person's channels, and returns when to ask again. Once all
// posts have ended it returns the zero time, and an error if one was given up.
func (s *Sender) Send(ctx context.Context, m Message) (again time.Time, failed error) {
	c := s.Company()
	channels := c.ChannelsOf(m.Person)
	if len(channels) == 0 {
		return again, fmt.Errorf("%s: %w", m.Person, ErrUnreachable)
	}
	subject := oneLine(m.Subject)
	card := channel.Card{Title: subject, Sections: []channel.Section{{Heading: subject, Fields: []channel.Field{{Text: excerpt(lines(m.Text), slackRoom)}}}}}
	for _, via := range channels {
		ch, p := s.post(c, m.Person, via, m.ID)
		p.Card, p.Text = &card, subject+"\n\n"+lines(m.Text)
		p.OwedSince = m.At
		next, err := s.Outbox.Deliver(ctx, ch, p)
		if failed = errors.Join(failed, err); next.After(again) {
			again = next
		}
	}
	if !again.IsZero() {
		return again, nil
	}
	return again, failed
}

// Check returns an error if this node lacks a secret that Send needs.
func (s *Sender) Check(ctx context.Context) error {
	c := s.Company()
	from, _ := c.Role(c.NoticesFrom)
	names := from.EmailAccount.Secrets()
	if from.Slack != nil {
		names = append([]string{from.Slack.Token}, names...)
	}
	for _, name := range names {
		if _, err := s.Secret(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// post addresses a post, which has no content yet.
func (s *Sender) post(c company.Company, handle, via, id string) (channel.Channel, channel.Post) {
	from, _ := c.Role(c.NoticesFrom)
	p := channel.Post{Seat: from.Handle, Role: from, Kind: channel.KindDirect, ID: id + ":" + handle + ":" + via, To: "mailto:" + handle}
	if via == company.ViaEmail {
		return s.Email, p
	}
	person, _ := c.Role(handle)
	p.To = "slack:" + person.SlackUser
	return s.Slack, p
}
