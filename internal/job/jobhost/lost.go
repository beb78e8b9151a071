package jobhost

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
)

// readLostFor bounds one try at reading a seat's lost calls.
const readLostFor = 30 * time.Second

// work returns what names the turn's work across a restore. It leaves out the Key.
func (a *attempt) work() lostcalls.Work {
	mail := a.turn.Events
	if r := a.turn.Resume; r != nil {
		mail = slices.Concat(r.Events, mail)
	}

	w := lostcalls.Work{Baggage: []events.Baggage{a.turn.Baggage}, Began: mail[0].Time}
	for _, e := range mail {
		w.Mail = append(w.Mail, e.ID)
		w.Baggage = append(w.Baggage, e.Baggage)
		if e.Time.Before(w.Began) {
			w.Began = e.Time
		}
	}

	if a.due != nil {
		w.Mail = append(w.Mail, a.due.Mail()...) // also the mail that has joined the job
	}

	return w
}

// readLost reads the seat's lost calls, and their key. A turn waits until that succeeds, since it could repeat one of them.
func (a *attempt) readLost(ctx context.Context) (err error) {
	if a.DigestKey == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, readLostFor)
	defer cancel()
	a.lostCalls, err = a.lost.Read(ctx, a.Store, a.handle())
	if err == nil && !a.lostCalls.Empty() {
		a.lostKey, err = a.DigestKey(ctx)
	}
	if err != nil {
		return &runner.WaitError{Until: time.Now().Add(attestAgain), Why: "read the calls that were made after the backup: " + err.Error(), Harmless: true}
	}

	return nil
}

// recallLost adds the calls that a lost fleet made for this work to those of the turn's earlier attempts.
func (a *attempt) recallLost() {
	if a.lostCalls.Empty() {
		return
	}

	work := a.work()
	work.Key = a.attestedWork(a.lostKey)
	for _, p := range a.lostCalls.Before(work, a.lostKey) {
		// What a Once tool did, such as sending mail to a seat, was lost with the fleet, and has to be done again.
		if slices.ContainsFunc(a.turn.Tools, func(t tool.Tool) bool { return t.Name == p.Tool && !t.Once }) {
			a.turn.Before = append(a.turn.Before, p)
		}
	}
}

func isLost(p tool.Past) bool { return p.Resembles != nil }

// calledBeforeRestore warns whoever decides if a lost fleet may have made the requested call for other work, or in other words.
func (a *attempt) calledBeforeRestore(name string) string {
	if c, found := a.lostCalls.Similar(name, json.RawMessage(a.text), a.work().Began, a.lostKey); found {
		return approval.CalledBeforeRestore(c.At)
	}
	for _, p := range slices.Backward(a.turn.Before) {
		if isLost(p) && p.Tool == name && p.Outcome != events.CallFailed {
			return approval.CalledBeforeRestore(p.At)
		}
	}

	return ""
}
