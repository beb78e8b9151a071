package turn

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
)

// RefreshFunc brings mail about a record up to date. It returns the data that the agent is to read, and why the mail
// needs no turn any more, or "". It returns other mail's data as it is, and so it does if it cannot read the record.
type RefreshFunc func(ctx context.Context, mail events.Mail) (data json.RawMessage, outdated string)

// skipOutdated updates the trigger's data, and reports whether it is to be settled without a turn. A change of a record
// ends no work that has begun: that may have changed the record itself, and have more to do.
func (w *Worker) skipOutdated(ctx context.Context, in *mailbox, t *trigger, refresh RefreshFunc) bool {
	var why string
	if refresh != nil {
		t.mail.Data, why = refresh(ctx, t.mail)
	}
	if before, _ := aggregates.OpenMail(in.cursor().Open, t.seq); before.Attempts > 0 || lane.Unfinished(before) {
		why = ""
		if w.Hooks.Retry != nil {
			t.mail.Data, why = w.Hooks.Retry(ctx, t.mail)
		}
	}
	if why == "" {
		return false
	}

	w.log(in.m, []trigger{*t}).Info(logTriggerSkipped, "why", events.SkipOutdated)
	w.report(ctx, in.m, t.mail.ID, events.SkipOutdated, why)
	return true
}
