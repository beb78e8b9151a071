package admin

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// maxDelayWhy bounds a text that may be an outside server's, in bytes.
const maxDelayWhy = 400

type askDelay struct {
	Handle       string `json:"handle"`
	Conversation string `json:"conversation,omitempty"`
	Seq          uint64 `json:"seq,omitempty"`
}

func (o *Operator) delayMethod() peer.Method[askDelay, preview.Delay] {
	return peer.Method[askDelay, preview.Delay]{Name: "mail-delay", Bus: o.Bus, Self: o.Self, Handle: o.tellDelay}
}

// MailDelay asks a seat's holder what keeps a conversation from its turn.
func (o *Operator) MailDelay(ctx context.Context, node, handle, conversation string, seq uint64) (preview.Delay, error) {
	return o.delayMethod().Call(ctx, node, askDelay{handle, conversation, seq})
}

func (o *Operator) tellDelay(_ context.Context, a askDelay) (preview.Delay, error) {
	d := o.Pauses.Inboxes.DelayOf(a.Handle, a.Conversation, a.Seq)
	d.Why = events.Shorten(d.Why, maxDelayWhy)

	return d, nil
}
