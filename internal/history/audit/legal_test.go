package audit_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// lookalikes are legal histories that resemble a forgery. A name that ends in a rule in brackets gets that note.
var lookalikes = map[string]func(*shop){
	"a whole refund, with its steps stored twice": func(s *shop) {
		s.release()
		s.add(s.callRow("r"), s.resume("r", `{"order": "A-17", "eur": 90}`), s.resume("r", `{"order": "A-17", "eur": 90}`))
	},
	"a fenced lease is taken over once it has lapsed": func(s *shop) {
		fenced := s.put(events.LeaseFenced{Lease: dev, Epoch: 1, Owner: alpha, Reason: "sick", By: "ops"})
		s.put(takenOver(dev, 2, beta, events.Over{Epoch: 1, Owner: alpha, LastSeq: fenced, Unseen: lapsed}))
	},
	"calls that rules allow": func(s *shop) {
		s.ruled(over + `require_approval}], bind: {shop__refund: {order: requester.user}}`)
		s.release()
		for _, e := range []events.TurnRecorded{
			s.resume("r", refundArgs), s.attempt("small", "m2", refundStep(`{"eur":50,"order":"A-17"}`, false)), s.attempt("cut", "m3", refundStep(`"{\"eur"`, false)),
		} {
			e.Steps[0].Requester = events.Requester{User: "A-17", Issuer: events.WebIssuer("dev")}
			s.add(e)
		}
	},
	"calls beside a taking": func(s *shop) {
		s.add(s.agentCall("stopped"), s.taking("stopped"), s.agentCall("other"), with(s.taking("stopped"), func(j *job) { j.State = events.JobReady }), s.agentCall("stopped"))
	},
	"an approved call in a taken conversation": func(s *shop) {
		here := func(j *job) { j.Conversation = "c" }
		s.add(s.taking(), with(s.request(), here), with(s.approval("ada", "decide"), here), with(s.spent(), here), s.callRow("r"))
	},
	"arguments that were redacted": func(s *shop) {
		s.release()
		s.add(with(s.resume("r", `{"order":"[secret]"}`), func(e *events.TurnRecorded) { e.Steps[1].Redacted = true }))
	},
	"the approver lowers a refund": func(s *shop) {
		s.add(s.request(), with(s.approval("ada", "decide"), lowered), with(s.spent(), lowered), s.resume("r", `{"eur":1,"order":"A-17"}`))
	},
	"a deputy decides":            func(s *shop) { s.add(s.request(), s.approval("bob", "decide")) },
	"the company's admin decides": func(s *shop) { s.add(s.request(), s.approval("max", "admin")) },
	"a new supervisor decides": func(s *shop) {
		s.add(s.request())
		s.revise("supervisor: ada", "supervisor: eve")
		s.add(s.approval("eve", "decide"))
	},
	"she is replaced afterwards":  func(s *shop) { s.release(); s.revise("supervisor: ada", "supervisor: eve") },
	"nobody decides in time":      func(s *shop) { s.add(s.request(), with(s.request(), timeOut)) },
	"the tool's server has moved": func(s *shop) { j := s.approval("ada", "decide"); s.add(s.request(), j, with(j, void)) },
	"a denied job is cancelled": func(s *shop) {
		j := with(s.request(), timeOut)
		s.add(j, with(with(j, cancel), func(j *job) { j.By = "ops" }))
	},
	"an earlier release decided": func(s *shop) {
		s.add(s.request(), with(s.approval("ada", ""), func(j *job) { j.Authority = events.JobAuthority{} }))
	},
	"a holder lags behind [clock]": func(s *shop) {
		j := s.approval("bob", "decide")
		s.add(s.request())
		s.revise("[bob]", "[eve]")
		s.add(j)
	},
	"a retirement strips a job": func(s *shop) {
		s.release()
		j := with(s.spent(), func(j *job) { j.State, j.End = events.JobEnded, events.JobSeatRemoved })
		s.add(j, with(j, func(j *job) { j.Args, j.Mail, j.Round = events.JobData{}, nil, 0 }), s.resume("r", refundArgs))
	},
	"the request is the thirteenth version": func(s *shop) {
		s.add(s.request())
		s.drop()
		s.add(slices.Repeat([]events.Event{s.spent()}, events.RowVersions)...)
	},
	"an erasure stopped halfway [pruned_evidence]": func(s *shop) { s.add(s.request()); s.drop(); s.add(with(s.spent(), cancel)) },
	"a job has expired [pruned_evidence]":          func(s *shop) { s.add(s.request()); s.drop(); s.add(note("a"), s.resume("r", refundArgs)) },
	"a job is dropped during the export [pruned_evidence]": func(s *shop) {
		for _, j := range []job{s.request(), s.spent(), with(s.spent(), cancel)} {
			if s.add(j); j.State != events.JobResuming {
				s.drop()
			}
		}
		s.add(note("a"))
	},
	"foreign messages push the request out [foreign]pruned_evidence]": func(s *shop) {
		s.add(s.request())
		s.drop()
		s.raw(events.Message{Stream: events.StreamMemories, Seq: s.seq[events.StreamMemories] + 1, Subject: fleet.Job("dev", s.request().Key), Data: []byte("{}")})
		s.add(s.spent())
	},
	"arguments that are stored in parts": func(s *shop) {
		long := func(j *job) { j.Args = events.JobData{Parts: []string{events.Digest(refundArgs)}} }
		s.add(with(s.request(), long), with(s.approval("ada", "decide"), long), with(s.spent(), long), s.resume("r", refundArgs))
	},
	"mail joins a batch": func(s *shop) {
		s.add(with(s.attempt("r", "m1"), func(e *events.TurnRecorded) { e.Part, e.Work, e.Steps = events.PartJoined, events.TurnToken("m2"), nil }))
	},
	"a revision is lost": func(s *shop) { s.revise(); s.drop(); s.revise() },
	"a revision that this build cannot parse": func(s *shop) {
		s.add(with(revisionOf(2), func(e *events.CompanyApplied) { e.Document = nil }), fired("new", 7))
	},
	"a call that is held": func(s *shop) {
		s.add(s.attempt("r", "m1", with(refundStep(refundArgs, false), func(s *events.TurnStep) { s.Outcome = string(events.CallRefused) })))
	},
	"the approval is lifted during the turn": func(s *shop) {
		e := s.attempt("r", "m1", refundStep(refundArgs, false))
		s.revise(noApproval...)
		s.add(e)
	},
	"a result from before approval was needed": func(s *shop) {
		s.revise(noApproval...)
		s.add(s.attempt("r1", "m1", refundStep(refundArgs, false)))
		s.revise()
		s.add(s.attempt("r2", "m1", refundStep(refundArgs, false)))
	},
	"the same, of a killed node [pruned_evidence]": func(s *shop) {
		s.revise(noApproval...)
		s.revise()
		s.add(with(s.attempt("r2", "m1", refundStep(refundArgs, false)), func(e *events.TurnRecorded) { e.Attempt = 2 }))
	},
	"a former holder adds steps and charges": func(s *shop) { e := s.attempt("r", "m1"); s.move(beta); s.by(alpha, e, charge("a", 1, 10)) },
	"it does so an hour later [late]":        func(s *shop) { s.move(beta); s.now = s.now.Add(time.Hour); s.by(alpha, charge("a", 1, 10)) },
	"charges are repeated, late and lowered": adds(charge("a", 1, 10), charge("a", 2, 5), charge("a", 2, 5), charge("a", 1, 10)),
	"two holders charge one launch":          func(s *shop) { s.add(charge("job-1.1", 1, 0)); s.move(beta); s.add(charge("job-1.1", 1, 0)) },
	"mail runs again after its completion expired": func(s *shop) {
		s.add(completed("dev", "m1", 1, alpha))
		s.now = s.now.AddDate(0, 0, 7)
		s.add(completed("dev", "m1", 1, alpha))
	},
	"a post is given up at once":         adds(events.ReplyPosted{ReplyBody: replyStep("1"), Why: "no such channel"}),
	"a schedule fires after its removal": func(s *shop) { s.revise("name: report", "name: other"); s.add(fired("report", 7), fired("other", 7)) },
	"a due time is early [clock]":        adds(fired("report", 9)),
	"parked mail is replayed":            adds(events.MailReplayed{ParkedBody: parkedBody}, events.MailReturned{ParkedBody: parkedBody, MailSeq: 2}),
	"a chain that is cancelled":          adds(chainCancelled),
	"a sender who is blocked again":      adds(senderBlocked, senderUnblocked, senderBlocked),
	"a node is removed twice":            adds(nodeRemoved, nodeRemoved),
	"an erasure":                         adds(erasureRequest, events.ErasureFound{ID: "e1"}, events.ErasureFound{ID: "e1"}, events.ErasureCompleted{ID: "e1"}),

	"a task's owner is told":       adds(task(1, "open", "dev", ""), with(task(1, "open", "dev", ""), func(r *record) { r.Task.Told = 1 })),
	"a task is reopened and taken": adds(task(1, "doing", "dev", "c1"), task(2, "open", "", ""), task(3, "doing", "ops", "c2"), task(4, "done", "ops", "c2")),
	"the reopening is purged": func(s *shop) {
		s.add(task(1, "doing", "dev", "c1"), task(2, "open", "", ""))
		s.drop()
		s.add(task(3, "doing", "ops", "c2"))
	},
	"a note on another's closed task": adds(task(1, "done", "ops", "c1"), with(task(2, "done", "ops", "c1"), func(r *record) {
		r.By, r.Task.Notes = "seat:dev", []events.TaskNote{{Text: "thanks"}}
	})),
	"a tombstone is purged during the export": adds(
		with(page(2, ""), func(r *record) { r.Deleted = true }), events.EstateAnchored{Generation: 1, CreatedAt: "t", Floor: 1}, page(1, "anew")),
	"a copy that lagged becomes the estate": func(s *shop) {
		row := with(page(1, "a"), func(r *record) { r.Generation = 2 })
		s.add(page(2, "b"), events.EstateAnchored{Generation: 2, CreatedAt: "t", From: "node-1", Head: 1}, row, row, page(3, "late"), with(row, func(r *record) { r.Version = 2 }))
	},
}

