package explain_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/explain"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

var (
	began  = time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC)
	jobID  = job.Record{Key: events.RowKey("refund")}.ID()
	resume = job.FinishedID(jobID)
	used   = events.Usage{Input: 90, Output: 10, MicroUSD: 2000}
	owners = []events.Incarnation{1: "n1:0000000a", 2: "n2:0000000b"}
)

func attempt(epoch uint64, mail string, all ...events.TurnStep) steps.Attempt {
	all = append([]events.TurnStep{{Kind: events.StepStarted, Revision: 7}, {Kind: events.StepMail, Input: json.RawMessage(mail)}}, all...)
	for i := range all {
		all[i].Number = i + 1
	}
	return steps.Attempt{TurnAttempt: events.TurnAttempt{Epoch: epoch, Owner: owners[epoch], Began: began}, Steps: all}
}

// refund returns the whole records of a refund that ada approves. The seat moves while it waits.
func refund() explain.WorkFacts {
	completion := func(id string, epoch uint64, next, reply string) *projections.Completion {
		detail := &events.TurnDetail{Chains: []string{"c"}, Root: id == "m", Began: began, Usage: used}
		return &projections.Completion{
			EventID: id, EventIDs: []string{id}, Epoch: epoch, Owner: owners[epoch], Outcome: events.OutcomeDone, Attempts: 1, Next: next, Reply: json.RawMessage(reply), Detail: detail,
		}
	}
	waits := string(job.Reply(jobID))
	asks := explain.TurnFacts{
		MailRef: explain.MailRef{Handle: "desk", ID: "m"}, Completion: completion("m", 1, resume, waits), Origin: events.MailOrigin{Sender: "shop:ines"},
		Job: &job.Record{Key: events.RowKey("refund"), Kind: events.JobApproval, State: events.JobEnded, Outcome: events.JobMade, Tool: "refund", By: "ada", Approved: true},
		Attempts: []steps.Attempt{attempt(1, `{"id":"m","sender":"shop:ines","data":{"text":"It broke."}}`,
			events.TurnStep{Kind: events.StepInstructions, Model: "large"},
			events.TurnStep{Kind: events.StepAnswer, Model: "fallback", Usage: used},
			events.TurnStep{Kind: events.StepCall, Tool: "refund", Outcome: "refused", Refusal: "ON_RECORD", Error: "approval required: it waits"},
			events.TurnStep{Kind: events.StepEnded, Outcome: "suspended", Output: json.RawMessage(waits), Usage: used},
		)},
	}
	resumes := explain.TurnFacts{
		MailRef: explain.MailRef{Handle: "desk", ID: resume}, Completion: completion(resume, 2, "", `"Refunded."`),
		Attempts: []steps.Attempt{attempt(2, `{"id":"`+resume+`","data":{"kind":"approval","tool":"refund","outcome":"made","by":"ada"}}`,
			events.TurnStep{Kind: events.StepCall, Tool: "refund", Outcome: "made", Approved: true},
			events.TurnStep{Kind: events.StepEnded, Outcome: "completed", Output: json.RawMessage(`"Refunded."`), Usage: used},
		)},
	}
	return explain.WorkFacts{
		Turns: []explain.TurnFacts{asks, resumes}, Post: events.ReplyPosted{ReplyBody: events.ReplyBody{To: "slack:C1"}},
		Tenures: map[string][]projections.Tenure{"desk": {
			{Epoch: 2, Owner: owners[2]}, {Epoch: 1, Owner: owners[1], Ended: &projections.Ended{End: projections.EndReleased, Reason: "drain"}},
		}},
	}
}

func remembered(tool string, epoch uint64, outcome events.CallOutcome) explain.RememberedCall {
	return explain.RememberedCall{CallDone: events.CallDone{Tool: tool, Epoch: epoch, Outcome: outcome}}
}

