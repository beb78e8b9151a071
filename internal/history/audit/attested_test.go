package audit_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

type attestation = events.CallAttested

// attest returns the attestation of the refund that ada has approved.
func (s *shop) attest(run string) attestation {
	call := events.CallRef{Handle: "dev", Epoch: s.epoch, Owner: s.holder, Run: run + "-approved", Number: 1}
	return attestation{CallRef: call, Tool: "shop__refund", Revision: s.revision, Approval: s.spent().Approval()}
}

func (s *shop) conclude(run string, outcome events.CallOutcome) events.CallConcluded {
	return events.CallConcluded{CallRef: s.attest(run).CallRef, Outcome: outcome}
}

func attests(change func(*attestation)) func(*shop) {
	return func(s *shop) { s.add(with(s.attest("r"), change)) }
}

// copied returns the record of a run whose approved call has a copy of the decision.
func (s *shop) copied(run, by, access string) events.TurnRecorded {
	e := s.resume(run, refundArgs)
	e.Steps[1].Approval = s.approval(by, access).Approval()
	return e
}

// loseJob leaves the gap in MEMORIES that a dropped job does.
func (s *shop) loseJob() {
	s.add(s.request())
	s.drop()
	s.add(with(s.request(), func(j *job) { j.Key = events.RowKey("another") }))
}

// unsent returns the refund after the attestation of a run has failed.
func (s *shop) unsent(run string, spentAgain bool) job {
	j := s.spent()
	j.Spent = spentAgain
	j.Unsent = s.attest(run).CallRef
	return j
}

var attestationForgeries = []forgery{
	{audit.RuleCall, "never claimed it", attests(func(e *attestation) { e.Epoch = 2 })},
	{audit.RuleCall, "never claimed it", attests(func(e *attestation) { e.Owner = beta })},
	{audit.RuleCall, "the envelope names", func(s *shop) { s.by(beta, s.attest("r")) }},
	{audit.RuleCall, "had not been applied", attests(func(e *attestation) { e.Revision = 2 })},
	{audit.RuleCall, "before it took the seat", func(s *shop) {
		s.revise()
		s.put(with(claimed(events.NodeLease(beta.NodeID()), 1, beta), func(e *events.LeaseClaimed) { e.Node = &events.NodeFacts{CompanyRevision: 2} }))
		s.move(beta)
		s.add(with(s.attest("r"), func(e *attestation) { e.Revision = 1 }))
	}},
	{audit.RuleCall, "two different attestations", func(s *shop) {
		s.add(s.attest("r"), with(s.attest("r"), func(e *attestation) { e.Arguments = []byte(`{"eur":9}`) }))
	}},
	{audit.RuleApproval, "without the approval", attests(func(e *attestation) { e.Approval = events.Approval{} })},
	{audit.RuleApproval, "called send without", func(s *shop) {
		s.revise("shop__refund", "send")
		s.add(attestation{CallRef: s.attest("r").CallRef, Tool: "send", Revision: 2})
	}},
	{audit.RuleApproval, "does not entitle", attests(func(e *attestation) { e.Approval.By = "eve" })},
	{audit.RuleApproval, "decided by nobody", attests(func(e *attestation) { e.Approval.By = "" })},
	{audit.RuleApproval, "had not been applied", attests(func(e *attestation) { e.Approval.Revision = 2 })},
	{audit.RuleApproval, "is no job", attests(func(e *attestation) { e.Approval.Job = "" })},
	{audit.RuleApproval, "a second time", func(s *shop) { s.add(s.attest("r1"), s.attest("r2")) }},
	{audit.RuleApproval, "a second time", func(s *shop) { s.add(s.attest("r1"), s.conclude("r1", events.CallFailed), s.attest("r2")) }},

	{audit.RuleCall, "two outcomes", func(s *shop) { s.add(s.conclude("r", events.CallMade), s.conclude("r", events.CallRefused)) }},
	{audit.RuleCall, "the envelope names", func(s *shop) { s.by(beta, s.conclude("r", events.CallMade)) }},
	{audit.RuleCall, "never held the seat", func(s *shop) { s.by(beta, s.conclude("r", events.CallRefused)) }},
	{audit.RuleCall, "concluded for epoch 2", func(s *shop) { s.add(s.attest("r")); s.move(beta); s.add(s.conclude("r", events.CallMade)) }},

	{audit.RuleArchive, "had not been written", adds(events.ArchiveSealed{Chapter: "c", Number: 1, Head: "h", Through: 99})},
	{audit.RuleArchive, "after segment 2", adds(events.ArchiveSealed{Chapter: "c", Number: 2, Head: "h"}, events.ArchiveSealed{Chapter: "c"})},
}

