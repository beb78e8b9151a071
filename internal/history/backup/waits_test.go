package backup_test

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
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

const withPeople = twoSeats + `  - {handle: ada, kind: human}
  - {handle: clerk, runner: {exec: [agent]}, approve: [send], escalate_to: ada}
`

// writeToClerk sends mail in the conversation "c".
func (f *fleet) writeToClerk(id, data string) {
	m := events.Mail{Handle: "clerk", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Conversation: "c", Data: []byte(data)}
	must(f.Op.Send(f.t.Context(), m))
}

func TestAJobThatWaitedAtTheBackupResumesOnlyAfterARetry(t *testing.T) {
	const send = `{"call":"send","with":{"to":"ping","data":"hi"}}`
	decide := func(verb, text string) func(string) operation.Operation {
		return func(id string) operation.Operation {
			return operation.DecideJob{ID: id, Verb: verb, Text: text, Admin: true, ByNotice: true}
		}
	}

	for name, c := range map[string]struct {
		call    string
		ends    func(id string) operation.Operation
		outcome events.JobOutcome
	}{
		"approved": {send, decide("approve", ""), events.JobMade},
		"denied":   {send, decide("deny", ""), events.JobDenied},
		"answered": {`{"call":"ask","with":{"to":"ada","question":"Which?"}}`, decide("answer", "That."), events.JobAnswered},
		"returned": {`{"call":"escalate","with":{"reason":"She is angry."}}`, returnConversation, events.JobFailed},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(f *fleet) {
				f.start("a", withPeople)
				f.writeToClerk("first", c.call)
				resume := f.await("clerk", "first").Next
				id := strings.TrimSuffix(resume, ".finished")
				file := f.backup()

				g, open := f.restoreLater(verified(file), file, nil)
				g.start("b", "")
				g.work("clerk", "new", "{}")
				g.operate(c.ends(id))
				g.Advance(time.Minute)
				j := g.newestOf("clerk", id)
				if j.State != events.JobStuck || !strings.Contains(j.Failure, "restored") || g.ranOn(resume) != "" {
					f.t.Fatalf("the job is %s (%s), and the seat ran %v", j.State, j.Failure, g.ran)
				}
				if len(open) != 1 || !open[0].Parked {
					f.t.Errorf("it lists %v", open)
				}

				g.operate(operation.DecideJob{ID: id, Verb: "retry", Admin: true})
				g.await("clerk", resume)
				g.backup() // for its audit
				g.parked()
				if !strings.Contains(g.ranOn(resume), `"outcome":"`+string(c.outcome)+`"`) {
					f.t.Errorf("it resumed with %s", g.ranOn(resume))
				}
			})
		})
	}
}

func returnConversation(string) operation.Operation {
	return operation.Intervene{Handle: "clerk", Intervention: job.Intervention{Verb: job.GiveBack, Conversation: "c"}}
}

func TestWithTheArchiveADecisionResumesAJob(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withShop, new(shop).connect)
		resume := f.work("clerk", "first", asksFor("shop__refund", "boat")).Next

		g := f.restoreWithItsArchive(f.backup())
		g.start("b", "", new(shop).connect)
		g.work("clerk", "new", "{}")
		g.operate(operation.DecideJob{ID: strings.TrimSuffix(resume, ".finished"), Verb: "deny", Admin: true})
		if c := g.await("clerk", resume); c.Outcome != events.OutcomeDone {
			f.t.Errorf("the resume is %s", c.Outcome)
		}
	})
}

func TestMailThatAPersonHadAtTheBackupIsParkedOnItsReturn(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withPeople)
		f.writeToClerk("first", "{}")
		f.await("clerk", "first")
		f.operate(operation.Intervene{Handle: "clerk", Intervention: job.Intervention{Verb: job.Take, Conversation: "c"}})
		f.writeToClerk("before", "{}")
		f.Advance(time.Minute)
		file := f.backup()

		g, _ := f.restoreLater(verified(file), file, nil)
		g.start("b", "")
		g.writeToClerk("after", "{}")
		g.work("clerk", "new", "{}")
		g.operate(returnConversation(""))
		g.await("clerk", "after")

		g.Advance(time.Hour) // the broker drops a repeat that comes soon
		g.writeToClerk("before", "{}")
		g.work("clerk", "last", "{}")
		if ids, _ := g.parked(); !slices.Equal(ids, []string{"before", "before"}) || g.ranOn("before") != "" {
			f.t.Errorf("with a repeat, it has parked %q, and ran %v", ids, g.ran)
		}
	})
}

func TestTheAnswerToAQuestionFromBeforeTheBackupIsParked(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", twoSeats)
		f.operate(operation.PauseSeat{Handle: "pong"})
		f.Advance(time.Second)
		answer := f.work("ping", "first", `{"call":"ask","with":{"to":"pong","question":"Which?"}}`).Next
		file := f.backup()

		g, _ := f.restoreLater(verified(file), file, nil)
		replayNewest := func() string {
			g.Advance(time.Minute)
			ids, records := g.parked()
			must(g.Op.Replay(f.t.Context(), records[len(ids)-1], "it has not run", "ada"))
			g.start("b", "")

			return ids[len(ids)-1]
		}
		g.start("b", "")
		g.operate(operation.ResumeSeat{Handle: "pong"})
		replayNewest() // the question

		g.Advance(time.Minute)
		if ran := g.ranOn(answer); ran != "" {
			f.t.Fatalf("the asker has resumed with %s", ran)
		}
		if id := replayNewest(); id != answer {
			f.t.Fatalf("it parked %s, want %s", id, answer)
		}
		g.await("ping", answer)
	})
}

// failing is the fleet's agent, except that each turn fails.
type failing struct{ *fleet }

func (f failing) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	_, _ = f.fleet.Run(ctx, req, calls)
	return runner.Reply{}, errors.New("no")
}

func TestARepeatDoesNotOvertakeOpenMailThatHadFailed(t *testing.T) {
	for name, doc := range map[string]string{"one turn at a time": twoSeats, "lanes": strings.ReplaceAll(twoSeats, "]}}", "]}, concurrency: 2}")} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(f *fleet) {
				f.start("a", doc, func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return failing{f} } })
				f.send("ping", "open", "{}")
				f.Advance(100 * time.Millisecond)
				f.stop()
				file := f.backup()

				g, _ := f.restoreLater(verified(file), file, nil)
				g.Advance(time.Hour) // the broker has forgotten the id
				g.send("ping", "open", "{}")
				g.start("b", "")
				g.Advance(time.Minute)
				if ids, _ := g.parked(); f.ranOn("open") == "" || len(ids) != 2 || g.ranOn("open") != "" {
					f.t.Errorf("the lost fleet ran %v, and the restored one parked %q and ran %v", f.ran, ids, g.ran)
				}
			})
		})
	}
}