// Each case takes records away, or changes them. What is left still tells, and what is gone is said to be.
func TestExplain(t *testing.T) {
	for name, c := range map[string]struct {
		change      func(f *explain.WorkFacts)
		want, never string // patterns over the JSON without its quotes; " … " stands for anything
	}{
		"all on record": {
			func(*explain.WorkFacts) {},
			`sender:shop:ines … text:It broke. … node:n1,epoch:1,movedFrom:null … revision:7,version:null,models:\[fallback\] … calls:\[\] … by:ada … ` +
				`node:n2,epoch:2,movedFrom:n1,moveReason:released: drain … approvedBy:ada … tokens:200,unpricedTokens:0,usd:0.004,complete:true … ` +
				`text:Refunded.,to:slack:C1,delivery:posted … gaps:\[\]`, "",
		},
		"an attempt has diverged": {
			func(f *explain.WorkFacts) {
				f.Turns[1].Attempts[0].Steps[2] = events.TurnStep{Number: 3, Kind: events.StepDiverged, Text: "it asked anew"}
			},
			`node:n1 … diverged:null … node:n2 … diverged:it asked anew`, "",
		},
		"the agent chose to send nothing": {
			func(f *explain.WorkFacts) {
				f.Turns[1].Completion.Reply, f.Post = json.RawMessage(events.SilentReply), nil
			},
			`outcome:done,text:null,to:null,delivery:silent`, "",
		},
		"the job has expired": {
			func(f *explain.WorkFacts) { f.Turns[0].Job = nil },
			`kind:approval,tool:refund,state:null,outcome:made … approvedBy:ada … the record of job-\w+ has expired`, "",
		},
		"the job has expired, and the step has its decision": {
			func(f *explain.WorkFacts) {
				f.Turns[0].Job = nil
				f.Turns[1].Attempts[0].Steps[2].Approval = events.Approval{Job: jobID, By: "ada", At: began, Revision: 6, Access: "decide", Changed: true}
			},
			`by:ada,decidedAt:2026-03-01T09:00:00Z … by:ada,at:2026-03-01T09:00:00Z,revision:6,access:decide,changed:true`, "",
		},
		"the steps have expired": {
			func(f *explain.WorkFacts) {
				f.Turns[0].Attempts, f.Turns[1].Attempts = nil, nil
				f.Turns[1].Remembered = []explain.RememberedCall{remembered("refund", 2, events.CallMade), remembered("refund", 2, events.CallFailed)}
			},
			`sender:shop:ines … text:null … node:n1 … revision:null … approvedBy:ada … approved:false … tokens:200 … complete:true … the steps of a turn of desk have expired`, "revision:7",
		},
		"so have the job and the memory": {
			func(f *explain.WorkFacts) {
				f.Turns[0].Attempts, f.Turns[1].Attempts, f.Turns[0].Job, f.Turns[1].Forgotten = nil, nil, nil, true
			},
			`kind:null … so some may be missing`, "ada",
		},
		"the completions have expired": {
			func(f *explain.WorkFacts) { f.Turns[0].Completion, f.Turns[1].Completion, f.Post = nil, nil, nil },
			`outcome:suspended … approvedBy:ada … outcome:done,text:Refunded.,to:null,delivery:null … a completion of desk has expired`, "",
		},
		"a node died in a call": {
			func(f *explain.WorkFacts) {
				died := attempt(1, `{}`, events.TurnStep{Kind: events.StepCall, Tool: "mail", Outcome: "made"}, events.TurnStep{Kind: events.StepAnswer, Usage: used})
				f.Turns[1].Attempts = append([]steps.Attempt{died}, f.Turns[1].Attempts...)
				f.Turns[1].Remembered = []explain.RememberedCall{remembered("mail", 1, events.CallMade), remembered("mail", 1, events.CallUnknown), remembered("refund", 2, events.CallMade)}
			},
			`calls:\[{tool:mail,[^}]*outcome:made[^}]*},{tool:mail,[^}]*outcome:unknown[^}]*}\] … calls:\[{tool:refund[^}]*}}\] … tokens:300 … complete:false … its node died`, "",
		},
		"a killed program has charged more than its steps show": {
			func(f *explain.WorkFacts) {
				died := attempt(1, `{}`, events.TurnStep{Kind: events.StepAnswer, Usage: used})
				died.Run = "died"
				f.Turns[1].Attempts = append([]steps.Attempt{died}, f.Turns[1].Attempts...)
				f.Turns[1].Unsettled = map[string]events.Usage{"died": {Input: 1000, Unreported: 1}, "left no step": {Input: 30, Unreported: 1}}
			},
			`tokens:1230 … complete:false`, "",
		},
		"an attempt without final figures counts once": {
			func(f *explain.WorkFacts) {
				open := events.Usage{Input: 1000, Unreported: 1}
				f.Turns[0].Attempts[0].Run = "first"
				f.Turns[0].Attempts[0].Steps[5].Usage = open
				f.Turns[1].Attempts = nil
				f.Turns[1].Completion.Detail.Usage = open
				f.Turns[0].Unsettled = map[string]events.Usage{"first": open}
				f.Turns[1].Unsettled = map[string]events.Usage{"second": open}
			},
			`tokens:2000 … complete:false`, "",
		},
		"a node died between the completion and the last step": {
			func(f *explain.WorkFacts) { f.Turns[1].Attempts[0].Steps = f.Turns[1].Attempts[0].Steps[:3] }, `tokens:200 … its node died`, "",
		},
		"a node died in the approved call": {
			func(f *explain.WorkFacts) {
				f.Turns[0].Job.Outcome, f.Turns[0].Job.Spent = "", true
				f.Turns[1].Completion, f.Turns[1].Attempts[0].Steps = nil, nil
				f.Turns[1].Remembered = []explain.RememberedCall{remembered("refund", 2, events.CallUnknown)}
			},
			`outcome:unknown,error:null,approved:true,approvedBy:ada`, "",
		},
		"an attempt left no step": {
			func(f *explain.WorkFacts) {
				f.Turns[1].Completion.Attempts, f.Turns[1].Completion.Detail.Retries = 2, []events.Tried{{Epoch: 1, End: events.AttemptUnfinished, Count: 1}}
			},
			`finished,attempts:\[{node:n1,epoch:1 … revision:null … node:n2 … complete:false … its node died`, "",
		},
		"the job waits": {
			func(f *explain.WorkFacts) {
				f.Turns, f.Post = f.Turns[:1], nil
				*f.Turns[0].Job = job.Record{Key: f.Turns[0].Job.Key, Kind: events.JobApproval, State: events.JobWaiting, To: "ada", Baggage: events.Baggage{ReplyTo: "slack:C1"}}
			},
			`state:waiting,outcome:null,to:ada,by:null … answer:{outcome:null,text:null,to:slack:C1,delivery:null`, "",
		},
		"a denied call is credited to nobody": {
			func(f *explain.WorkFacts) {
				f.Turns[0].Job.Outcome, f.Turns[0].Job.Approved, f.Turns[1].Attempts[0].Steps[2].Approved = events.JobDenied, false, false
			},
			`outcome:denied,to:null,by:ada`, "approved:true",
		},
		"the resume is parked": {
			func(f *explain.WorkFacts) {
				f.Turns[1].Completion, f.Turns[1].Parked, f.Post = nil, &projections.Parked{Reason: "too many attempts", Attempts: 1}, nil
				f.Turns[1].Attempts[0].Steps[3] = events.TurnStep{Number: 4, Kind: events.StepEnded, Outcome: "failed"}
			},
			`outcome:parked,why:too many attempts … answer:{outcome:parked,text:null`, "",
		},
		"the post was given up": {
			func(f *explain.WorkFacts) { f.Post = events.ReplyPosted{Why: "no such channel"} }, `delivery:failed,why:no such channel`, "",
		},
		"the post has no end": {
			func(f *explain.WorkFacts) { f.Post = events.ReplyAttempted{} }, `delivery:attempted`, "",
		},
		"a sandbox ran": {
			func(f *explain.WorkFacts) { f.Turns[0].Job.Kind, f.Turns[0].Job.Sandbox.Launch = events.JobSandbox, 1 }, `complete:false … has not reported`, "",
		},
		"the beginning is gone": {
			func(f *explain.WorkFacts) { f.Turns = f.Turns[1:] }, `approvedBy:ada … complete:false … the turn that began the work is not on record`, "",
		},
		"it is too long": {
			func(f *explain.WorkFacts) { f.More = true }, `complete:false … more turns than are shown`, "",
		},
		"it was erased": {
			func(f *explain.WorkFacts) {
				for i, turn := range f.Turns {
					turn.Completion.Erased, turn.Completion.Reply, f.Post = true, nil, nil
					f.Turns[i] = explain.TurnFacts{MailRef: turn.MailRef, Completion: turn.Completion}
				}
			},
			`sender:null … node:n1 … tokens:200 … gaps:\[the work of desk was erased[^\]]*\]`, "expired",
		},
		"a forged cycle ends": {
			func(f *explain.WorkFacts) { f.Turns[1].Completion.Next = "m" }, `answer:{outcome:null`, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := refund()
			c.change(&f)
			data, _ := json.Marshal(explain.Explain(f))
			got := strings.ReplaceAll(string(data), `"`, "")
			if !regexp.MustCompile(strings.ReplaceAll(c.want, " … ", ".*")).MatchString(got) || c.never != "" && strings.Contains(got, c.never) {
				t.Errorf("got %s\nwant %s\nwithout %s", got, c.want, c.never)
			}
		})
	}
}

