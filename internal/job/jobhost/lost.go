package jobhost

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/level"
	"github.com/seat-tenure/tenure/internal/job/lost"
	"github.com/seat-tenure/tenure/tool"
	"github.com/seat-tenure/tenure/turn"
)

// readLostFor bounds the reading of a seat's lost calls.
const readLostFor = 30 * time.Second

// work returns what names the turn's work across a restore. It leaves out the Key.
func (a *attempt) work() lost.Work {
	mail := a.turn.Events
	if r := a.turn.Resume; r != nil {
		mail = slices.Concat(r.Events, mail)
	}

	w := lost.Work{Baggage: []events.Baggage{a.turn.Baggage}, Began: mail[0].Time}
	for _, e := range mail {
		w.Mail = append(w.Mail, e.ID)
		w.Baggage = append(w.Baggage, e.Baggage)
		if e.Time.Before(w.Began) {
			w.Began = e.Time
		}
	}

	if a.due != nil {
		for _, m := range a.due.j.Mail { // also the mail that has joined the job
			w.Mail = append(w.Mail, m.EventIDs...)
		}
	}

	return w
}

// readLost reads the seat's lost calls once in a tenure. A turn waits until that succeeds, since it could repeat one of them.
func (a *attempt) readLost(ctx context.Context) error {
	mayHaveAny := a.DigestKey != nil && a.Shell.Level() >= level.Three
	if !mayHaveAny || a.lost.Load() != nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, readLostFor)
	defer cancel()
	calls, err := lost.Load(ctx, a.Store, a.handle())
	if err != nil {
		return waitForLost(err)
	}
	a.lost.Store(&calls)

	return nil
}

func waitForLost(err error) error {
	return &turn.WaitError{Until: time.Now().Add(attestAgain), Why: "read the calls that were made after the backup: " + err.Error(), Harmless: true}
}

// recallLost adds the calls that a lost fleet made for this work to those of the turn's earlier attempts.
func (a *attempt) recallLost(ctx context.Context) error {
	calls := a.lost.Load()
	if calls == nil || calls.Empty() {
		return nil
	}

	key, err := a.DigestKey(ctx)
	if err != nil {
		return waitForLost(err)
	}

	work := a.work()
	work.Key = a.attestedWork(key)
	for _, p := range calls.Before(work, key) {
		// What a Once tool did, such as sending mail to a seat, was lost with the fleet, and has to be done again.
		if slices.ContainsFunc(a.turn.Tools, func(t tool.Tool) bool { return t.Name == p.Tool && !t.Once }) {
			a.turn.Before = append(a.turn.Before, p)
		}
	}

	return nil
}

func isLost(p tool.Past) bool { return p.Resembles != nil }

// madeBeforeRestore warns whoever decides if a lost fleet may have made the requested call. Within the same work the
// arguments do not count, since an approver may have changed them, and a model may reword them.
func (a *attempt) madeBeforeRestore(name string) string {
	const warning = "before a restore, %s at %s, with the outcome %s; approving this may repeat that call, so check first"
	for _, p := range slices.Backward(a.turn.Before) {
		if isLost(p) && p.Tool == name {
			return fmt.Sprintf(warning, "an earlier attempt at this work may have made this call", p.At.Format(time.RFC3339), p.Outcome)
		}
	}

	calls := a.lost.Load()
	if calls == nil {
		return ""
	}

	if c, found := calls.Similar(name, json.RawMessage(a.text), a.work().Began); found {
		return fmt.Sprintf(warning, fmt.Sprintf("the seat called this tool with the same values for %q", c.Names), c.At.Format(time.RFC3339), c.Outcome)
	}

	return ""
}
