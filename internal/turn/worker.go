package turn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Admission says whether turns may start and go on; the seat host does. An error
// of Fence with a method StoppedByPerson says that the seat is still held, and a
// person stopped its turn (F4).
type Admission interface {
	MayStart(handle string) (epoch uint64, err error)
	Fence(handle string, epoch uint64) error
}

// Cursors records attempts and how they ended.
type Cursors interface {
	Attempt(ctx context.Context, m *commands.Mailbox, seqs []uint64, seen ...uint64) error
	Settle(ctx context.Context, m *commands.Mailbox, e commands.Settlement) error
	Hold(ctx context.Context, m *commands.Mailbox, run string, seqs []uint64) error
	Free(ctx context.Context, m *commands.Mailbox, run string) error
	Check(ctx context.Context, m *commands.Mailbox) error
}

// Ledger records mail that needs no further turn: it is done, skipped or parked.
type Ledger interface {
	Completed(ctx context.Context, handle, eventID string) (done events.TurnCompleted, ok bool, err error)
	Complete(ctx context.Context, t commands.Tenure, c events.TurnCompleted) error
	Skipped(ctx context.Context, t commands.Tenure, eventID string, why events.SkipReason, detail string) error
	Park(ctx context.Context, t commands.Tenure, p events.MailParked) error
}

// Agent is who works on a seat.
type Agent struct {
	ID     string // agent id (G1)
	Runner runner.Runner
	// Acts: any run of the agent may have reached outside, even without a call.
	Acts bool
	// Again: a turn that breaks after it acted is run again, and is told what was done. Else it is given up.
	Again bool
	// LeaseTTL is the role's lease_ttl; 0 if it has none.
	LeaseTTL time.Duration

	noOpening bool // see Hooks.NoOpening
}

// Agents finds the agent of a seat in the company, which every node has whole.
type Agents interface {
	Agent(handle string) (Agent, error)
}

// Runs tells of the detached runs that hold seats: while one does, the seat's mail
// waits behind it (S2).
type Runs interface {
	// Holding names the run that holds the seat; "" when none does. Once a run has
	// ended it is not named again, and then Inboxes.RunEnded is called.
	Holding(handle string) (run string)
	// Holds is asked in place of Holding if the seat runs several turns at once. Then a run holds its conversation and
	// one place, not the seat. It returns those runs by conversation. Inboxes.JobsChanged is called when they change.
	Holds(handle string) map[string]string
}

