package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// formatCase is not one of the typed formats, since only turn show takes it.
const formatCase = "case"

// formatOrCase is the flag --output of the one command that can write a cases file.
type formatOrCase struct{ *outputFormat }

// Set takes case, or one of the usual formats.
func (f formatOrCase) Set(s string) error {
	if outputFormat(s) == formatCase {
		*f.outputFormat = formatCase
	} else if f.outputFormat.Set(s) != nil {
		return errors.New("write text, json, jsonl or case")
	}
	return nil
}

// writeCase writes the turn on a mail as a cases file.
func (c *cli) writeCase(cmd *cobra.Command, handle, id string, attempts []attemptRecord) error {
	if slices.ContainsFunc(attempts, attemptRecord.journaled) {
		return c.writeJournalCase(cmd, handle, id)
	}

	cannot := func(why error) error {
		return fmt.Errorf("the turn on %s cannot be written as a case: %w", display.Text(id), why)
	}
	last := attempts[len(attempts)-1].Attempt
	past := cases.Past{Name: id, Began: last.Began}
	var whole bool
	if past.Steps, whole = stepsOfTurn(attempts); !whole {
		return cannot(errors.New("its record lacks steps"))
	}
	var unread error
	if last.Conversation != nil {
		past.Earlier, unread = c.exchangesBefore(cmd, handle, *last.Conversation, last.EventIds)
	}
	doc, err := cases.Export(past)
	if err != nil {
		return cannot(err)
	}
	if unread != nil {
		warn(cmd, "the case lacks the earlier exchanges of its conversation: "+unread.Error())
	}
	warn(cmd, "the case has a customer's words, and erasing the customer will not reach it; replace what is personal before you commit or share it")
	_, err = cmd.OutOrStdout().Write(doc)
	return err
}

const journalCaseQuery = `query($handle: ID!, $id: ID!) { journalCase(handle: $handle, eventId: $id) }`

func (r attemptRecord) journaled() bool {
	return slices.ContainsFunc(r.Steps, func(s attemptStep) bool { return events.StepKind(s.Kind) == events.StepOpening })
}

// writeJournalCase writes the turn of a program with a journal. The node makes that file, since it alone has the whole answers.
func (c *cli) writeJournalCase(cmd *cobra.Command, handle, id string) error {
	got, err := askNode[struct{ JournalCase string }](c, cmd, journalCaseQuery, map[string]any{"handle": handle, "id": id})
	switch {
	case err != nil:
		return err
	case got.JournalCase == "":
		return fmt.Errorf("the journal of %s has expired or was erased; send the mail again with a new id, and write that turn", display.Text(id))
	}
	warn(cmd, "the case has a customer's words and the model's reasoning, and erasing the customer will not reach it; commit or share it only if nothing in it is personal")
	_, err = io.WriteString(cmd.OutOrStdout(), got.JournalCase)

	return err
}

// stepsOfTurn returns those of the last attempt, after the calls and answers of the attempts that it goes on from.
func stepsOfTurn(attempts []attemptRecord) (all []events.TurnStep, whole bool) {
	for i, a := range slices.Backward(attempts) {
		if a.MissingSteps > 0 {
			return nil, false
		}
		var own []events.TurnStep
		resumed := false
		for _, s := range a.Steps {
			kind := events.StepKind(s.Kind)
			resumed = resumed || kind == events.StepResumed
			if i == len(attempts)-1 || kind == events.StepCall || kind == events.StepAnswer {
				own = append(own, recordedStep(&s.TurnStep))
			}
		}
		all = append(own, all...)
		if !resumed {
			return all, true
		}
	}
	return nil, false
}

func recordedStep(s *model.TurnStep) events.TurnStep {
	text := func(p *string) string { return *cmp.Or(p, new("")) }
	return events.TurnStep{
		Kind: events.StepKind(s.Kind), Tool: text(s.Tool), Input: json.RawMessage(s.Input), Output: json.RawMessage(s.Output),
		Error: text(s.Error), Outcome: text(s.Outcome), Rule: text(s.Rule), Approved: s.Approved, Cut: s.Cut,
	}
}

// A chatMessage is as much of a conversation's message as a case needs.
type chatMessage struct {
	Author  model.MessageAuthor
	Text    string
	EventID string
}

func (c *cli) exchangesBefore(cmd *cobra.Command, handle, conversation string, mail []string) ([]cases.Exchange, error) {
	type answer struct {
		Conversation *struct{ Messages []chatMessage }
	}
	got, err := askNode[answer](c, cmd, conversationQuery, map[string]any{"handle": handle, "conversation": conversation, "last": maxDialogue})
	if err != nil {
		return nil, err
	}
	if got.Conversation == nil {
		return nil, errors.New("they are no longer kept")
	}
	messages := got.Conversation.Messages
	own := slices.IndexFunc(messages, func(m chatMessage) bool { return slices.Contains(mail, m.EventID) })
	if own < 0 {
		return nil, fmt.Errorf("its message is not among the newest %d", maxDialogue)
	}
	return exchangesOf(messagesBefore(messages, own, mail)), nil
}

func (m chatMessage) isReply() bool {
	return m.Author == model.MessageAuthorAgent || m.Author == model.MessageAuthorPerson
}

// messagesBefore returns the messages before the one at own, and the replies to them. Those may have come later, since a
// customer can write while the seat is still at work. A person's reply, or one after an approval, names no message. It counts
// if it came before the reply to the turn's own mail.
func messagesBefore(messages []chatMessage, own int, mail []string) []chatMessage {
	before, since := slices.Clone(messages[:own]), messages[own:]
	ownReply := slices.IndexFunc(since, func(m chatMessage) bool { return m.isReply() && slices.Contains(mail, m.EventID) })
	for i, m := range since {
		cameFirst := i < ownReply && !slices.ContainsFunc(since[:i], m.hasSameMail)
		if m.isReply() && (cameFirst || slices.ContainsFunc(messages[:own], m.hasSameMail)) {
			before = append(before, m)
		}
	}
	return before
}

func (m chatMessage) hasSameMail(other chatMessage) bool { return m.EventID == other.EventID }

// exchangesOf pairs what the customer wrote with the replies that followed. Messages without a reply are left out.
func exchangesOf(messages []chatMessage) (all []cases.Exchange) {
	var open []chatMessage
	for i, m := range messages {
		switch {
		case strings.TrimSpace(m.Text) == "":
		case m.Author == model.MessageAuthorCustomer:
			open = append(open, m)
		case m.isReply():
			n := answeredBy(m, open, messages[i+1:])
			if n > 0 {
				all, open = append(all, cases.Exchange{Say: joinedTexts(open[:n]), Reply: m.Text}), open[n:]
			} else if len(all) > 0 {
				all[len(all)-1].Reply += "\n\n" + m.Text
			}
		}
	}
	return all
}

// answeredBy returns how many of the open messages a reply answers. A reply names only one mail of its turn. So it answers
// them all, unless a later reply names another of them. Then it answers up to the one that it names, or if it names none,
// those before that other one.
func answeredBy(reply chatMessage, open, later []chatMessage) int {
	for _, m := range later {
		other := slices.IndexFunc(open, m.hasSameMail)
		if m.isReply() && !m.hasSameMail(reply) && other >= 0 {
			if named := slices.IndexFunc(open, reply.hasSameMail); named >= 0 {
				return named + 1
			}
			return other
		}
	}
	return len(open)
}

func joinedTexts(messages []chatMessage) string {
	var texts []string
	for _, m := range messages {
		texts = append(texts, m.Text)
	}
	return strings.Join(texts, "\n")
}