// attestKept returns an attestation with these kept arguments.
func (s *shop) attestKept(kept string) attestation {
	return with(s.attest("r"), func(e *attestation) { e.Arguments = []byte(kept) })
}

var copyForgeries = []forgery{
	{audit.RuleApproval, "another call was attested", func(s *shop) { s.add(s.attestKept(`{"eur":9}`), s.request(), s.spent()) }},
	{audit.RuleApproval, "another call was attested", func(s *shop) { s.loseJob(); s.add(s.attestKept(`{"eur":9}`), s.copied("r", "ada", "decide")) }},
	{audit.RuleApproval, "another call was attested", func(s *shop) {
		s.add(with(s.attest("r"), func(e *attestation) { e.Tool = "shop__pay" }), s.request(), s.spent())
	}},
	{audit.RuleApproval, "was denied", func(s *shop) {
		s.add(s.attest("r"), s.request(), with(with(s.approval("ada", "decide"), void), timeOut))
	}},
	{audit.RuleApproval, "ended without a decision", func(s *shop) { s.add(s.attest("r"), with(s.request(), cancel)) }},
	{audit.RuleApproval, "does not entitle", func(s *shop) { s.loseJob(); s.add(s.copied("r", "eve", "decide")) }},
	{audit.RuleApproval, "a second time", func(s *shop) { s.loseJob(); s.add(s.copied("r1", "ada", "decide"), s.copied("r2", "ada", "decide")) }},
	{audit.RuleApproval, "had no job", func(s *shop) { s.add(s.copied("r", "ada", "decide")) }},
	{audit.RuleApproval, "another decision", func(s *shop) { s.release(); s.add(s.copied("r", "bob", "decide")) }},
	{audit.RuleApproval, "two records differ", func(s *shop) { s.loseJob(); s.add(s.attest("r"), s.copied("r", "bob", "decide")) }},
	{audit.RuleApproval, "two records differ", func(s *shop) { s.add(s.attest("r"), s.request(), s.approval("bob", "decide")) }},
	{audit.RuleApproval, "with the approval of", func(s *shop) {
		s.add(with(s.copied("r", "ada", "decide"), func(e *events.TurnRecorded) { e.Steps[1].Approval.Job = "job-" + events.RowKey("other") }))
	}},
	{audit.RuleMemory, "decided a second time", changes(func(j *job) { j.Decided = time.Unix(1, 0) })},
	{audit.RuleMemory, "allowed a second call", func(s *shop) { s.add(s.request(), s.unsent("r", true), s.unsent("r", false)) }},
}

// addLongAfter adds an attestation an hour after a revision with these replacements.
func (s *shop) addLongAfter(e attestation, oldnew ...string) {
	s.revise(oldnew...)
	s.add(e)
	s.edit(events.StreamFleet, s.newest().Seq, func(m *events.Message) { m.At = m.At.Add(time.Hour) })
}

func rulesOf(findings []audit.Finding) (rules []audit.Rule) {
	for _, f := range findings {
		rules = append(rules, f.Rule)
	}
	return rules
}

