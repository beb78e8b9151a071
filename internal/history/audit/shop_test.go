package audit_test

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const shopDoc = `company: {name: Shop}
servers: {shop: {url: "https://shop.example/mcp"}}
roles:
  - {handle: ada, kind: human}
  - {handle: bob, kind: human}
  - {handle: eve, kind: human}
  - {handle: max, kind: human, access: admin}
  - {handle: dev, runner: {exec: [agent]}, servers: [shop], approve: [shop__refund], supervisor: ada, deputies: [bob], schedules: [{name: report, every: 1h}]}
`

const refundArgs = `{"eur":90,"order":"A-17"}`

// shop is a history in which alpha holds dev, and its memory, under revision 1 of shopDoc.
type shop struct {
	*history
	revision uint64
	epoch    uint64
	holder   events.Incarnation
}

// newShop returns a shop with these replacements in revision 1.
func newShop(oldnew ...string) *shop {
	s := &shop{history: newHistory(), epoch: 1, holder: alpha}
	s.revise(oldnew...)
	s.put(claimed(node, 1, alpha))
	s.put(claimed(dev, 1, alpha))
	s.put(events.EstateAnchored{Generation: 1, CreatedAt: "then"})
	s.put(events.MemoryOpened{Handle: "dev", Epoch: 1, Owner: alpha})
	return s
}

func revisionOf(number uint64, oldnew ...string) events.CompanyApplied {
	doc := []byte(strings.NewReplacer(oldnew...).Replace(shopDoc))
	c := must(company.Parse("shop", doc))
	packed, digest, _ := company.Pack(doc, company.MaxDocument)
	return events.CompanyApplied{Revision: number, Name: c.Name, Digest: digest, Document: packed, Seats: c.Roster(), Level: 3}
}

// revise applies shopDoc with these replacements.
func (s *shop) revise(oldnew ...string) {
	s.revision++
	s.put(revisionOf(s.revision, oldnew...))
}

// add has the holder write events, in any stream.
func (s *shop) add(all ...events.Event) { s.by(s.holder, all...) }

func (s *shop) by(writer events.Incarnation, all ...events.Event) {
	for _, e := range all {
		s.write(events.Home(e), tenureKey{"dev", s.epoch}, writer, e)
	}
}

// move gives dev to a process.
func (s *shop) move(to events.Incarnation) {
	s.put(released(dev, s.epoch, s.holder))
	s.epoch, s.holder = s.epoch+1, to
	s.put(claimed(dev, s.epoch, to))
	s.put(events.MemoryOpened{Handle: "dev", Epoch: s.epoch, Owner: to})
}

// mark removes dev, and begins to delete its mailbox.
func (s *shop) mark() {
	s.revise("handle: dev", "handle: ops")
	b := events.RetirementBody{Handle: "dev", Number: 1, Step: events.RetireAbsent, By: alpha, Company: s.seq[events.StreamFleet], Grace: 1}
	s.add(events.MailboxAbsent{RetirementBody: b})
	b.Step, b.Epoch, b.Owner, b.Claimed, b.Marks, b.Now = events.RetireMarked, 1, alpha, 3, &events.Marks{}, true
	s.add(events.RetirementMarked{RetirementBody: b}, events.MailboxRetiring{Handle: "dev", AgentID: "a", Saga: "dev.1"})
}

// newest returns the message that was written last.
func (s *shop) newest() (last events.Message) {
	for _, m := range s.all() {
		if m.At.After(last.At) {
			last = m
		}
	}
	return last
}

// drop removes the newest message, as pruning or an erasure does later.
func (s *shop) drop() {
	m := s.newest()
	s.purge(m.Stream, m.Seq)
}

func with[T any](v T, change func(*T)) T {
	change(&v)
	return v
}

type job = events.JobRecorded

// request returns a refund that waits for ada.
func (s *shop) request() job {
	return job{
		Handle: "dev", Key: events.RowKey("refund"), Change: "c", Epoch: s.epoch, Owner: s.holder, Kind: events.JobApproval, State: events.JobWaiting,
		To: "ada", Tool: "shop__refund", Args: events.JobData{Bytes: []byte(refundArgs)}, Mail: []events.JobMail{{EventIDs: []string{"m1"}}},
	}
}

