package live

import (
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

const maxToolName = 128

// attempt is the log of one attempt. Previews are redacted only when somebody asks for them, so an attempt that
// nobody watches costs one append for each.
type attempt struct {
	id      runID
	keys    []Key
	ended   time.Time // zero while it runs
	failed  bool
	watched bool // it has had the node's secrets

	raw     []preview.Event // not redacted yet
	secrets []string        // that the redactors do not know yet
	size    int             // of all that was added
	full    bool            // something did not fit, so nothing more is added but one reset
	cleared bool            // by that reset

	text, names secret.Redactor
	log         []preview.Event // only grows
}

// add takes a preview from the runner.
func (a *attempt) add(e preview.Event) {
	const overhead = 64 // what an event takes in memory
	if a.full = a.full || a.size+len(e.Text) > maxLog; a.full {
		if e.Kind != preview.Reset || a.cleared {
			return
		}
		a.cleared = true
	}
	a.size, a.raw = a.size+len(e.Text)+overhead, append(a.raw, e)
}

// redact moves what the runner has added into the log.
func (a *attempt) redact() {
	if len(a.secrets) > 0 {
		a.text.Hide(a.secrets...)
		a.names.Hide(a.secrets...)
	}
	for _, e := range a.raw {
		switch e.Kind {
		case preview.Text:
			a.write(a.text.Add(e.Text))
		case preview.Step:
			e.Text = events.Shorten(a.names.Add(e.Text)+a.names.Flush(), maxToolName)
			a.log = append(a.log, e)
		default:
			a.text.Flush() // discarded with the rest
			a.log = append(a.log, e)
		}
	}
	a.raw, a.secrets = nil, nil
	if !a.ended.IsZero() && !a.full { // the text of a full log may end within a secret
		a.write(a.text.Flush())
	}
}

// write adds text in pieces that fit any message.
func (a *attempt) write(text string) {
	for text != "" {
		piece := shorten.Bytes(text, maxPiece, "")
		a.log, text = append(a.log, preview.Event{Kind: preview.Text, Text: piece}), text[len(piece):]
	}
}

// since returns what follows a position, as far as there is room, from which it subtracts.
func (a *attempt) since(key Key, have position, room *int) update {
	a.redact()
	u := update{Key: key, From: position{Run: a.id}}
	if have.Run == a.id {
		u.From.At = min(max(have.At, 0), len(a.log))
	}
	to := u.From.At
	for ; to < len(a.log) && sizeOf(a.log[to]) <= *room; to++ {
		*room -= sizeOf(a.log[to])
	}
	u.Events, u.More = a.log[u.From.At:to:to], to < len(a.log)
	u.Over = !u.More && !a.ended.IsZero()
	return u
}
