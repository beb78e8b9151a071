package jobhost_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

const archivedCompany = rigCompany + "archive: {keep: {send: [to, data]}}\n"

func withArchive(t *testing.T, test func(*rig)) {
	t.Helper()
	withRig(t, 15*time.Second, func(r *rig) {
		r.apply(archivedCompany)
		r.takeOver()
		test(r)
	})
}

// attested returns each attested call once, with its outcome. It also audits the history.
func (r *rig) attested() (calls []events.CallAttested, outcomes map[events.CallRef]events.CallOutcome) {
	r.t.Helper()
	outcomes = map[events.CallRef]events.CallOutcome{}
	for _, rec := range r.History(events.StreamFleet, r.Subjects.Call("dev")) {
		if e, is := rec.Event.(events.CallConcluded); is {
			outcomes[e.CallRef] = e.Outcome
		}
		if e, is := rec.Event.(events.CallAttested); is && !slices.ContainsFunc(calls, func(c events.CallAttested) bool { return c.CallRef == e.CallRef }) {
			calls = append(calls, e)
		}
	}

	r.audited()

	return calls, outcomes
}

// audited returns the report on a history that must be legal.
func (r *rig) audited() audit.Report {
	r.t.Helper()
	auditor := audit.New(r.Subjects)
	for _, st := range []events.Stream{events.StreamFleet, events.StreamMemories, events.StreamTurns} {
		for _, rec := range r.History(st) {
			m, err := r.Conn.Stream(st).Get(r.t.Context(), rec.Seq)
			r.must(nil, err)
			auditor.Add(m)
		}
	}

	report := auditor.Finish()
	if !report.OK() {
		r.t.Errorf("the audit found %q", report.Violations)
	}

	return report
}

// copies returns the decisions on the steps of approved calls.
func (r *rig) copies() (all []events.Approval) {
	for _, rec := range r.History(events.StreamTurns) {
		e, _ := rec.Event.(events.TurnRecorded)
		for _, s := range e.Steps {
			if s.Approved {
				all = append(all, s.Approval)
			}
		}
	}
	return all
}

func TestTheStepCopiesTheDecision(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		r.takeOver()
		id := r.suspend("m1", callPay)
		want := events.Approval{Job: id, By: "ada", At: time.Now().UTC(), Revision: r.revision(), Access: "operate"}

		r.must(r.decide(id, job.Approve))
		decided := r.reaches(id, events.JobEnded).Decided
		r.Advance(time.Second)
		if got := r.copies(); !slices.Equal(got, []events.Approval{want}) || !decided.Equal(want.At) {
			r.t.Errorf("decided at %v with the copies %+v, want %+v", decided, got, want)
		}
		if calls, _ := r.attested(); len(calls) > 0 {
			r.t.Errorf("without an archive it attested %+v", calls)
		}

		for _, rec := range r.History(events.StreamMemories) {
			if _, is := rec.Event.(events.JobRecorded); is {
				r.must(nil, r.Conn.Stream(events.StreamMemories).Erase(t.Context(), rec.Seq))
			}
		}
		if unjudged := r.audited().Unjudged; unjudged != 0 {
			r.t.Errorf("without the job, %d calls are not judged", unjudged)
		}
	})
}

func (r *rig) revision() uint64 {
	return uint64(len(r.History(events.StreamFleet, r.Subjects.Company())))
}

// TestAnAttestationNamesTheJudgingRevision lifts approve during a turn. The mail's id must not be guessable from the work key.
func TestAnAttestationNamesTheJudgingRevision(t *testing.T) {
	withArchive(t, func(r *rig) {
		revised := make(chan struct{})
		r.onTurn(func(context.Context, runner.Request, runner.Calls) error { <-revised; return nil })
		r.ask("welcome-anna", callPay)
		r.apply(strings.Replace(archivedCompany, "approve: [send]", "", 1))
		r.Advance(time.Second)
		close(revised)
		plain := r.completion("welcome-anna").WorkKey

		calls, outcomes := r.attested()
		if len(calls) != 1 || calls[0].Revision != r.revision() || outcomes[calls[0].CallRef] != events.CallMade {
			r.t.Fatalf("attested %+v with %v, want one made call under revision %d", calls, outcomes, r.revision())
		}
		if c := calls[0]; c.WorkKey == plain || c.WorkKey == "" || string(c.Arguments) != `{"to":"bank"}` {
			r.t.Errorf("attested the work %q with %s, want a keyed digest and only the recipient", c.WorkKey, c.Arguments)
		}
	})
}

