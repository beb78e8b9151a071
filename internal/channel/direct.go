package channel

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

// KindDirect is a message of the fleet itself to one of its people. No agent is shown it.
const KindDirect = "direct"

// A Card is a direct post in parts, for a channel that has buttons. None of its text is markup.
type Card struct {
	Title    string
	Sections []Section
}

// A Section is about one thing.
type Section struct {
	Heading string
	Fields  []Field
	Ref     string // comes back with a Press
	Buttons []Button
	Prompt  string // if not "", the label of a box whose text comes back with the verb VerbAnswer
}

// A Field is text with a label of ours.
type Field struct {
	Label, Text string
	Block       bool // it has lines of its own, which are set apart
	Link        bool // it is an address of ours, which the reader may click
}

// A Button sends its verb back.
type Button struct{ Verb, Label string }

// Verbs that channels treat specially.
const (
	VerbApprove = "approve"
	VerbDeny    = "deny"
	VerbAnswer  = "answer"
)

// A Press is what a person did with a section. The channel has proved who that was.
type Press struct {
	Seat   string // whose channel it came through
	Sender string // as in mail, such as slack:U0456
	Ref    string
	Verb   string
	Text   string
}

// Progress reports whether any node has made an attempt at p, and the channel's id of the message once it has arrived.
func (o *Outbox) Progress(ctx context.Context, p Post) (begun bool, message string, err error) {
	last, err := o.journal.LastReplyStep(ctx, p.step(0))
	end, _ := last.(events.ReplyPosted)
	return last != nil, end.Message, err
}

// withoutLinks keeps a link out of the logs: a spam filter quotes the one for which it refuses a message.
func withoutLinks(err error) error {
	if err == nil {
		return nil
	}
	stripped, found := links.Strip([]byte(err.Error()))
	if found == nil {
		return err
	}
	return mark(err, func(f *failure) { f.error = errors.New(string(stripped)) })
}
