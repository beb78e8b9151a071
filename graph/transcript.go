package graph

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
)

// Transcripts asks the nodes that ran a seat what its agents wrote.
type Transcripts interface {
	// Read calls fn with what is kept, the oldest first. If follow is set, it then calls fn with what is
	// new, every few seconds also with nothing. It returns when ctx ends (its cause) and when fn returns
	// an error (that error).
	Read(ctx context.Context, handle string, follow bool, fn func([]TranscriptEntry) error) error
}

// TranscriptEntry is a line that an agent wrote, or a note about the lines.
type TranscriptEntry struct {
	Kind   TranscriptKind     `json:"kind"`
	At     time.Time          `json:"at,omitzero"`      // by the clock of the node that ran the agent
	Owner  events.Incarnation `json:"owner,omitempty"`  // the process that ran the agent
	Number uint64             `json:"number,omitempty"` // of the seat's entries that this process has had, from 1
	Epoch  uint64             `json:"epoch,omitempty"`
	Event  string             `json:"event,omitempty"` // the first that the turn is about
	Text   string             `json:"text"`
	Cut    bool               `json:"cut,omitempty"` // the line went on
}

// TranscriptKind says what an entry tells.
type TranscriptKind string

// Kinds of entries.
const (
	TranscriptLine    TranscriptKind = "line"
	TranscriptBegan   TranscriptKind = "began"   // a turn
	TranscriptEnded   TranscriptKind = "ended"   // a turn
	TranscriptMissing TranscriptKind = "missing" // lines that are not kept
	TranscriptSilent  TranscriptKind = "silent"  // a node that did not answer, and may have lines
	TranscriptNothing TranscriptKind = "nothing" // the seat's runner writes nothing
)

// transcript streams what a seat's agents wrote, an entry a line.
func (a *api) transcript(w http.ResponseWriter, r *http.Request) {
	handle, follow, err := a.transcriptOf(r)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	ctx, leave := a.takePlace(r.Context(), w, r, a.followers)
	if leave == nil {
		return
	}
	defer leave()
	conn := http.NewResponseController(w)
	begun := false
	err = a.deps.Transcripts.Read(ctx, handle, follow, func(entries []TranscriptEntry) error {
		if !a.admits(r) {
			return errRevoked
		}
		var b bytes.Buffer
		if why := a.writesNothing(ctx, handle); !begun && why != "" {
			b.Write(encoded(TranscriptEntry{Kind: TranscriptNothing, Text: why}))
		}
		for _, e := range entries {
			b.Write(encoded(e))
		}
		begun = true
		w.Header().Set("Content-Type", mediaLines)
		if _, err := (patient{w, conn}).Write(b.Bytes()); err != nil {
			return err
		}
		return conn.Flush()
	})
	switch {
	case err == nil, begun && errors.Is(context.Cause(ctx), errStopping):
	case !begun:
		a.fail(w, r, err)
	default:
		a.breakOff(ctx, r, err)
	}
}

// transcriptOf reads the request.
func (a *api) transcriptOf(r *http.Request) (handle string, follow bool, err error) {
	q := r.URL.Query()
	for name, values := range q {
		if !slices.Contains([]string{"seat", "follow"}, name) || len(values) > 1 {
			return "", false, model.Badf(name, "the parameters are seat and follow, each once")
		}
	}
	if s := q.Get("follow"); s != "" {
		if follow, err = strconv.ParseBool(s); err != nil {
			return "", false, model.Badf("follow", "write true or false")
		}
	}
	if refusal := callerOf(r.Context()).lacks("a transcript", RoleRead); refusal != nil {
		return "", false, refusal
	}
	handle = q.Get("seat")
	return handle, follow, a.resolver.addressed(r.Context(), handle)
}

// writesNothing says why the seat's runner writes nothing; "" if it is a program, which may.
func (a *api) writesNothing(ctx context.Context, handle string) string {
	c, _ := a.deps.Company.Company()
	role, _ := c.Role(handle)
	switch runner := role.Runner.Traits(); {
	case runner.Program:
	case runner.Remote:
		return "a service runs the seat's turns, and keeps its own log; `tenure turn ls " + handle + "` lists the turns"
	case !runner.Model:
		return "the seat has the runner " + runner.Name + ", which writes nothing"
	default:
		return "a language model holds the seat, and writes nothing to stderr; `tenure memory ls " + handle + "` shows its turns, and `tenure seat show " + handle + "` why the last one failed"
	}
	return ""
}