func TestLookalikesAreLegal(t *testing.T) {
	for name, build := range lookalikes {
		s := newShop()
		build(s)
		r, notes := s.check(), ""
		for _, n := range r.Notes {
			notes += string(n.Rule) + "]"
		}
		if _, want, _ := strings.Cut(name, "["); !r.OK() || notes != want || len(r.TokenDecisions) > 0 {
			t.Errorf("%s: found %q, %q and %v", name, r.Violations, r.Notes, r.TokenDecisions)
		}
	}
}

// TestStreamsReadAfterFleet proves that a program which reads FLEET first gets no violation for what has happened since.
func TestStreamsReadAfterFleet(t *testing.T) {
	s := newShop()
	s.add(s.request(), s.resume("r0", refundArgs))
	s.revision, s.epoch, s.holder = 2, 2, beta
	s.add(charge("a", 1, 10), with(page(1, "a"), func(r *record) { r.Generation, r.By = 2, "seat:new" }), s.attempt("r", "m1"))
	a := audit.New(fleet)
	for _, m := range s.all() {
		a.Add(m)
	}
	if r := a.Finish(); !r.OK() || r.NoteCount != 2 {
		t.Errorf("found\n%s", found(r))
	}
}

// TestReportSaysWhatItCannotCheck covers streams that an export lacks, tokens, and events without a rule.
func TestReportSaysWhatItCannotCheck(t *testing.T) {
	s := newShop()
	s.add(s.request(), s.approval("root", "admin"), charge("a", 1, 10), events.SeatPaused{Handle: "dev", By: "ops", Reason: "review"})
	s.revise("supervisor: ada, deputies: [bob], ", "")
	for key, decided := range map[string]job{"any operator": s.approval("ops", "operate"), "level 2": with(s.approval("ops", ""), func(j *job) { j.Authority.Revision = 0 })} {
		own := func(j *job) { j.Key = events.RowKey(key) }
		s.add(with(s.request(), own), with(decided, own))
	}
	r := s.check()
	if !r.OK() || !maps.Equal(r.TokenDecisions, map[string]int{"root": 1, "ops": 2}) {
		t.Errorf("found %q and %v", r.Violations, r.TokenDecisions)
	}
	for _, want := range []string{
		"checked USAGE, 1 event: a holder", "not checked: ESTATE, TURNS: not in this history\n", "not checked: seat-paused: an operator",
		`these to decide: "ops" (2 jobs), "root" (1 job)`,
	} {
		if got := found(r); !strings.Contains(got, want) || strings.Contains(got, "backup-taken") {
			t.Errorf("want %q in\n%s", want, got)
		}
	}
}
