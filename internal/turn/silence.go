package turn

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/noreply"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Silence is a word and no tool, so that every kind of agent can choose it. No model says the word by accident, as it may
// give an empty answer. See docs/design/channels.md.
const silenceOffered = " If the message needs no answer from you, as when it is written to another person and you only got a copy, " +
	"answer with NO_REPLY and nothing else: then nothing is sent."

// These match the word as the first or the last of an answer, with any quotes or Markdown around it. Models add their
// reasons although they are told not to, and no customer should get those. Other spellings count only as the whole answer.
var (
	noReplyFirst = lazy.Regexp(`^[^\pL\pN]*NO\\?_REPLY[^\pL\pN\s]*[\s–—(]`)
	noReplyLast  = lazy.Regexp(`(^|[\s.,:!?。，–—])[^\pL\pN]*NO\\?_REPLY[^\pL\pN]*$`)
)

// OfferSilence runs the agent of a briefed turn, and lets it choose to send nothing. The reply is then events.SilentReply.
// Seats that have asked need an answer, so their turns get no such offer.
func OfferSilence(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
	if len(t.Questions.Owed) > 0 {
		return next(ctx)
	}
	t.Briefing.Readers += silenceOffered
	t.AnswersWriter = false
	reply, err := next(ctx)
	var said struct{ Text string }
	if json.Unmarshal(reply.JSON, &said.Text) != nil {
		_ = json.Unmarshal(reply.JSON, &said) // a reply may have any shape
	}
	if noreply.Alone(said.Text) || noReplyFirst.MatchString(said.Text) || noReplyLast.MatchString(said.Text) {
		reply.JSON = json.RawMessage(events.SilentReply)
	}
	return reply, err
}
