package turn

import (
	"slices"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// workOf says whose allowance a turn uses. Work has begun if a colleague's mail or a job continues it, or if an earlier
// attempt made calls. Stopping it halfway would leave the customer worse off than refusing her next message.
func workOf(t *Turn) meter.Work {
	return meter.Work{
		Party:   allowance.Parse(t.Baggage.Party),
		Begun:   t.Baggage.Hops > 0 || t.Resume != nil || t.Events[0].Type == events.JobFinished || len(t.Before) > 0,
		Resumed: t.Resume != nil,
		Run:     t.Run,
	}
}

// expectMail returns a *meter.NoRoomError if the text of the turn's mail does not fit the party's allowance.
func expectMail(attempt *meter.Attempt, t *Turn) error {
	bytes := 0
	for _, e := range t.Events {
		bytes += len(e.Data)
	}
	return attempt.Expect(bytes)
}

// filesOverAllowance returns a *meter.NoRoomError if a file of the turn's mail was beyond its sender's allowance. The
// agent would answer without the file, and might not say so. Work that has begun goes on: a job also lists the files of
// replayed mail that joined it, and no retry would bring those back.
func filesOverAllowance(t *Turn) error {
	work := workOf(t)
	leftOut := func(a events.Attachment) bool { return a.LeftOut == attach.OverAllowance }
	lacksFile := func(e runner.TriggerEvent) bool { return slices.ContainsFunc(e.Attachments, leftOut) }
	if work.Party.IsZero() || work.Begun || !slices.ContainsFunc(t.Events, lacksFile) {
		return nil
	}
	refused := &allowance.Refusal{Seat: work.Party.Seat, Kind: work.Party.Kind, Resource: allowance.Files}
	return &meter.NoRoomError{Why: refused.Error(), Exhausted: true, Allowance: refused}
}