func TestLegalAttestations(t *testing.T) {
	for name, c := range map[string]struct {
		calls uint64
		notes []audit.Rule
		build func(*shop)
	}{
		"with a kept argument":               {1, nil, func(s *shop) { s.add(s.attestKept(`{"eur":90,"order":"\u0041-17"}`)); s.release() }},
		"decided while the history was read": {1, []audit.Rule{audit.NoteEvidence}, func(s *shop) { s.add(s.request(), s.attest("r")) }},
		"decided after the call": {1, []audit.Rule{audit.NoteClock}, func(s *shop) {
			s.add(with(s.attest("r"), func(e *attestation) { e.Approval.At = s.newest().At.Add(time.Hour) }))
		}},
		"by a former supervisor": {1, []audit.Rule{audit.NoteClock}, func(s *shop) { s.addLongAfter(s.attest("r"), "supervisor: ada", "supervisor: eve") }},
		"under an outdated revision": {1, []audit.Rule{audit.NoteClock}, func(s *shop) {
			s.addLongAfter(attestation{CallRef: s.attest("r").CallRef, Tool: "shop__note", Revision: 1}, "shop__refund", "shop__note")
		}},
		"stored twice": {1, nil, func(s *shop) {
			s.add(s.attest("r"), s.conclude("r", events.CallMade), s.attest("r"), s.conclude("r", events.CallMade))
		}},
		"purged before its conclusion": {0, nil, func(s *shop) { s.add(s.attest("r")); s.drop(); s.add(s.conclude("r", events.CallMade)) }},
		"of a tool that needs no approval": {1, nil, func(s *shop) {
			s.add(attestation{CallRef: s.attest("r").CallRef, Tool: "shop__note", Revision: 1})
		}},
		"given up, and made by a successor": {2, nil, func(s *shop) {
			refused := s.conclude("r1", events.CallRefused)
			s.release()
			s.add(s.attest("r1"), s.unsent("r1", false))
			s.move(beta)
			s.add(refused, s.attest("r2"))
		}},
		"given up, and stored late": {2, nil, func(s *shop) { s.add(s.conclude("r1", events.CallRefused), s.attest("r2"), s.attest("r1")) }},
		"after its tenure":          {1, []audit.Rule{audit.NoteLate}, func(s *shop) { s.put(released(dev, 1, alpha)); s.add(s.attest("r")) }},
	} {
		s := newShop()
		c.build(s)
		if r := s.check(); !r.OK() || r.Calls != c.calls || !slices.Equal(rulesOf(r.Notes), c.notes) {
			t.Errorf("%s: %s\nwant %d calls and the notes %q", name, found(r), c.calls, c.notes)
		}
	}
}

// A refusal can be stored before its attestation. The decision in that attestation is judged and counted in either order.
func TestADecisionIsJudgedAlthoughItsRefusalCameFirst(t *testing.T) {
	for _, refusalFirst := range []bool{false, true} {
		check := func(by, access string) audit.Report {
			s := newShop()
			call := with(s.attest("r"), func(e *attestation) { e.Approval = s.approval(by, access).Approval() })
			both := []events.Event{call, s.conclude("r", events.CallRefused)}
			if refusalFirst {
				slices.Reverse(both)
			}
			s.add(both...)

			return s.check()
		}

		if r := check("ops", "admin"); !r.OK() || r.TokenDecisions["ops"] != 1 {
			t.Errorf("refusal first: %t; got %v and %s\nwant one legal decision by a token", refusalFirst, r.TokenDecisions, found(r))
		}
		if r := check("eve", "decide"); !slices.Equal(rulesOf(r.Violations), []audit.Rule{audit.RuleApproval}) {
			t.Errorf("refusal first: %t; got %s\nwant a violation, since eve may not decide", refusalFirst, found(r))
		}
	}
}

// TestADecisionCountsOnce tries each choice of a decision's three records. Without any, the call counts once as unjudged.
func TestADecisionCountsOnce(t *testing.T) {
	const (
		hasAttestation = 1 << iota
		hasJob
		hasCopy
		choices
	)

	for has := range choices {
		s := newShop()
		j := with(s.approval("ops", "admin"), func(j *job) { j.Spent = true })
		step := s.resume("r", refundArgs)
		s.loseJob()

		if has&hasAttestation != 0 {
			s.add(with(s.attest("r"), func(e *attestation) { e.Approval = j.Approval() }))
		}
		if has&hasJob != 0 {
			s.add(s.request(), j)
		}
		if has&hasCopy != 0 {
			step.Steps[1].Approval = j.Approval()
		}
		s.add(s.callRow("r"), step)

		r := s.check()
		judged := min(has, 1)
		if !r.OK() || r.TokenDecisions["ops"] != judged || int(r.Unjudged) != 1-judged {
			t.Errorf("records %03b: %s", has, found(r))
		}
		if first, _, _ := strings.Cut(found(r), "\n"); strings.HasSuffix(first, "; 1 event could not be judged in full") != (has == 0) {
			t.Errorf("records %03b: the first line is %q", has, first)
		}
	}
}