// approval returns that refund as somebody has approved it under the newest revision.
func (s *shop) approval(by, access string) job {
	return with(s.request(), func(j *job) {
		j.State, j.Round, j.Approved, j.By, j.Authority = events.JobReady, 1, true, by, events.JobAuthority{Revision: s.revision, Access: access}
	})
}

// spent returns the refund as ada approved it, just before its call.
func (s *shop) spent() job {
	return with(s.approval("ada", "decide"), func(j *job) { j.State, j.Spent = events.JobResuming, true })
}

// release records the refund up to its call.
func (s *shop) release() { s.add(s.request(), s.approval("ada", "decide"), s.spent()) }

// attempt returns the record of a run on some mail, which starts under the newest revision.
func (s *shop) attempt(run, mail string, steps ...events.TurnStep) events.TurnRecorded {
	e := events.TurnRecorded{
		Handle: "dev", Thread: events.TurnToken(""), Work: events.TurnToken(mail), Part: events.PartSteps,
		TurnAttempt: events.TurnAttempt{Run: run, Attempt: 1, Epoch: s.epoch, Owner: s.holder, WorkKey: mail, EventIDs: []string{mail}},
		Steps:       append([]events.TurnStep{{Kind: events.StepStarted, Revision: s.revision}}, steps...),
	}
	for i := range e.Steps {
		e.Steps[i].Number = i + 1
	}
	return e
}

func refundStep(args string, approved bool) events.TurnStep {
	return events.TurnStep{Kind: events.StepCall, Tool: "shop__refund", Input: []byte(args), Outcome: string(events.CallMade), Approved: approved}
}

// resume returns the record of a run that makes the approved call.
func (s *shop) resume(run, args string) events.TurnRecorded {
	return s.attempt(run, s.request().ID()+".finished", refundStep(args, true))
}

// callRow returns what is stored before a run makes the approved call.
func (s *shop) callRow(run string) events.CallBegun {
	call := events.OutsideCall{Run: run + "-approved", Number: 1, Tool: "shop__refund", Same: "same", EventIDs: []string{s.request().ID() + ".finished"}}
	return events.CallBegun{RowBody: rowOf(call.Run + "/1"), OutsideCall: call}
}

func fired(name string, hour int) events.ScheduleFired {
	return events.ScheduleFired{Handle: "dev", Name: name, Due: time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC), Outcome: events.FireSent}
}

type record = events.EstateRecord

func recordOf(kind string, version int, text string) record {
	return record{Kind: kind, ID: "a", Generation: 1, Version: version, By: "person:ada", Text: text}
}

func page(version int, text string) record { return recordOf(events.EstatePage, version, text) }

func task(version int, state, owner, claimOp string) record {
	return with(recordOf(events.EstateTask, version, ""), func(r *record) { r.Task = events.TaskFields{State: state, Owner: owner, ClaimOp: claimOp} })
}

func charge(attempt string, number int, tokens int64) events.UsageCharged {
	return events.UsageCharged{Handle: "dev", Attempt: attempt, Number: number, Total: events.Usage{Input: tokens}}
}

func replyStep(step string) events.ReplyBody {
	return events.ReplyBody{Handle: "dev", Key: step, EventID: "m1", To: "slack:C1"}
}

var parkedBody = events.ParkedBody{Handle: "dev", Key: "k", DeadSeq: 1, By: "ops", Reason: "why"}

var erasureRequest = events.ErasureRequested{ID: "e1", Kind: events.EraseSender, Subject: "digest", By: "ops", Reason: "she asked"}

var (
	senderBlocked   = events.SenderBlocked{Digest: events.RowKey("keyed"), By: "ops"}
	chainCancelled  = events.ChainCancelled{Chain: events.ChainToken("chain"), By: "ops", Reason: "not wanted"}
	senderUnblocked = events.SenderUnblocked{Digest: events.RowKey("keyed"), By: "ops"}
	nodeRemoved     = events.NodeRemoved{Node: "a", By: "ops", Reason: "decommissioned"}
)
