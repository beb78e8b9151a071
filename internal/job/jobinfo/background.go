package jobinfo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

// Bounds of a job's background.
const (
	maxChainTurns   = 50 // among which the turns that led to the job are looked for
	maxLeadingTurns = 5
	maxLookups      = 20
	maxLookupText   = 2000     // bytes of arguments, and of a result
	maxProse        = 16 << 10 // bytes of the message, and of the reason
)

// Records reads the record of turns.
type Records interface {
	Work(ctx context.Context, handle, conversation, workKey string) ([]steps.Attempt, error)
	Calls(ctx context.Context, q steps.CallQuery) ([]steps.Call, steps.Place, error)
}

// Background returns what led to a job that waits. It takes from the record of turns what the job does not have itself.
func (r *Reader) Background(ctx context.Context, j job.Record) (b job.Background, err error) {
	b.Sender, b.SenderName = j.Sender, j.SenderName
	b.Message, b.Reason, err = r.Jobs.Background(ctx, j)
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return b, err
	}
	if turns := r.leadingTurns(ctx, j); len(turns) > 0 {
		if mail := mailIn(turns[0]); len(mail) > 0 && mail[0].Type != events.JobFinished { // else the work began earlier
			b.Message = wordsOfMail(mail, false)
			if len(turns) > 1 {
				b.Sender, b.SenderName = mail[0].Sender, mail[0].SenderName
			}
		}
		all := lookupsIn(turns, r.Who.Has(identity.Read))
		b.EarlierLookups = max(0, len(all)-maxLookups)
		b.Lookups = all[b.EarlierLookups:]
	}
	b.Message, b.Reason = events.Shorten(b.Message, maxProse), events.Shorten(b.Reason, maxProse)
	return b, nil
}

// leadingTurns returns the attempts of the turn that suspended on j, after those of the turns that it continues, as when
// the agent first asked a colleague. It returns none unless that turn is recorded to its end.
func (r *Reader) leadingTurns(ctx context.Context, j job.Record) (turns [][]steps.Attempt) {
	if r.Records == nil || len(j.Mail) == 0 || len(j.Mail[0].EventIDs) == 0 {
		return nil
	}
	var (
		c     projections.Completion
		found bool
		chain projections.Page[projections.Completion]
	)
	_ = r.View(ctx, func(v projections.Reader) (err error) { // without a view the calls are not known
		c, found, err = v.Completion(j.Handle, j.Mail[0].EventIDs[0])
		if err == nil && found && j.Baggage.Chain != "" {
			chain, err = v.Turns(projections.TurnFilter{Chain: j.Baggage.Chain}, c.Position, maxChainTurns)
		}
		return err
	})
	for found && len(turns) < maxLeadingTurns {
		attempts, err := r.Records.Work(ctx, c.Handle, cmp.Or(c.Detail, &events.TurnDetail{}).Conversation, c.WorkKey)
		if err == nil && len(attempts) == 0 { // mail without a conversation is given one as its turn suspends
			attempts, err = r.Records.Work(ctx, c.Handle, "", c.WorkKey)
		}
		if err != nil || len(attempts) == 0 {
			break
		}
		if _, over := attempts[len(attempts)-1].End(); !over {
			break
		}
		turns = slices.Insert(turns, 0, attempts)
		i := slices.IndexFunc(chain.Items, func(p projections.Completion) bool {
			return p.Handle == c.Handle && p.Position < c.Position && slices.Contains(c.EventIDs, p.Next)
		})
		if found = i >= 0; found {
			c = chain.Items[i]
		}
	}
	return turns
}

// mailIn returns the mail of a turn, or nil if the record lacks some of it.
func mailIn(attempts []steps.Attempt) []events.Mail {
	if mail, whole := outcome.MailOf(attempts[len(attempts)-1]); whole {
		return mail
	}
	return nil
}

// wordsOfMail names the senders if there are several, so that one customer's request is not taken for another's.
func wordsOfMail(mail []events.Mail, answers bool) string {
	mixed := slices.ContainsFunc(mail, func(m events.Mail) bool { return m.Author() != mail[0].Author() })
	texts := make([]string, len(mail))
	for i, m := range mail {
		var answer struct{ Reply json.RawMessage } // of a colleague, or of a person
		if json.Unmarshal(m.Data, &answer) == nil && answer.Reply != nil && answers {
			m.Data = answer.Reply
		}
		texts[i] = job.Words(m.Data)
		if mixed {
			texts[i] = cmp.Or(m.Author(), "Somebody") + " wrote:\n> " + strings.ReplaceAll(texts[i], "\n", "\n> ")
		}
	}

	return strings.Join(texts, "\n\n")
}

// lookupsIn lists the calls of turns, each once. A call that ended its turn has the next turn's mail as its result.
// Whoever may not read the seat sees only what tool servers and colleagues said: other tools return memory, pages and files.
func lookupsIn(turns [][]steps.Attempt, readsSeat bool) []job.Lookup {
	all := []job.Lookup{}
	for i, attempts := range turns {
		for n, a := range attempts {
			for _, s := range a.Steps {
				answered := s.Final && s.Error == "" && n == len(attempts)-1 && i < len(turns)-1
				if s.Kind != events.StepCall && s.Kind != events.StepOwnTool || s.Tool == "charge" || s.Final && !answered {
					continue
				}
				l := job.Lookup{Tool: s.Tool, Arguments: string(s.Input), Result: cmp.Or(resultText(s.Output), s.Error), Failed: s.Error != ""}
				if answered {
					l.Result = wordsOfMail(mailIn(turns[i+1]), true)
				}
				l.Cut = s.Cut || max(len(l.Arguments), len(l.Result)) > maxLookupText
				l.Arguments, l.Result = events.Shorten(l.Arguments, maxLookupText), events.Shorten(l.Result, maxLookupText)
				ofOthers := s.Kind == events.StepCall && (tool.Asks(s.Tool) || strings.Contains(s.Tool, "__"))
				if !readsSeat && !ofOthers {
					l = job.Lookup{Tool: s.Tool, Failed: l.Failed, Withheld: true}
				}
				all = withLookup(all, l, steps.Replayed(s))
			}
		}
	}
	return all
}

// withLookup adds a call in place of an equal one. It leaves out the repeat of a listed call, whose result differs by a note.
func withLookup(all []job.Lookup, l job.Lookup, repeat bool) []job.Lookup {
	first := func(o job.Lookup) bool { return o.Tool == l.Tool && o.Arguments == l.Arguments && !o.Failed }
	if repeat && slices.ContainsFunc(all, first) {
		return all
	}
	return append(slices.DeleteFunc(all, func(o job.Lookup) bool { return o == l }), l)
}

// resultText returns a string as text, and likewise the result of a tool server that has only text. Other values stay JSON.
func resultText(value json.RawMessage) (text string) {
	if json.Unmarshal(value, &text) == nil {
		return text
	}
	var result struct {
		Content []struct{ Type, Text string }
	}
	if json.Unmarshal(value, &result) != nil || len(result.Content) == 0 {
		return string(value)
	}
	texts := make([]string, len(result.Content))
	for i, part := range result.Content {
		if texts[i] = part.Text; part.Type != "text" {
			return string(value)
		}
	}
	return strings.Join(texts, "\n")
}