func TestOneNoteNamesARestore(t *testing.T) {
	s := newShop()
	taken := s.newest().At.Add(-time.Hour).UTC()
	for _, e := range []events.Event{events.StreamMarked{Stream: events.StreamFleet, Marker: "m"}, events.BackupTaken{TakenAt: taken, Chain: "c"}} {
		seq := s.write(events.StreamFleet, tenureKey{}, events.RestoreActor+":00000000", e)
		s.edit(events.StreamFleet, seq, func(m *events.Message) { m.Header.Set(events.HeaderActor, events.RestoreActor) })
	}
	s.put(released(dev, 1, alpha))
	s.put(claimed(dev, 5000, beta))
	s.put(claimed(events.SeatLease("new"), 5000, beta))

	r := s.check()
	if !r.OK() || len(r.Notes) != 1 || !strings.Contains(r.Notes[0].Message, "from "+taken.Format(time.RFC3339)+" to ") {
		t.Errorf("%s\nwant one note with the backup's time", found(r))
	}
	if first, _, _ := strings.Cut(found(r), "\n"); !strings.Contains(first, "restore") {
		t.Errorf("the first line is %q, want the restore in it", first)
	}

	s.put(released(dev, 5000, beta))
	s.put(claimed(dev, 6000, beta))
	if got := rulesOf(s.check().Notes); !slices.Equal(got, []audit.Rule{audit.NoteRestore, audit.NoteEpochGap}) {
		t.Errorf("after a gap that the restore does not explain, the notes are %q", got)
	}
}

func TestTimesWithoutTheArchiveAreNoted(t *testing.T) {
	s := newShop()
	for i, c := range []struct {
		section string
		notes   int
		open    bool
	}{{"", 0, false}, {"archive: {}\n", 1, false}, {"archive: {}\n", 1, false}, {"", 2, true}, {"archive: {}\n", 2, false}} {
		s.put(with(revisionOf(uint64(i+2), "roles:", c.section+"roles:"), func(e *events.CompanyApplied) { e.Level = 5 }))
		text := found(s.check())
		if strings.Count(text, "[archive_off]") != c.notes || strings.Contains(text, "Z on: ") != c.open {
			t.Errorf("revision %d: %s\nwant %+v", i+2, text, c)
		}
	}
}

// BenchmarkAttestedCalls audits approved calls. Its time includes encoding them. The heap must not grow with their number.
func BenchmarkAttestedCalls(b *testing.B) {
	s := newShop()
	subjects := must(events.NewSubjects(strings.Split(s.newest().Subject, ".")[0]))
	a := audit.New(subjects)
	for _, m := range s.all() {
		if m.Stream == events.StreamFleet {
			a.Add(m)
		}
	}

	seq := s.seq[events.StreamFleet]
	call := s.attestKept(refundArgs)
	meta := events.Meta{ID: "id", Command: "id", Source: alpha, Epoch: 1, Time: s.newest().At}
	for b.Loop() {
		call.Run = fmt.Sprint("run-", seq)
		call.Approval.Job = "job-" + events.RowKey(call.Run)
		for _, e := range []events.Event{call, events.CallConcluded{CallRef: call.CallRef, Outcome: events.CallMade}} {
			seq++
			w := must(events.Encode(subjects, meta, e))
			a.Add(events.Message{Stream: events.StreamFleet, Seq: seq, At: meta.Time, Subject: w.Subject, Header: w.Header, Data: w.Data})
		}
	}

	var heap runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&heap)
	b.ReportMetric(float64(heap.HeapAlloc)/1e6, "MB-live")
	if r := a.Finish(); !r.OK() || r.Calls != uint64(b.N) {
		b.Fatal(found(r))
	}
}