// TestAFailedAttestationKeepsTheApproval proves that the call is made once, and that every other attested call is refused.
func TestAFailedAttestationKeepsTheApproval(t *testing.T) {
	const always = 1 << 20

	for name, c := range map[string]struct {
		fail  func(r *rig)
		lasts bool // until the node is replaced
	}{
		"no fault": {func(*rig) {}, false},
		"refused": {func(r *rig) {
			r.node().Conn.Faults.Refuse(events.StreamFleet, r.Subjects.Calls(), 1, errors.New("the disk is full"))
		}, false},
		"stored without an answer": {func(r *rig) { r.node().Conn.Faults.DropAnswer(events.StreamFleet, r.Subjects.Calls(), always) }, true},
		"stored, and its refusal lost": {func(r *rig) {
			r.node().Conn.Faults.DropAnswer(events.StreamFleet, r.Subjects.Calls(), 1)
			r.node().Conn.Faults.DropWrite(events.StreamFleet, r.Subjects.Calls(), always)
		}, true},
		"lost with the lease": {func(r *rig) {
			r.node().Conn.Faults.DropWrite(events.StreamFleet, r.Subjects.Prefix()+".fleet.>", always)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			withArchive(t, func(r *rig) {
				id := r.suspend("m1", callPay)
				c.fail(r)
				r.must(r.decide(id, job.Approve))
				if c.lasts {
					r.Advance(2 * time.Minute)
					if _, paid := r.atBank(); len(paid) > 0 || r.job(id).Unsent.Run == "" {
						r.t.Fatalf("during the outage the bank got %d payments, and the job is %+v", len(paid), r.job(id))
					}
					r.takeOver()
				}
				r.wantPaidOnce(id)
			})
		})
	}
}

// TestAnApprovalOutlastsTheTenureThatAttestedIt fences the seat while the attestation is on its way.
func TestAnApprovalOutlastsTheTenureThatAttestedIt(t *testing.T) {
	withArchive(t, func(r *rig) {
		id := r.suspend("m1", callPay)
		r.node().Conn.Faults.Slow(events.StreamFleet, r.Subjects.Calls(), 3, 10*time.Second)
		r.must(r.decide(id, job.Approve))
		r.Advance(time.Second)
		r.must(r.Op.Fence(r.t.Context(), events.SeatLease("dev"), r.job(id).Epoch, "it seems stuck", "ops"))

		r.wantPaidOnce(id)
		if j := r.job(id); j.Unsent.Epoch == 0 || j.Unsent.Epoch == j.Epoch {
			r.t.Errorf("the job ended in epoch %d and gave up %+v, want a call of an earlier epoch", j.Epoch, j.Unsent)
		}
	})
}

// TestACallStoppedAtItsAttestationIsRefused ends the job, so that no later attempt can conclude the call.
func TestACallStoppedAtItsAttestationIsRefused(t *testing.T) {
	withArchive(t, func(r *rig) {
		id := r.suspend("m1", callPay)
		r.node().Conn.Faults.Slow(events.StreamFleet, r.Subjects.Calls(), 1, 2*time.Second)
		r.must(r.decide(id, job.Approve))
		r.Advance(time.Second)
		r.must(r.operate(operation.PauseSeat{Handle: "dev", StopTurn: true}))

		unsent := r.reaches(id, events.JobEnded).Unsent
		unsent.Handle = "dev"
		r.Advance(r.TTL)
		_, paid := r.atBank()
		if _, outcomes := r.attested(); len(paid) > 0 || outcomes[unsent] != events.CallRefused {
			r.t.Errorf("the bank got %d payments, and the outcomes are %v; want only a refusal", len(paid), outcomes)
		}
	})
}

func (r *rig) wantPaidOnce(id string) {
	r.t.Helper()
	r.wantResume(id, `"outcome":"made"`)
	r.Advance(time.Second)
	if _, paid := r.atBank(); len(paid) != 1 {
		r.t.Errorf("the bank got %d payments, want 1", len(paid))
	}

	calls, outcomes := r.attested()
	calls = slices.DeleteFunc(calls, func(c events.CallAttested) bool { return outcomes[c.CallRef] == events.CallRefused })
	if len(calls) != 1 || outcomes[calls[0].CallRef] != events.CallMade || calls[0].Approval != r.job(id).Approval() {
		r.t.Errorf("attested %+v with %v, want one made call with the job's decision", calls, outcomes)
	}
}