// Worker turns messages into turns, each message into at most one.
type Worker struct {
	Subjects  events.Subjects
	Admission Admission
	Cursors   Cursors
	Ledger    Ledger
	Agents    Agents
	Tools     func(ctx context.Context, handle string) []tool.Tool // what the seat's agent can call; nil: nothing
	Memory    Memory                                               // nil: seats remember nothing
	Runs      Runs                                                 // nil: nothing holds a seat
	// Send sends the answers to seats that asked. It refuses if there is no such seat.
	Send func(context.Context, events.Mail) error
	// Unrecorded, if not nil, spares a question to the ledger: it reports whether the work behind an event is
	// certainly not recorded there. It needs a copy of the ledger from after since that also has the record of
	// the event last, unless last is "".
	Unrecorded func(ctx context.Context, handle, eventID, last string, since time.Time) bool
	// SecondKey, if not nil, returns another key under which the ledger may have a mail's work, or "" (K2).
	SecondKey func(eventID string) string
	// FromChannel, if not nil, reports whether mail came from outside through a channel such as a chat.
	FromChannel func(eventID string) bool
	// Parked, if not nil, finds the record of a parked message by its key, so that dropped mail which is not
	// settled yet runs no turn. Set it whenever Deliver is set.
	Parked func(ctx context.Context, handle, key string) (p events.MailParked, ok bool, err error)
	// Refresh, if not nil, is asked about inbox mail before each attempt.
	Refresh RefreshFunc
	// Documents, if not nil, chooses the passages that each attempt opens with.
	Documents DocumentsFunc
	// Takes says whether mail of a type runs a turn; nil: what the ledger records does.
	Takes func(mailType string) bool
	Log   *slog.Logger
	// GiveBack is called when this node cannot go on with a seat's mail: MAIL is not the stream
	// that the cursor was made from, or a program that a turn started does not end. It may be
	// called again, and must not block.
	GiveBack func(handle string)
	// Observe is told what becomes of mail; nil: nothing counts it.
	Observe Observer
	// Scope returns the memory scope in which a seat works on the mail. If it is nil, that is the
	// scope that the mail carries.
	Scope func(events.Mail) string
	// Requesters says who asked for the work on mail.
	Requesters Requesters
	// Files reads the attachments of mail. If it is nil, agents are told that they are gone.
	Files runner.FileReader
	// Records, if not nil, keeps the steps of turns.
	Records *Records
	// Erasures, if not nil, keeps the work of erased customers from running.
	Erasures Erasures
	// Blocked, if not nil, reports whether a sender's mail is to be dropped.
	Blocked func(ctx context.Context, sender string) (bool, error)
	// Cancelled, if not nil, returns who has cancelled a chain and why, or "". It is asked before each call, so it must be quick.
	Cancelled func(chain string) (why string, _ error)
	// Jobs, if not nil, lets turns suspend, and has the seats' control mail served.
	Jobs Jobs
	// Ready, if not nil, is asked before each attempt and launch. After an error the seat starts nothing: until the
	// time of a *WaitError, else briefly.
	Ready func(ctx context.Context, handle string) error
	// Concurrency, if not nil, returns how many turns a seat may run at once. It must not block.
	Concurrency func(handle string) int
	// Limits narrow the seats for which that is more than one.
	Limits []Limit
	// Around wraps each run of an agent, the first outermost. A wrapper may change the turn before it calls next.
	Around []func(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error)
	// Deliver, if not nil, posts to the reply address of work that is over. Until it returns the zero time or fails
	// for good, the mail stays open, its conversation waits, and Deliver is called again at retry.
	Deliver func(ctx context.Context, d Delivery) (retry time.Time, failed error)
	// HoldsApprovals reports whether every node of the fleet refuses an early approval. Set it whenever Memory is set.
	HoldsApprovals func() bool
	// FleetTTL is the fleet's lease TTL.
	FleetTTL time.Duration
	// SinceTenure, if not nil, returns how long ago a seat's tenure at epoch has ended at least, by the log clock; 0 if that
	// is not known.
	SinceTenure func(handle string, epoch uint64) time.Duration

	// Hooks is what the node's modules add.
	Hooks Hooks

	trace func(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) // see Trace

	readyForFree func(ctx context.Context, handle string) error // replaces Ready for an attempt that spends nothing; see Meter
}

// decode reads a message and completes its baggage.
func (w *Worker) decode(msg events.Message) (events.Mail, error) {
	mail, err := events.DecodeMail(w.Subjects, msg)
	if err != nil {
		return mail, err
	}
	if w.Scope != nil {
		mail.Baggage = mail.Baggage.In(w.scopeOf(mail))
	}
	mail.Baggage.Chain = mail.ChainAt(msg.Seq)
	return mail, nil
}

// scopeOf returns the scope of the turn on a mail. A colleague's answer without one gets that of the work that asked.
func (w *Worker) scopeOf(mail events.Mail) string {
	if b := mail.Baggage; w.Jobs != nil && b.Scope == "" && b.Hops > 0 {
		if work, continues := w.Jobs.Continues(mail); continues {
			mail.Baggage.Scope, mail.Baggage.Shared = work.Scope, work.Shared
		}
	}

	return w.Scope(mail)
}

func (w *Worker) takes(mailType string) bool {
	if w.Takes != nil {
		return w.Takes(mailType)
	}
	return events.Ledgered(mailType)
}

// disposition is what an action did with its mail, and so what the loop does next.
type disposition int

const (
	proceed   disposition = iota // nothing is decided yet
	acked                        // settled for good
	nakked                       // to come again after a backoff; its conversation waits for it
	aborted                      // the same, because the turn's job could not be stored
	held                         // left open without an attempt; read on
	deferred                     // nothing settled; stop reading until a renewal succeeds
	agentless                    // nothing settled; stop reading until the next renewal, there may be an agent then
	postponed                    // nothing settled, the broker did not answer; try again soon
	unasked                      // nothing settled, the ledger or a job's record did not answer; try again soon
	ended                        // a successor has the cursor, or the inbox was told to end
)

