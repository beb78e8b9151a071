// Package conversation says who is talking to which seat, and how far that is. It joins completed turns, which a node's
// views have, with the records of older ones and with the work that is still open.
//
// Start reading at find.go. The index that orders and searches conversations is in index.go: follow.go feeds it,
// journal.go keeps its entries in files, and erase.go removes a customer from them.
//
// No event says that a conversation began or what its state is, so the state is worked out for each request. The index
// is kept only by nodes that serve the API, and costs a turn no write. A search reads flat files and looks for each
// word as a part of the text, which works alike for an order number and for Chinese. An erasure rewrites the files that
// name the customer, since building the index anew would read gigabytes. These ways were rejected:
//
//   - An inverted index in Badger, or in the views. Parts of words need a row for every few characters, Badger keeps
//     deleted bytes for an unbounded time, and digests of names can be guessed.
//   - Package textsearch. It holds all words in memory and stems them, so it finds no part of an id or an address.
//   - Bloom filters of the text. Numbers make many false hits, and each would cost a read from the broker.
//   - Following only TURNS. Records can be turned off, and come later than the completion.
//   - Asking the holders. They know only the seats that run, and one page would merge thousands of answers.
package conversation

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// ID names a conversation of a seat. Mail that has no conversation counts as one of its own.
type ID struct {
	Handle string
	Key    string
	Mail   string // the event id, if Key is empty
}

// IDOf returns the conversation of a seat's mail.
func IDOf(handle, key, mail string) ID {
	if key != "" {
		mail = ""
	}
	return ID{handle, key, mail}
}

// Party is whom a seat talks to.
type Party struct {
	Customer string // see events.Mail.Author
	Name     string
	Channel  string // one of Channels
}

// Status describes a conversation.
type Status struct {
	ID
	Party
	State      outcome.State
	At         time.Time // of its newest turn, mail or job
	Summary    string    // the beginning of what was said last
	Question   string    // the beginning of the party's newest message; "" if no record has that
	LastTurn   uint64    // position in WORK; 0 if no completed turn is kept
	Job        string    // the id of its newest open job
	Unanswered []Message // oldest first
	CallFailed bool      // see steps.CallFailed
	Title      string    // of its issue; "" if no mail that is kept has it
	Asking     string    // the id of the job whose question on the issue is all that it waits for
	Recorded   time.Time // when its oldest record was stored, which may have expired since; zero if none is known

	kept []events.Mail // see Open.AddKept
}

// unrecorded returns the mail of a conversation that no record may have yet, oldest first.
func (s Status) unrecorded() []events.Mail {
	all := slices.Clone(s.kept)
	for _, m := range s.Unanswered {
		all = append(all, m.Mail)
	}
	return all
}

// View is what this package reads of a snapshot of a node's views.
type View interface {
	Turns(f projections.TurnFilter, before uint64, limit int) (projections.Page[projections.Completion], error)
	Completion(handle, eventID string) (projections.Completion, bool, error)
}

// Views calls fn with a new snapshot.
type Views func(ctx context.Context, fn func(View) error) error

// Channels lists the ways by which conversations reach a seat. The index's files store positions in it, so add only at the end.
var Channels = []string{"web", "email", "slack", "webhook", "schedule", "seat", "api", "repository"}

// channelOf goes by the names that channels give to conversations and mail. It is for display: a caller of the API can
// choose such names too.
func channelOf(id ID, mailID, mailType, sender string) string {
	scheme, _, found := strings.Cut(id.Key, ":")
	switch {
	case mailType == events.A2ARequest: // a question keeps the conversation of the asker
		return "seat"
	case strings.HasPrefix(mailID, "repository:"), strings.HasPrefix(sender, "repository:"): // an issue's key has no scheme
		return "repository"
	case found && outcome.WithStranger(scheme) && scheme != "repository":
		return scheme
	case strings.HasPrefix(mailID, events.HookMailPrefix):
		return "webhook"
	case events.ScheduleOf(mailID) != "":
		return "schedule"
	}
	return "api"
}

// fromCustomer reports whether the party began the conversation, and is no operator who wrote into it.
func (p Party) fromCustomer() bool {
	return p.Customer != "" && (!outcome.WithStranger(p.Channel) || strings.HasPrefix(p.Customer, p.Channel+":"))
}

func detailOf(c projections.Completion) events.TurnDetail {
	return *cmp.Or(c.Detail, &events.TurnDetail{})
}

func idOf(c projections.Completion) ID { return IDOf(c.Handle, detailOf(c).Conversation, c.EventID) }

