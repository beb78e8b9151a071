package turn

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// serviceWait returns the wait of a seat whose service is known to be away, or nil.
func (w *Worker) serviceWait(handle string) *runner.WaitError {
	if w.Hooks.ServiceOutage == nil {
		return nil
	}
	if err := w.Hooks.ServiceOutage(handle); err != nil {
		return runner.OutageWait(err)
	}

	return nil
}

// awaitService holds an attempt's mail during an outage. No turn runs that would record a new cause, such as a refused token
// once the service is up again, so the mail that has met the outage gets that as its last error here.
func (w *Worker) awaitService(ctx context.Context, a *attempt, wait runner.WaitError) disposition {
	a.box.gate.waitFor(wait)

	cursor := a.box.cursor()
	mail, _ := aggregates.OpenMail(cursor.Open, a.todo[0].seq)
	last, _ := aggregates.Failure(cursor, 0)
	if !mail.Interrupted || mail.Running || runner.OutageKind(last.Why) == runner.OutageKind(wait.Why) {
		return held
	}

	return w.record(ctx, a.box.m, commands.Settlement{Nak: []uint64{mail.Seq}, Free: true, Undelivered: true, Why: wait.Why}, held)
}
