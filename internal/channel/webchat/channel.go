package webchat

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// maxPart keeps an entry within a message of the broker, even if JSON needs six bytes for each of its own.
const maxPart = 128 << 10

// Channel adds a seat's posts to its visitors' transcripts. It implements channel.Channel.
type Channel struct {
	channel.Defaults

	Store *Store
}

// Traits implements channel.Channel.
func (Channel) Traits() channel.Traits {
	return channel.Traits{
		Scheme: Scheme, Name: "the web chat", Advice: "check that the stream CHATS takes writes", Resend: channel.SameID, ShowsName: true,
	}
}

// Audience implements channel.Channel. A seat can write only to its own visitors.
func (Channel) Audience(role company.Role, to string) string {
	if v, ok := ParseVisitor(to); !ok || v.Seat != role.Handle || role.Web == nil {
		return ""
	}
	return "a visitor in the web chat"
}

// Send implements channel.Channel.
func (c Channel) Send(ctx context.Context, p channel.Post) (string, error) {
	v, _ := ParseVisitor(p.To) // Audience has checked it
	e := Entry{ID: p.Key()[:32], From: FromNotice, Text: p.Text, By: p.By, Notice: p.Notice}
	if p.HasWords() {
		e.From = FromAgent
	}
	if ids := p.Completion.EventIDs; p.Kind == channel.KindReply && len(ids) > 0 {
		e.Answers = slices.Max(ids)
	}
	if message, ok := strings.CutPrefix(p.ID, v.mailID("")); ok {
		e.To = message
		c.awaitMessage(ctx, v, message)
	}

	e.At = time.Now().UTC()

	return e.ID, c.Store.Append(ctx, v, e)
}

// awaitMessage waits until the transcript has a message of the visitor's. Her mail is stored first, so a quick notice or reply
// could come before it. The wait is short, because the node that took the mail may have died.
func (c Channel) awaitMessage(ctx context.Context, v Visitor, id string) {
	const (
		patience = 3 * time.Second
		pause    = 20 * time.Millisecond
	)
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	for {
		found, _, err := c.Store.find(ctx, v, FromVisitor, id)
		if found || err != nil || !retry.Sleep(ctx, pause) { // Append reports a store that fails
			return
		}
	}
}

// Split implements channel.Channel.
func (Channel) Split(text string) (parts []string) {
	for len(text) > maxPart {
		part := shorten.Bytes(text, maxPart, "")
		if end := strings.LastIndexByte(part, '\n'); end > maxPart/2 {
			part = part[:end+1]
		}
		parts, text = append(parts, part), text[len(part):]
	}
	return append(parts, text)
}
