package turn

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// DocumentsFunc returns, as JSON, the passages of a seat's documents that match the data of some mail. It returns nil for a
// seat without documents.
type DocumentsFunc func(ctx context.Context, handle string, mail []json.RawMessage) (json.RawMessage, error)

// documentsUnknown stands in the turn line for passages that could not be looked up. An empty list would say that the
// documents have nothing on the matter.
var documentsUnknown = json.RawMessage(`null`)

// openDocuments gives the turn its passages, and records which. If they cannot be had, the turn goes on and says so: its
// mail may need none, and the agent can search.
func (w *Worker) openDocuments(ctx context.Context, t *Turn) {
	if w.Documents == nil || t.Events[0].Type == events.ReflectionDue {
		return
	}
	all := t.Events
	if t.Resume != nil { // the result of a job does not say what the customer has asked
		all = slices.Concat(t.Resume.Events, slices.DeleteFunc(slices.Clone(all), func(e runner.TriggerEvent) bool { return e.Type == events.JobFinished }))
	}
	mail := make([]json.RawMessage, len(all))
	for i, e := range all {
		mail[i] = e.Data
	}

	step := events.TurnStep{Kind: events.StepDocuments, At: time.Now()}
	passages, err := w.Documents(withEarlier(ctx, t.earlier), t.Seat, mail)
	switch {
	case err != nil:
		t.Documents, step.Error = documentsUnknown, err.Error()
		w.Log.Warn("turn_documents_unread", keySeat, t.Seat, keyErr, logsafe.Own(w.Log, err), "do", "see tenure estate status; the agent is told that its documents could not be searched")
	case passages == nil:
		return
	default:
		t.Documents, step.Output = passages, passages
	}
	step.Took = events.MillisOf(time.Since(step.At))
	steps.From(ctx).Add(step)
}

// earlier returns what was said before in the turn's conversation. It comes from the seat's memory, so it moves with the
// seat, stays within the turn's scope, and lacks what was forgotten or erased.
func (t *Turn) earlier() (said []Said) {
	if t.Recollection == nil {
		return nil
	}

	episodes := t.Recollection.Episodes()
	for i, e := range episodes {
		if i > 0 && slices.Contains(e.EventIDs, job.UndeliveredID(episodes[i-1])) { // a note of ours, which nobody has said
			continue
		}
		said = append(said, Said{Asked: e.Asked, Answered: e.Answered})
	}

	return said
}

// Said is what a seat remembers of one turn, in the form that an episode has.
type Said struct{ Asked, Answered string }

type earlierKey struct{}

// withEarlier lets a DocumentsFunc read the earlier turns of the conversation. read
// is called only on demand, so a seat without documents pays nothing for it.
func withEarlier(ctx context.Context, read func() []Said) context.Context {
	return context.WithValue(ctx, earlierKey{}, read)
}

// Earlier returns those turns, the oldest first.
func Earlier(ctx context.Context) []Said {
	if read, given := ctx.Value(earlierKey{}).(func() []Said); given {
		return read()
	}

	return nil
}