// trigger is one message of a batch, read.
type trigger struct {
	seq  uint64
	mail events.Mail
}

// handle decides whether a batch needs a turn, and if so starts one.
func (w *Worker) handle(ctx context.Context, in *mailbox, b batch) disposition {
	if in.m.Box == events.Control {
		return w.control(ctx, in, b)
	}
	all := make([]trigger, len(b.msgs))
	for i, msg := range b.msgs {
		mail, err := w.decode(msg)
		switch {
		case err != nil: // it is alone: only readable mail is gathered
			return w.parkUnreadable(ctx, in, msg, mail, err)
		case w.identify(ctx, msg, &mail) != nil:
			return unasked
		case mail.Type == job.ApologyDue:
			return in.apologize(ctx, trigger{msg.Seq, mail}, events.OutcomeStopped, job.WhyMayBeDone, nil)
		case !w.takes(mail.Type): // K4: told, settled, never recorded in the ledger
			return w.parkOtherType(ctx, in, b, trigger{msg.Seq, mail})
		}
		all[i] = trigger{msg.Seq, mail}
	}
	todo, v := w.skipErased(ctx, in, b, all)
	if v == proceed {
		todo, v = w.parkContested(ctx, in, b, todo)
	}
	if v == proceed {
		todo, v = w.skipBlocked(ctx, in, todo, b.seen)
	}
	if v == proceed {
		todo, v = w.skipCompleted(ctx, in, b, todo)
	}
	if v == proceed {
		todo, v = w.skipKept(ctx, in, b, todo)
	}
	if v != proceed {
		return v
	}
	if in.behindPost(todo) {
		return w.record(ctx, in.m, commands.Settlement{Seen: slices.Concat(seqsOf(todo), b.seen)}, held)
	}
	if holder := w.holder(in); holder != "" {
		return w.hold(ctx, in, holder, b)
	}
	if in.behindYielding(todo, in.cursor().Open) {
		return w.record(ctx, in.m, commands.Settlement{Seen: slices.Concat(seqsOf(todo), b.seen)}, held)
	}
	return w.start(ctx, &attempt{box: in, batch: b, todo: todo})
}

// admit returns proceed if the seat may start a turn or a launch.
func (w *Worker) admit(ctx context.Context, in *mailbox, ready func(context.Context, string) error) disposition {
	if !in.passes(ctx, ready) { // first, because it can take long
		return held
	}
	return w.mayStart(in)
}

// mayStart returns proceed if the lease admits a start at this moment (A1).
func (w *Worker) mayStart(in *mailbox) disposition {
	epoch, err := w.Admission.MayStart(in.seat())
	if err != nil || epoch != in.m.Tenure.Epoch {
		return deferred
	}
	return proceed
}

// start admits an attempt, records it and runs it.
func (w *Worker) start(ctx context.Context, a *attempt) disposition {
	m := a.box.m
	a.log = w.log(m, a.todo)
	var err error
	if a.agent, err = w.agent(a.box.seat()); err != nil { // the seat has just left the company, or the node cannot read its revision
		a.log.Warn(logNoAgent, keyErr, err)
		return agentless
	}

	if wait := w.serviceWait(a.box.seat()); wait != nil {
		return w.awaitService(ctx, a, *wait)
	}

	if v := w.admit(ctx, a.box, w.readinessOf(a)); v != proceed {
		return v
	}
	defer a.box.gate.suspect.CompareAndSwap(a, nil)
	if v := w.takeUp(ctx, a); v != proceed {
		return v
	}
	most, again, ran := 0, false, false
	for _, t := range a.todo {
		before, _ := aggregates.OpenMail(m.Cursor().Open, t.seq)
		most, again, a.cuts = max(most, before.Attempts), again || before.Running, max(a.cuts, before.Cuts)
		ran = ran || before.RanAt != 0
	}
	if most >= runner.MaxAttempts { // it is alone: what failed so often runs singly
		return w.abandon(ctx, a, fmt.Sprintf("%d turns were started on it and none completed", most))
	}
	if err := w.Cursors.Attempt(ctx, m, seqsOf(a.todo), a.batch.seen...); err != nil {
		return refused(a.log, err)
	}
	if again {
		a.log.Warn(logRerun, "attempt", most+1)
	}
	a.turn = w.begin(m.Tenure, a.agent, a.todo, most+1)

	a.turn.RanBefore = ran
	a.turn.About = w.newAbout(a.agent.Runner)
	return w.run(ctx, a)
}

