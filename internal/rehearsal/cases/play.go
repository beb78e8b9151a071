package cases

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/internal/rehearsal"
	"github.com/seat-tenure/tenure/internal/support/plainjson"
)

// Played is what came of playing a case once.
type Played struct {
	Turns    []rehearsal.Report // up to the first that did not end well
	Failures []Failure
}

// Play has a seat that Fit has returned hold the conversation.
func (c Case) Play(ctx context.Context, seat rehearsal.Seat) (p Played) {
	conversation, script := seat.Converse(c.Customer), c.Script()
	for _, x := range c.Earlier {
		if r := conversation.Said(ctx, rehearsal.Message{Text: x.Say, At: c.Time}, x.Reply); r.State != rehearsal.Done {
			return Played{Failures: []Failure{{Check: CheckTurn, Message: "an earlier exchange could not be added: " + r.Why}}}
		}
	}
	for i, t := range c.Turns {
		m := rehearsal.Message{Text: t.Say, At: c.Time}
		m.Results = func(name string, args json.RawMessage) (rehearsal.Result, bool) {
			r, ok := script.Take(i, name, argsOf(args))
			return r.answer(), ok
		}
		if t.Documents != nil {
			m.Documents = func(context.Context, string, []json.RawMessage) (json.RawMessage, error) {
				return plainjson.Marshal(t.Documents)
			}
		}
		report := conversation.Say(ctx, m)
		p.Turns = append(p.Turns, report)
		if report.State != rehearsal.Done {
			break
		}
	}
	p.Failures = c.Judge(p.Turns)
	return p
}

// argsOf returns a call's arguments if they are an object, and else an empty one.
func argsOf(args json.RawMessage) json.RawMessage {
	if members(args) == nil {
		return json.RawMessage(`{}`)
	}
	return args
}
