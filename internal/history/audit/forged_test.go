package audit_test

import (
	"cmp"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// forgery adds to a legal history. Its last event breaks the rule, with a message that has the words.
type forgery struct {
	rule  audit.Rule
	words string
	build func(*shop)
}

func adds(all ...events.Event) func(*shop) { return func(s *shop) { s.add(all...) } }

// changes stores a refund up to its call, and then once more with a change.
func changes(change func(*job)) func(*shop) {
	return func(s *shop) { s.release(); s.add(with(s.spent(), change)) }
}

var fleetForgeries = []forgery{
	{audit.RuleCompany, "revision 1 follows revision 1", adds(revisionOf(1))},
	{audit.RuleCompany, "revision 3 follows revision 1", adds(revisionOf(3))},
	{audit.RuleCompany, "lowers the feature level", adds(with(revisionOf(2), func(e *events.CompanyApplied) { e.Level = 2 }))},
	{audit.RuleCompany, "not the one that its digest names", adds(with(revisionOf(2, "ada", "ida"), func(e *events.CompanyApplied) { e.Digest = revisionOf(1).Digest }))},
	{audit.RuleCompany, "a human role in no revision", adds(events.NoticesRecorded{Handle: "ada"}, events.NoticesRecorded{Handle: "dev"})},
	{audit.RuleCompany, "the pass names revision 2", func(s *shop) {
		s.put(claimed(events.ProvisionLease("crm"), 1, alpha))
		s.add(events.IntegrationJudged{Kind: "crm", Epoch: 1, Owner: alpha, Revision: 2, State: events.IntegrationReady})
	}},
	{audit.RuleSchedule, "although it had fired for 2026-03-01T07", adds(fired("report", 7), fired("report", 7))},
	{audit.RuleSchedule, "fired for 2026-03-01T06:00:00Z, although", adds(fired("report", 7), fired("report", 6))},
	{audit.RuleSchedule, "which no revision", adds(fired("payout", 7))},
	{audit.RuleEnded, "read e-mail", func(s *shop) { s.by(beta, events.EmailRead{Handle: "dev", Account: "a", Server: "s"}) }},
	{audit.RuleDead, "a mail-replayed of the mail parked at 1 follows a mail-dropped", adds(events.MailDropped{ParkedBody: parkedBody}, events.MailReplayed{ParkedBody: parkedBody})},
	{audit.RuleDead, "a mail-dropped of the mail parked at 1 follows a mail-replayed", adds(events.MailReplayed{ParkedBody: parkedBody}, events.MailDropped{ParkedBody: parkedBody})},
	{audit.RuleDead, "follows nothing", adds(events.MailReturned{ParkedBody: parkedBody, MailSeq: 1})},
	{audit.RuleRetirement, "a mailbox-retiring comes without", adds(events.MailboxRetiring{Handle: "dev", AgentID: "a", Saga: "dev.1"})},
	{audit.RuleRetirement, "a mailbox-retired comes without", adds(events.MailboxRetired{Handle: "dev", AgentID: "a", Saga: "dev.1"})},
	{audit.RuleRetirement, "a mailbox-registered comes without", func(s *shop) {
		s.mark()
		s.register("dev")
	}},
	{audit.RuleRetirement, "a mailbox-retiring comes without", func(s *shop) { s.mark(); s.add(events.MailboxRetiring{Handle: "dev", AgentID: "a", Saga: "dev.1"}) }},
	{audit.RuleErasure, "requested a second time", adds(erasureRequest, erasureRequest)},
	{audit.RuleErasure, "never requested", adds(events.ErasureCompleted{ID: "e1"})},
	{audit.RuleErasure, "after its completion", adds(erasureRequest, events.ErasureCompleted{ID: "e1"}, events.ErasureFound{ID: "e1", Chains: []string{"c"}})},
	{audit.RuleErasure, "after its completion", adds(erasureRequest, events.ErasureCompleted{ID: "e1"}, events.ErasureFound{ID: "e1", Mail: []string{"m"}})},
	{audit.RuleBlock, "sender-blocked of", adds(senderBlocked, senderBlocked)},
	{audit.RuleBlock, "sender-unblocked of", adds(senderUnblocked)},
	{audit.RuleCancel, "cancelled a second time", adds(chainCancelled, chainCancelled)},
	{audit.RuleRecord, "pass 2 of the object collector follows pass 2", adds(events.ObjectsCollected{Pass: 2}, events.ObjectsCollected{Pass: 2})},
	{audit.RuleRecord, "from generation 2 to 1", adds(events.EstateAnchored{Generation: 2, CreatedAt: "t"}, events.EstateAnchored{Generation: 1, CreatedAt: "t"})},
	{audit.RuleRecord, "began a second time", adds(events.EstateAnchored{Generation: 1, CreatedAt: "t", From: "node-1"})},
	{audit.RuleRecord, "floor of the estate went back", adds(events.EstateAnchored{Generation: 1, CreatedAt: "t", Floor: 9}, events.EstateAnchored{Generation: 1, CreatedAt: "t", Floor: 8})},
}

var estateForgeries = []forgery{
	{audit.RuleRecord, "task a has a second version 1", adds(task(1, "open", "", ""), task(1, "open", "", ""))},
	{audit.RuleRecord, "task a has a second version 1", adds(task(1, "open", "dev", ""), with(task(1, "done", "dev", ""), func(r *record) { r.Task.Told = 1 }))},
	{audit.RuleRecord, "page a has a second version 1", adds(page(1, "30 days"), page(1, "300 days"))},
	{audit.RuleRecord, "page a went back from version 2 to 1", adds(page(1, "a"), page(2, "b"), page(1, "a"))},
	{audit.RuleRecord, "page a went back from version 2 to 1", adds(page(1, "a"), with(page(2, ""), func(r *record) { r.Deleted = true }), page(1, "a"))},
	{audit.RuleRecord, "file a leaps from version 1 to 3", adds(recordOf(events.EstateFile, 1, ""), recordOf(events.EstateFile, 3, ""))},
	{audit.RuleRecord, "node a went back", adds(recordOf(events.EstateNode, 2, ""), recordOf(events.EstateNode, 1, ""))},
	{audit.RuleRecord, "page a has a second version 1", func(s *shop) { // a late write does not hide it
		row := with(page(1, "a"), func(r *record) { r.Generation = 2 })
		s.add(events.EstateAnchored{Generation: 2, CreatedAt: "t"}, row, page(3, "late"), row)
	}},
	{audit.RuleRecord, "generation 2, which never began", adds(with(page(1, "a"), func(r *record) { r.Generation = 2 }))},
	{audit.RuleRecord, "which nobody ever held", adds(with(page(1, "a"), func(r *record) { r.By = "seat:ghost" }))},
	{audit.RuleTask, "claimed for ops by person:ada, although it was doing and belonged to dev", adds(task(1, "doing", "dev", "c1"), task(2, "doing", "ops", "c2"))},
	{audit.RuleTask, "claimed for dev by person:ada, although it was doing", adds(task(1, "doing", "dev", "c1"), task(2, "doing", "dev", "c2"))},
	{audit.RuleTask, "although it was open and belonged to ops", adds(task(1, "open", "ops", ""), task(2, "doing", "dev", "c1"))},
	{audit.RuleTask, "changed by person:ada, although it was done", adds(task(1, "done", "dev", ""), task(2, "open", "", ""))},
	{audit.RuleTask, "changed by seat:dev", adds(task(1, "doing", "ops", "c1"), with(task(2, "doing", "dev", "c1"), func(r *record) { r.By = "seat:dev" }))},
	{audit.RuleTask, "changed by seat:dev", adds(task(1, "doing", "ops", "c1"), with(task(2, "doing", "ops", "c1"), func(r *record) { r.By, r.Text = "seat:dev", "other" }))},
}

var workForgeries = []forgery{
	{audit.RuleCursor, "names epoch 2", adds(events.CursorCreated{CursorBody: cursorBody("dev", events.Inbox, 2, beta, 9)})},
	{audit.RuleCompletion, "completed a second time", adds(completed("dev", "m1", 1, alpha), completed("dev", "m1", 1, alpha))},
	{audit.RulePost, "although it had ended", adds(events.ReplyPosted{ReplyBody: replyStep("2")}, events.ReplyAttempted{ReplyBody: replyStep("3")})},
	{audit.RulePost, "step 1 after step 1", adds(events.ReplyAttempted{ReplyBody: replyStep("1")}, events.ReplyAttempted{ReplyBody: replyStep("1")})},
	{audit.RulePost, "without an attempt", adds(events.ReplyPosted{ReplyBody: replyStep("1"), Message: "1.2"})},
	{audit.RuleMemory, "which is not before it", adds(with(note("a"), func(e *events.NoteKept) { e.Prev = 2 }))},
	{audit.RuleUsage, "a charge was written by", func(s *shop) { s.by(beta, charge("a", 1, 10)) }},
	{audit.RuleUsage, "charge was written by", func(s *shop) { s.by(beta, charge("job-a.1.usage", 2, 0)) }},
	{audit.RuleUsage, "a mail of a chain was written by", func(s *shop) { s.by(beta, events.ChainExtended{Handle: "dev", Chain: "c", Mail: "m"}) }},
	{audit.RuleUsage, "two different totals", adds(charge("a", 1, 10), charge("a", 1, 0))},
	{audit.RuleUsage, "has two different totals", adds(events.ChargesGrouped{Handle: "dev", Charges: []events.UsageCharged{charge("a", 1, 10), charge("a", 1, 0)}})},
	{audit.RuleUsage, "which another process began", func(s *shop) { s.add(charge("a", 1, 10)); s.move(beta); s.add(charge("a", 2, 0)) }},
	{audit.RuleSteps, "epoch 2 of node-0:0badcafe, which never claimed", func(s *shop) {
		s.add(with(s.attempt("r", "m1"), func(e *events.TurnRecorded) { e.Epoch = 2 }))
	}},
	{audit.RuleSteps, "epoch 1 of node-1:5eedf00d, which never claimed", func(s *shop) { s.holder = beta; s.add(s.attempt("r", "m1")) }},
	{audit.RuleSteps, "steps were written by", func(s *shop) { s.by(beta, s.attempt("r", "m1")) }},
	{audit.RuleSteps, "with another turn's", func(s *shop) { s.add(with(s.attempt("r", "m1"), func(e *events.TurnRecorded) { e.WorkKey = "m2" })) }},
	{audit.RuleSteps, "on another tenure", func(s *shop) { s.add(s.attempt("r", "m1")); s.move(beta); s.add(s.attempt("r", "m1")) }},
	{audit.RuleSteps, "two different steps 2", func(s *shop) {
		s.add(s.attempt("r", "m1", events.TurnStep{Kind: events.StepAnswer, Text: "no"}), s.attempt("r", "m1", events.TurnStep{Kind: events.StepAnswer, Text: "yes"}))
	}},
	{audit.RuleSteps, "ended with step 2", func(s *shop) {
		s.add(s.attempt("r", "m1", events.TurnStep{Kind: events.StepEnded}, events.TurnStep{Kind: events.StepAnswer}))
	}},
	{audit.RuleSteps, "started under revision 2", func(s *shop) { s.revision++; s.add(s.attempt("r", "m1")) }},
	{audit.RuleSteps, "steps were written by", func(s *shop) {
		e := s.attempt("r", "m1")
		s.by(beta, events.LaunchRecorded{Handle: e.Handle, Key: "k", Work: e.Work, Launch: "l", TurnAttempt: e.TurnAttempt})
	}},
	{audit.RuleSteps, "history was written by", func(s *shop) {
		s.by(beta, events.ExchangeKept{Handle: "dev", Thread: "t", Work: "w", WorkKey: "w", Messages: []byte("[]")})
	}},
}

var approvalForgeries = []forgery{
	{audit.RuleApproval, "decided by eve, whom revision 1 does not entitle", func(s *shop) { s.add(s.request(), s.approval("eve", "decide")) }},
	{audit.RuleApproval, "decided by ops, whom", func(s *shop) { s.add(s.request(), s.approval("ops", "operate")) }},
	{audit.RuleApproval, "decided by ada, whom", func(s *shop) { s.add(s.request(), s.approval("ada", "read")) }},
	{audit.RuleApproval, "decided by eve, whom", func(s *shop) { // the record says that the job is hers
		s.add(s.request(), with(s.approval("eve", "decide"), func(j *job) { j.To = "eve" }))
	}},
	{audit.RuleApproval, "decided by eve, whom", func(s *shop) {
		s.add(s.request(), with(s.approval("eve", "decide"), func(j *job) { j.Approved, j.Outcome = false, events.JobDenied }))
	}},
	{audit.RuleApproval, "decided by bob, whom revision 2", func(s *shop) { s.add(s.request()); s.revise("[bob]", "[eve]"); s.add(s.approval("bob", "decide")) }},
	{audit.RuleApproval, "had applied revision 2 before it took the seat", func(s *shop) {
		s.add(s.request())
		s.revise("[bob]", "[eve]")
		s.put(events.NodeReported{Lease: node, Epoch: 1, Owner: alpha, Node: events.NodeFacts{CompanyRevision: 2}})
		s.move(alpha)
		s.add(with(s.approval("bob", "decide"), func(j *job) { j.Authority.Revision = 1 }))
	}},
	{audit.RuleApproval, "under revision 2, which had not been applied", func(s *shop) { s.revision++; s.add(s.request(), s.approval("ada", "decide")) }},
	{audit.RuleApproval, "decided by nobody", func(s *shop) { s.add(s.request(), s.approval("", "admin")) }},
	{audit.RuleApproval, "never waited for a person", func(s *shop) { s.add(s.approval("ada", "decide")) }},
	{audit.RuleApproval, "never waited for a person", func(s *shop) { s.add(note("a")); s.drop(); s.add(s.approval("ada", "decide")) }},
	{audit.RuleApproval, "never waited for a person", func(s *shop) { s.add(with(s.spent(), cancel)) }},
	{audit.RuleMemory, "decided a second time", changes(func(j *job) { j.By = "bob" })},
	{audit.RuleMemory, "decided a second time", changes(func(j *job) { j.Authority.Access = "admin" })},
	{audit.RuleMemory, "changed the call", changes(func(j *job) { j.Args.Bytes = []byte(`{"eur":9000}`) })},
	{audit.RuleMemory, "changed the call", changes(func(j *job) { j.Tool = "shop__pay" })},
	{audit.RuleMemory, "reversed the decision", changes(func(j *job) { j.Approved = false })},
	{audit.RuleMemory, "made the unapproved call", changes(func(j *job) { j.Approved, j.Outcome = false, events.JobFailed })},
	{audit.RuleMemory, "allowed a second call", changes(func(j *job) { j.Spent = false })},
	{audit.RuleMemory, "an earlier round", changes(func(j *job) { j.Round = 0 })},
	{audit.RuleMemory, "an earlier launch", changes(func(j *job) { j.Sandbox.Launch = -1 })},
	{audit.RuleMemory, "changed the recorded push", changes(func(j *job) { j.Push.Ref = "refs/heads/main" })},
	{audit.RuleMemory, "changed the recorded push", changes(func(j *job) { j.Push.Old = "c1" })},
	{audit.RuleMemory, "changed the recorded push", changes(func(j *job) { j.Push.Start = "c1" })},
	{audit.RuleMemory, "changed the recorded push", func(s *shop) {
		s.add(with(s.request(), func(j *job) { j.Push.New = "c1" }), with(s.request(), func(j *job) { j.Push.New = "c2" }))
	}},
	{audit.RuleMemory, "another job in the place", changes(func(j *job) { j.Created = j.Created.Add(1) })},
	{audit.RuleMemory, "had the memory", func(s *shop) { j := s.request(); s.move(beta); s.row(1, alpha, j) }},
	{audit.RuleMemory, "changed the end", func(s *shop) { s.add(with(s.request(), cancel), s.request()) }},
	{audit.RuleMemory, "decided after the end", func(s *shop) { s.add(with(s.request(), cancel), with(s.approval("ada", "decide"), cancel)) }},
	{audit.RuleMemory, "reversed the decision", func(s *shop) { s.add(s.request(), with(s.request(), timeOut), s.approval("ada", "decide")) }},
	{audit.RuleMemory, "reversed the decision", func(s *shop) { j := s.approval("ada", "decide"); s.add(s.request(), j, with(j, void), j) }},
	{audit.RuleMemory, "made the unapproved call", func(s *shop) { s.add(with(s.request(), func(j *job) { j.Outcome = events.JobMade })) }},
	{audit.RuleMemory, "approved what is no call", func(s *shop) { s.add(with(s.approval("ada", "decide"), func(j *job) { j.Kind = events.JobQuestion })) }},

	{audit.RuleTaken, "began a call", func(s *shop) { s.add(s.taking("m1"), s.agentCall("m1")) }},
	{audit.RuleTaken, "began a call", func(s *shop) { s.add(s.taking(), s.agentCall("m1"), s.taking("m1")) }},
	{audit.RuleTaken, "began a call", func(s *shop) {
		s.add(with(s.request(), func(j *job) { j.Conversation = "c" }), s.taking(), s.agentCall(s.request().ID()+".finished"))
	}},
	{audit.RuleTaken, "has its conversation again", func(s *shop) {
		s.add(s.taking(), with(s.taking(), func(j *job) { j.State = events.JobReady }), s.taking())
	}},

	{audit.RuleApproval, "no approval had released", func(s *shop) { s.add(s.request(), s.resume("r", refundArgs)) }},
	{audit.RuleApproval, "no approval had released", func(s *shop) { s.add(s.request(), s.callRow("r")) }},
	{audit.RuleApproval, "a second time", func(s *shop) { s.release(); s.add(s.resume("r1", refundArgs), s.resume("r2", refundArgs)) }},
	{audit.RuleApproval, "a second time", func(s *shop) { s.release(); s.add(s.callRow("r1"), s.resume("r2", refundArgs)) }},
	{audit.RuleApproval, "a second time", func(s *shop) {
		s.release()
		s.add(s.attempt("r", s.request().ID()+".finished", refundStep(refundArgs, true), refundStep(refundArgs, true)))
	}},
	{audit.RuleApproval, "another call than", func(s *shop) { s.release(); s.add(s.resume("r", `{"eur":9000,"order":"A-17"}`)) }},
	{audit.RuleApproval, "another call than", func(s *shop) {
		s.release()
		s.add(with(s.callRow("r"), func(e *events.CallBegun) { e.Tool = "shop__pay" }))
	}},
	{audit.RuleApproval, "another call than", func(s *shop) {
		s.add(s.request(), with(s.approval("ada", "decide"), lowered), with(s.spent(), lowered), s.resume("r", refundArgs))
	}},
	{audit.RuleMemory, "changed the call", changes(lowered)},
	{audit.RuleMemory, "changed the call", func(s *shop) { s.add(s.request(), with(s.request(), lowered)) }},
	{audit.RuleMemory, "changed the call", func(s *shop) { // it does not keep what was asked for
		s.add(s.request(), with(with(s.approval("ada", "decide"), lowered), func(j *job) { j.Requested = events.JobData{} }))
	}},
	{audit.RuleApproval, "resumes no job", func(s *shop) { s.add(s.attempt("r", "m1", refundStep(refundArgs, true))) }},
	{audit.RuleApproval, "had no job", func(s *shop) { s.add(s.resume("r", refundArgs)) }},
	{audit.RuleApproval, "without the approval that revision 1 requires", func(s *shop) {
		s.add(with(s.attempt("r", "m1", refundStep(refundArgs, false)), func(e *events.TurnRecorded) { e.Attempt = 2 }))
	}},
	{audit.RuleApproval, "without the approval that revision 3 requires", func(s *shop) {
		s.revise(noApproval...)
		s.revise()
		s.add(s.attempt("r", "m1", refundStep(refundArgs, false)))
	}},
}

// lowered is an approver's change.
func lowered(j *job) {
	j.Requested, j.Args = j.Args, events.JobData{Bytes: []byte(`{"eur":1,"order":"A-17"}`)}
}

var noApproval = []string{"approve: [shop__refund], ", ""}

func cancel(j *job)  { j.State, j.End = events.JobEnded, events.JobCancelled }
func timeOut(j *job) { j.State, j.Round, j.Outcome = events.JobReady, 1, events.JobDenied }
func void(j *job)    { j.Approved, j.Outcome = false, events.JobFailed }

// TestForgeriesAreCaught proves that each forgery is one violation, at its event. It also fails if an event type has
// neither a rule that catches something nor a reason for having none.
func TestForgeriesAreCaught(t *testing.T) {
	caught := map[string]bool{}
	for _, table := range [][]forgery{fleetForgeries, endingForgeries, pulseForgeries, estateForgeries, workForgeries, approvalForgeries, ruleForgeries, attestationForgeries, copyForgeries, waitForgeries} {
		for _, f := range table {
			s := newShop()
			f.build(s)
			r, last := s.check(), s.newest()
			if v := r.Violations; len(v) != 1 || v[0].Rule != f.rule || !strings.Contains(v[0].Message, f.words) || v[0].Line != s.line(last.Stream, last.Seq) {
				t.Errorf("want one violation of %s at %s sequence %d that says %q, found %q", f.rule, last.Stream, last.Seq, f.words, v)
				continue
			}
			caught[last.Header.Get(events.HeaderType)] = true
		}
	}
	for _, name := range events.Names() {
		if ruled, reason := caught[name] || caughtOutOfNowhere(t, name), audit.Unruled[name]; ruled == (reason != "") {
			t.Errorf("%s needs either a rule, with a forgery here, or a reason in internal/history/audit/coverage.go: caught %t, reason %q", name, ruled, reason)
		}
	}
}

// caughtOutOfNowhere reports whether the example of an event breaks a rule in a history that has only two copies of it.
func caughtOutOfNowhere(t *testing.T, name string) bool {
	var fixture struct {
		Subject string
		Headers events.Header
		Data    json.RawMessage
	}
	if err := json.Unmarshal(must(os.ReadFile("../../../testdata/events/"+name+".v1.min.json")), &fixture); err != nil {
		t.Fatal(err)
	}
	a := audit.New(must(events.NewSubjects(strings.Split(fixture.Subject, ".")[0])))
	for seq := range uint64(2) {
		a.Add(events.Message{Stream: cmp.Or(events.StreamOf(name), events.StreamFleet), Seq: seq + 1, Subject: fixture.Subject, Header: fixture.Headers, Data: fixture.Data})
	}
	r := a.Finish()
	if !r.OK() && r.Violations[0].Rule == audit.RuleDecode {
		t.Errorf("%s: %s", name, r.Violations[0])
	}
	return !r.OK()
}