// partyIn returns who wrote the mail of a turn.
func partyIn(c projections.Completion) Party {
	d := detailOf(c)
	return Party{Customer: cmp.Or(d.From...), Name: d.Name, Channel: channelOf(idOf(c), c.EventID, d.Type, cmp.Or(d.From...))}
}

func partyOfMail(id ID, m events.Mail) Party {
	return Party{m.Author(), m.SenderName, channelOf(id, m.ID, m.Type, m.Sender)}
}

// lookBack is how many turns are searched for the customer of a conversation.
const lookBack = 10

// partyOf returns the party of the conversation whose newest turn is c. That turn may have read the result of a job,
// a colleague's answer or an operator's message.
func partyOf(v View, c projections.Completion) (Party, error) {
	id := idOf(c)
	of := func(c projections.Completion) (Party, bool) {
		p := partyIn(c)
		return p, p.fromCustomer() && detailOf(c).Type != events.A2AMessage
	}
	newest, ok := of(c)
	if ok || id.Key == "" {
		return newest, nil
	}
	earlier, err := v.Turns(projections.TurnFilter{Handle: id.Handle, Conversation: id.Key}, c.Position, lookBack)
	for _, c := range earlier.Items {
		if p, ok := of(c); ok {
			return p, nil
		}
	}
	return newest, err
}

// lastTurn returns the newest turn of a conversation.
func lastTurn(v View, id ID) (c projections.Completion, found bool, err error) {
	if id.Key == "" {
		c, found, err = v.Completion(id.Handle, id.Mail)
		return c, found && !c.Erased && detailOf(c).Conversation == "", err
	}
	page, err := v.Turns(projections.TurnFilter{Handle: id.Handle, Conversation: id.Key}, 0, 1)
	if err != nil || len(page.Items) == 0 {
		return c, false, err
	}
	return page.Items[0], true, nil // an erased turn is in no conversation
}

// stateAfter returns the state in which a turn left its conversation. An open job tells of itself.
func stateAfter(c projections.Completion) outcome.State {
	switch state := outcome.Of(c); {
	case state == outcome.Done && detailOf(c).Run.Failed:
		return outcome.Failed
	case state == outcome.Done && detailOf(c).Run.Stopped:
		return outcome.Stopped
	case state != outcome.Suspended:
		return state
	case outcome.JobResumedBy(c.Next) == "" && !job.IsReplyID(c.Next): // it has asked a colleague
		return outcome.Working
	}
	return outcome.Done
}

// after describes a conversation by its newest turn.
func after(v View, c projections.Completion) (Status, error) {
	party, err := partyOf(v, c)
	s := Status{ID: idOf(c), Party: party, State: stateAfter(c), At: c.At, LastTurn: c.Position}
	if events.IsSilent(c.Reply) {
		s.Summary = "Chose to send nothing"
	} else if c.Next == "" {
		s.Summary = Summary(cmp.Or(wordsOf(c.Reply), c.Why))
	}
	if err == nil && job.IsReplyID(c.Next) {
		reply, _, err := v.Completion(c.Handle, c.Next)
		if err != nil {
			return s, err
		}
		s.Summary = Summary(wordsOf(reply.Reply))
		return s, nil
	}
	if err != nil || s.State != outcome.Working {
		return s, err
	}
	_, answered, err := v.Completion(c.Handle, c.Next) // in a conversation of its own, if this mail had none
	if answered {
		s.State = outcome.Done
	}
	s.Summary = "Asked a colleague"
	return s, err
}

// wordsOf returns the words of a reply or of a mail, which may be a colleague's question or an e-mail without a body.
func wordsOf(data json.RawMessage) string { return outcome.Words(data, "question", "subject") }

// titleIn returns the title that a repository's mail gives its issue, or "".
func titleIn(m events.Mail) string {
	var data struct {
		Title string `json:"issue_title"`
	}
	if !strings.HasPrefix(m.ID, "repository:") || json.Unmarshal(m.Data, &data) != nil {
		return ""
	}

	return strings.Join(strings.Fields(shorten.FitRunes(data.Title, maxTitle)), " ")
}

const maxTitle = 256 // characters, as forges allow

// Summary returns the beginning of a text, on one line.
func Summary(text string) string {
	const maxSummary = 160 // characters
	words := strings.Fields(shorten.Bytes(text, 8*maxSummary, ""))
	return shorten.Runes(strings.Join(words, " "), maxSummary, shorten.Ellipsis)
}
