package cli

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const lastCompletionQuery = `query($handle: ID!, $id: ID!) { lastCompletion(handle: $handle, eventId: $id) { outcome reply why } }`

// followQuestion handles a job whose resumed turn asked another seat. Once that work has ended, the job is shown with
// its last reply. It reports whether the wait is over, and sets j.unfinished unless the work is done.
func (j *apiJob) followQuestion(ctx context.Context, cl *client.Client) (over bool) {
	var reply struct{ Asked json.RawMessage }
	if *j.End != model.JobEndCompleted || json.Unmarshal(j.Reply, &reply) != nil || reply.Asked == nil {
		return true
	}
	got, err := ask[struct{ LastCompletion *completion }](ctx, cl, lastCompletionQuery, map[string]any{"handle": j.Handle, "id": j.ID + ".finished"})
	last := got.LastCompletion
	switch {
	case err != nil && !client.Passing(err):
		j.unfinished = err
	case last == nil:
		j.unfinished = &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("%s has ended, but its agent asked another seat and has not replied yet", j.ID)}
		return false
	case last.Outcome != string(events.OutcomeDone):
		j.unfinished = fmt.Errorf("%s has ended, but a later turn of its work has %s: %s", j.ID, display.Text(last.Outcome), given(last.Why))
	default:
		fields := map[string]json.RawMessage{}
		_ = json.Unmarshal(j.raw, &fields) // j was decoded from it
		j.Reply = json.RawMessage(last.Reply)
		fields["reply"] = j.Reply
		j.raw, j.unfinished = json.Marshal(fields)
	}
	return true
}
