package turn

import (
	"errors"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
)

// logEnding logs how an attempt has ended. The agent's error may quote the mail, so the line only says where to read it.
func (a *attempt) logEnding(o outcome) {
	var why string
	if a.err != nil {
		why = logsafe.Err(a.log, a.err, ownWords(a.err))
	}

	seat := a.turn.Seat
	do := "`tenure turn show " + seat + " " + a.todo[0].mail.ID + "` has the whole error, and `tenure seat logs " + seat + "` a program's stderr"

	switch o.Ending {
	case EndCompleted:
	case EndStopped:
		a.log.Warn(logTurnStopped, keyErr, why)
	case EndPanicked:
		p, _ := errors.AsType[*runner.PanicError](a.err)
		if a.due != nil {
			a.log.Error(logResumePanicked, "panic", p.Value, "stack", string(p.Stack))
		} else {
			a.log.Error(logPanicked, "panic", p.Value, "stack", string(p.Stack))
		}
		if a.ran { // in addition, because alerts match the other names
			a.log.Error(logPhasePanicked, "panic", p.Value, "stack", string(p.Stack))
		}
		a.log.Error(logGuardBreach, "kind", "unhandled_exception", keyErr, why)
	case EndBroke:
		a.log.Error(logTurnBroke, keyErr, why, "do", do)
	case EndMadeWay:
		a.log.Info(logMadeWay)
	case EndFenced:
		a.log.Warn(logTurnFenced, keyErr, why)
	case EndWaiting:
		if !a.awaited { // that has a line of its own
			a.log.Warn(logTurnWaits, keyErr, why, "until", a.wait.Until, "do", "`tenure seat show "+seat+"` says what it waits for")
		}
	case EndFailed:
		switch {
		case a.tooLong():
			a.log.Warn(logReplyDropped, keyErr, why, "do", do)
		case o.Recorded != "":
			a.log.Warn(logTurnDeclined, keyErr, why, "do", do)
		default:
			a.log.Warn(logTurnFailed, keyErr, why, "again_in", a.pause(), "do", do)
		}
	}
}

// ownWords returns what is known to be Tenure's in an attempt's error that has no summary.
func ownWords(err error) string {
	if wait, ok := errors.AsType[*runner.WaitError](err); ok && wait.Capped {
		return wait.Why
	}
	if p, ok := errors.AsType[*runner.PanicError](err); ok {
		return p.Error()
	}

	for _, own := range []error{runner.ErrStoppedByPerson, runner.ErrFenced, runner.ErrTooLong, runner.ErrTimedOut, errSharedTurnErased} {
		if errors.Is(err, own) {
			return own.Error()
		}
	}

	return logsafe.Withheld
}
