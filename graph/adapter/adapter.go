// Package adapter is what the adapters of other people's protocols share: the API as they see it, and the words in which
// they tell what became of a message.
//
// OpenAI's SDKs retry without an idempotency key, and a retry must not run a turn again. So a mail's id is a digest of
// the request and a random part, and a request that is marked as a retry looks for that digest. If it cannot tell, it is
// refused. The digest alone would drop the second of two equal messages. A table of requests would cost each first
// attempt a write, and be one more store to back up and erase. An MCP call answers with plain JSON, and long work is
// fetched by its id, so that no stream has to be resumed.
package adapter

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// API is package intake under the tokens, rights and limits of a node's API. Each context is that of a request.
type API interface {
	// Caller returns who makes the request.
	Caller(ctx context.Context) identity.Principal
	// Seats returns the seats to which the caller may write.
	Seats(ctx context.Context) ([]company.Role, error)
	// Enter takes a place among the callers that wait. Take it before mail is sent, so that none is refused afterwards.
	Enter(ctx context.Context, handle string) (leave func(), err error)
	// Send stores the files, and then the mail. It leaves mail as it was stored, which is what intake.RefOf needs.
	Send(ctx context.Context, mail *events.Mail, files []Upload) error
	// Wait follows work until it ends, until it waits for a person (intake.ErrPersonDecides), or for as long as wait, after
	// which it finds nothing. show may be nil.
	Wait(ctx context.Context, ref intake.Ref, wait time.Duration, show func(preview.Event) error) (_ projections.Completion, found bool, _ error)
	// WaitOf returns what work waits for, or nil if it has ended or the seat does not have it.
	WaitOf(ctx context.Context, ref intake.Ref) *outcome.Wait
	// Explain returns what the caller is shown of an error.
	Explain(ctx context.Context, err error) *Problem
}

// Upload is a file that comes with a message.
type Upload struct {
	Name, Type string
	Data       []byte
}

// Problem is an error that a caller may see.
type Problem struct {
	Status  int    // of HTTP; 503 and 504 mean that a repeat may succeed
	Code    string // for programs
	Field   string // that is wrong, or ""
	Message string
	Wait    *outcome.Wait // of work that goes on, or nil
}

func (p *Problem) Error() string { return p.Message }

// Progress is what a caller is told about work.
type Progress struct {
	State outcome.State // Working, Waiting, Done, Stopped or Failed
	Text  string        // the reply if it is Done, else a sentence that says what has happened
	Wait  *outcome.Wait // of work that goes on; nil if the seat does not have it
}

// Follow waits for the work on a mail, through its questions and jobs. show may be nil.
func Follow(ctx context.Context, api API, handle, id string, wait time.Duration, show func(preview.Event) error) (Progress, error) {
	return FollowRef(ctx, api, intake.Ref{Handle: handle, ID: id}, wait, show)
}

// FollowRef is Follow for a caller who may have sent the mail; see intake.RefOf.
func FollowRef(ctx context.Context, api API, ref intake.Ref, wait time.Duration, show func(preview.Event) error) (Progress, error) {
	ref.Follow = true
	ref.UntilPerson = true
	c, found, err := api.Wait(ctx, ref, wait, show)
	switch {
	case errors.Is(err, intake.ErrPersonDecides):
		return withPerson(api.WaitOf(ctx, ref)), nil
	case err != nil:
		return Progress{}, err
	case !found:
		return Unfinished(ctx, api, ref), nil
	case outcome.Of(c) == outcome.Done && len(c.Reply) == 0 && c.ReplyBytes > projections.MaxReply:
		return Progress{}, &Problem{Status: http.StatusServiceUnavailable, Code: "unavailable", Message: "the work is done, but its long reply cannot be read now; ask again"}
	}
	return Ended(c), nil
}

// Ended words the completion that ends some work.
func Ended(c projections.Completion) Progress {
	switch state := outcome.Of(c); {
	case c.Erased:
		return Progress{State: outcome.Stopped, Text: "This work was erased. Send the message under a new id to have it answered again."}
	case state == outcome.Stopped:
		return Progress{State: outcome.Stopped, Text: "A person stopped this work, or the agent withdrew its request."}
	case state == outcome.Failed:
		return Progress{State: outcome.Failed, Text: "The work failed, and may have had effects before: " + c.Why}
	}
	return Progress{State: outcome.Done, Text: outcome.Words(c.Reply)}
}

// JSON encodes a value of an adapter's own types on one line. It leaves <, > and & as they are, since models read it.
func JSON(v any) []byte {
	data, _ := plainjson.Marshal(v) // texts, numbers and lists always encode
	return data
}