// Without its completion, a turn that asked a seat still leads to the question and to the answer.
func TestStepsLeadToOtherTurns(t *testing.T) {
	call := func(tool, to, id string) events.TurnStep {
		return events.TurnStep{Kind: events.StepCall, Tool: tool, Input: json.RawMessage(`{"to":"` + to + `"}`), Output: json.RawMessage(`{"id":"` + id + `"}`)}
	}
	turn := explain.TurnFacts{MailRef: explain.MailRef{Handle: "desk", ID: "m"}, Attempts: []steps.Attempt{attempt(1, `{}`,
		call("send", "log", "s"), call("transfer", "bank", "t"), call("ask", "ada", jobID), call("ask", "store", "q"), events.TurnStep{Kind: events.StepEnded, Outcome: "suspended"},
	)}}
	if sent := turn.Sent(); len(sent) != 2 || sent[0] != (explain.MailRef{Handle: "log", ID: "s"}) || sent[1] != (explain.MailRef{Handle: "store", ID: "q"}) {
		t.Errorf("it sent %v", sent)
	}
	if want := (events.OpenQuestion{ID: "q"}).Answer("store", 0, nil, "").ID; turn.Next() != (explain.MailRef{Handle: "desk", ID: want}) {
		t.Errorf("it goes on with %v", turn.Next())
	}
}

func TestWorkWhoseJobIsStuckHasFailed(t *testing.T) {
	f := refund()
	f.Turns = f.Turns[:1]
	for state, failed := range map[events.JobState]bool{events.JobStuck: true, events.JobWaiting: false} {
		f.Turns[0].Job.State = state
		if got := explain.Explain(f).Answer.Outcome; (got != nil) != failed || failed && *got != "failed" {
			t.Errorf("with a job that is %s, the outcome is %v", state, got)
		}
	}
}