// longest is how long a turn may take by the runner's own bounds.
func longest(r runner.Runner) time.Duration {
	return cmp.Or(r.Traits().Longest, 24*time.Hour) // without bounds of its own, it is hardly ever taken for stuck
}

// upTo are those of the sequences that do not lie behind last.
func upTo(last uint64, seqs []uint64) []uint64 {
	return slices.DeleteFunc(seqs, func(seq uint64) bool { return seq > last })
}

// hold keeps a batch behind the run that holds the seat, without an attempt. What
// was only seen on the way is kept with it: it would be held next.
func (w *Worker) hold(ctx context.Context, in *mailbox, run string, b batch) disposition {
	if in.heldBy != "" && in.heldBy != run {
		return in.free(ctx) // the batch is read again
	}
	in.heldBy = run
	if err := w.Cursors.Hold(ctx, in.m, run, slices.Concat(b.seqs(), b.seen)); err != nil {
		return refused(in.log(), err)
	}
	return held
}

func seqsOf(all []trigger) []uint64 {
	seqs := make([]uint64, len(all))
	for i, t := range all {
		seqs[i] = t.seq
	}
	return seqs
}

func idsOf(all []trigger) []string {
	ids := make([]string, len(all))
	for i, t := range all {
		ids[i] = t.mail.ID
	}
	return ids
}

// refused says what a cursor's answer means for reading on.
func refused(log *slog.Logger, err error) disposition {
	var fenced *aggregates.FencedError
	if errors.As(err, &fenced) {
		log.Warn(logFenced, keyErr, err)
		return ended
	}
	log.Warn(logAttemptUnrecorded, keyErr, err)
	return postponed
}

// record writes how messages ended. The turn is over and its effects
// remain, so it tries until the log answers: without the record the turn would run
// again. When the inbox is told to end, one more try is made.
func (w *Worker) record(ctx context.Context, m *commands.Mailbox, e commands.Settlement, v disposition) disposition {
	log := w.Log.With(keySeat, m.Tenure.Lease.ID, keyEpoch, m.Tenure.Epoch)
	for {
		trying, cancel := outlast(ctx)
		err := w.Cursors.Settle(trying, m, e)
		cancel()
		if err == nil {
			return v
		}
		if after := refused(log, err); !unanswered(err) || !retry.Sleep(ctx, readAgain) {
			return after
		}
	}
}

// unanswered says whether trying again may be answered otherwise.
func unanswered(err error) bool {
	for _, kind := range []error{events.ErrUnknown, events.ErrUnavailable, events.ErrBusy, events.ErrConflict} {
		if errors.Is(err, kind) {
			return true
		}
	}
	return false
}

// report records why no turn is run on the trigger any more. FLEET keeps detail for good, so it must quote no agent and no mail.
func (w *Worker) report(ctx context.Context, m *commands.Mailbox, eventID string, why events.SkipReason, detail string) {
	reporting, cancel := outlast(ctx)
	defer cancel()
	if err := w.Ledger.Skipped(reporting, m.Tenure, eventID, why, detail); err != nil {
		w.Log.Warn(logSkipUnrecorded, keySeat, m.Tenure.Lease.ID, "event", eventID, keyErr, err)
	}
	w.skipped(why)
}

func (w *Worker) log(m *commands.Mailbox, all []trigger) *slog.Logger {
	log := w.Log.With(keySeat, m.Tenure.Lease.ID, keyEpoch, m.Tenure.Epoch, "event", all[0].mail.ID)
	if len(all) > 1 {
		log = log.With("events", len(all))
	}
	return log
}
