package webchat

import (
	"time"

	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// maxWatchAge is less than the time for which the ledger has a completion. Older work would seem to go on for ever.
const maxWatchAge = 6 * 24 * time.Hour

// The states of which a visitor is told.
const (
	stateIdle    = "idle"
	stateWorking = "working"
	stateQueued  = "queued"
	statePerson  = "person"
	stateDelayed = "delayed"
	stateFailed  = "failed"
)

// progress is what a transcript says about the work on its newest message.
type progress struct {
	newest   string // the visitor's message; "" if there is none, or its work is over
	at       time.Time
	expected bool   // nothing has been said since, but about earlier messages
	answered string // the message that the last reply was to
}

func (p progress) add(e Entry) progress {
	switch {
	case e.By != "": // a person may have written beside the agent, so only the watch can tell that the work is over
		p.expected = false
		return p
	case e.From == FromVisitor && e.ID == p.answered: // the reply overtook the entry of its message
		p.newest, p.expected = "", false
	case e.From == FromVisitor:
		p.newest, p.at, p.expected = e.ID, e.At, true
	case e.From == FromAgent && (e.To == p.newest || e.To == "" && !p.expected): // a job's reply names no message
		p.newest, p.expected = "", false
	case e.To == "" || e.To == p.newest:
		p.expected = false
	}
	if e.From == FromAgent {
		p.answered = e.To
	}
	return p
}

// toWatch returns the message whose work may still be going on, or "".
func (p progress) toWatch(now time.Time) string {
	if now.Sub(p.at) > maxWatchAge {
		return ""
	}
	return p.newest
}

// end returns the progress after the work on a message has ended, and the status to show, if it changes.
func (p progress) end(message string, c projections.Completion) (_ progress, show event) {
	if message != p.newest {
		return p, event{} // the next message has its own
	}
	expected := p.expected
	p.newest, p.expected = "", false
	text, _ := outcome.Text(c.Reply)
	switch ended := outcome.Of(c); {
	case !expected: // a post has told already
	case ended == outcome.Stopped: // no state of its own, since a page shows nothing for one that it does not know
		return p, event{"status", map[string]any{"state": stateFailed, "stopped": true}}
	case ended != outcome.Done:
		return p, status(stateFailed)
	case text != "": // its entry follows
		return p, event{}
	}
	return p, status(stateIdle)
}

// An event is one server-sent event.
type event struct {
	name string
	data any
}

func status(state string) event { return event{"status", map[string]string{"state": state}} }

// shown returns what a visitor may know of a preview: the text, but no tool's name and no inner reason for a wait.
func shown(e preview.Event) event {
	switch {
	case e.Kind == preview.Text:
		return event{"text", map[string]string{"text": e.Text}}
	case e.Kind == preview.Reset:
		return event{"reset", struct{}{}}
	case e.Kind != preview.Waiting:
		return status(stateWorking)
	case e.Text == preview.ForPerson:
		return status(statePerson)
	case e.Text == preview.ForQueue:
		return status(stateQueued)
	}
	return status(stateDelayed)
}
