package turn

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// result is what is known of an attempt when its agent has returned.
type result struct {
	Obsolete  bool // the job to resume had ended, so the agent never ran
	Erased    bool // some of its mail is of a customer who was erased
	Replied   bool
	Suspended bool // on a job
	Resumed   bool // from a job
	Stopped   bool // by a person
	Panicked  bool
	Unsafe    bool // running it again could repeat an outside effect (B1)
	Declined  bool // by a model or a content filter, which would do so again
	TooLong   bool // what the agent wrote, and it would write that again
	Reached   bool // outside, in this attempt or an earlier one
	Preempted bool
	Fenced    bool
	Moved     bool // it was ended for a planned move
	Awaited   bool // it was ended at a call that has to wait for a former holder's
	Continues bool // after a fence it goes on at its step, which repeats no outside effect
	Waits     bool // it returned a WaitError
	Exhausted bool // and has done so as often as that allows
}

// step is one thing that is done after an attempt. Worker.finish performs them.
type step string

const (
	// stepFail ends the attempt on the cursor. That also proves that no successor has taken the mail over,
	// whose own verdict a completion from here would prevent.
	stepFail      step = "fail"
	stepRefund    step = "refund"    // end the attempt without counting it
	stepInterrupt step = "interrupt" // the same, and run the same batch again when the wait is over
	stepSuspend   step = "suspend"   // the same, without a wait
	stepAwait     step = "await"     // keep the mail from its next attempt while a former holder's call may be under way
	stepAbandon   step = "abandon"   // park the mail, or make the job stuck
	stepLeave     step = "leave"     // leave the mail to a successor (F5)
	stepCommit    step = "commit"    // store the job or the continuation, and the end of the job that was resumed
	stepLaunch    step = "launch"    // start the job's sandbox
	stepAnswer    step = "answer"    // answer the seats that asked
	stepRemember  step = "remember"  // record the episode; nothing adds it once the ledger or a job says that the turn is over
	stepComplete  step = "complete"  // record the completion
	stepReport    step = "report"    // record why the mail gets no other turn (B3)
	stepSettle    step = "settle"    // see settlementOf
)

// outcome is how an attempt ends.
type outcome struct {
	Ending   Ending
	Recorded events.TurnOutcome // for stepComplete
	Skip     events.SkipReason  // for stepReport
	Steps    []step
}

// outcomeOf maps a result to its steps. The first row that applies wins.
func outcomeOf(r result) outcome {
	final := []step{stepCommit, stepAnswer, stepRemember, stepComplete, stepSettle}
	giveUp := []step{stepFail, stepAnswer, stepRemember, stepComplete, stepReport, stepSettle}
	if r.Resumed { // the job's record owes the answers
		final = []step{stepRemember, stepCommit, stepComplete, stepSettle}
		giveUp = []step{stepFail, stepRemember, stepCommit, stepComplete, stepReport, stepSettle}
	}
	switch {
	case r.Erased: // nothing of it is kept; that mail is skipped when it is read again, and the other keeps its place
		return outcome{Ending: EndStopped, Steps: []step{stepSuspend}}
	case r.Obsolete:
		return outcome{Ending: EndStopped, Steps: []step{stepSettle}}
	case r.Suspended:
		return outcome{Ending: EndCompleted, Recorded: events.OutcomeDone, Steps: []step{stepRemember, stepCommit, stepLaunch, stepComplete, stepSettle}}
	case r.Replied:
		return outcome{Ending: EndCompleted, Recorded: events.OutcomeDone, Steps: final}
	case r.Stopped:
		return outcome{Ending: EndStopped, Recorded: events.OutcomeStopped, Steps: final}
	case r.Panicked:
		return outcome{Ending: EndPanicked, Recorded: events.OutcomeFailed, Skip: events.SkipPanicked, Steps: giveUp}
	case r.Moved:
		return outcome{Ending: EndMadeWay, Steps: []step{stepSuspend}}
	case r.Awaited:
		return outcome{Ending: EndWaiting, Steps: []step{stepAwait, stepSuspend}}
	case r.Unsafe && (!r.Fenced || !r.Continues):
		return outcome{Ending: EndBroke, Recorded: events.OutcomeFailed, Skip: events.SkipBrokeOutside, Steps: giveUp}
	case r.Preempted:
		return outcome{Ending: EndMadeWay, Steps: []step{stepRefund}}
	case r.Fenced:
		return outcome{Ending: EndFenced, Steps: []step{stepLeave}}
	case r.TooLong:
		steps := slices.DeleteFunc(giveUp, func(s step) bool { return s == stepReport })
		return outcome{Ending: EndFailed, Recorded: events.OutcomeFailed, Steps: steps}
	case r.Declined:
		// A model would read the episode in each later turn of the conversation, and decline that too. It is kept only if
		// the seat has to know what the turn did.
		forget := !r.Reached && !r.Resumed
		steps := slices.DeleteFunc(giveUp, func(s step) bool { return s == stepReport || s == stepRemember && forget })
		return outcome{Ending: EndFailed, Recorded: events.OutcomeFailed, Steps: steps}
	case r.Exhausted:
		return outcome{Ending: EndWaiting, Steps: []step{stepInterrupt, stepAbandon}}
	case r.Waits:
		return outcome{Ending: EndWaiting, Steps: []step{stepInterrupt}}
	default:
		return outcome{Ending: EndFailed, Steps: []step{stepFail}}
	}
}

// settlement is what becomes of mail whose turn is over for good.
type settlement int

const (
	settleNow       settlement = iota
	settleAhead                // the next write to the cursor settles it; until then the ledger protects it
	settleAfterPost            // it stays open until its reply is delivered
	settleNever                // it is left to a successor
)

// settlementOf decides by the completion, whether the ledger has it, and whether a reply is to be posted.
//
// Mail with an unsent answer always stays open. A successor answers from the completion. If that is missing too,
// it runs the work again as after a crash, knowing the earlier calls. Settling would leave the asker waiting
// forever.
func settlementOf(c events.TurnCompleted, recorded, posts bool) settlement {
	switch {
	case c.Unanswered:
		return settleNever
	case posts:
		return settleAfterPost
	case recorded && c.Outcome == events.OutcomeDone:
		return settleAhead
	default:
		return settleNow
	}
}
