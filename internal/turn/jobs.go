package turn

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Jobs keeps work that outlives its turn. A Worker calls it only for a seat that is up, and for several
// conversations at once.
type Jobs interface {
	// Any reports whether the seat has any job.
	Any(handle string) bool
	// Take reports whether the inbox mail at seq belongs to a job, and so must not start a turn: a record names it
	// already, or it answers an open question.
	Take(ctx context.Context, seq uint64, mail events.Mail) (bool, error)
	// Continues reports whether the mail is another seat's answer to a turn whose context was kept, and returns the
	// baggage with which that work goes on.
	Continues(mail events.Mail) (events.Baggage, bool)
	// AwaitedAtBackup reports whether the mail is such an answer, and a fleet that was lost may have gone on from it.
	AwaitedAtBackup(mail events.Mail) bool
	// Receive takes the control mail at seq. It returns nil if nothing is left to do, and a refusal for mail
	// that it does not understand.
	Receive(ctx context.Context, seq uint64, mail events.Mail) (DueJob, error)
	// Begin returns the jobs' side of an attempt that resumes no job.
	Begin(t *Turn) JobAttempt

	// Taken reports whether a person has taken the conversation (docs/design/channels.md). It must not block.
	Taken(handle, conversation string) bool
	// WasTaken reports whether a taking of the conversation is still on record. It must not block.
	WasTaken(handle, conversation string) bool
	// UnlessTaken calls begin, or returns job.ErrTaken. A taking is stored either before that check, or after begin has returned.
	UnlessTaken(ctx context.Context, handle, conversation string, begin func() error) error
	// Keep stores mail for the person who has its conversation, and reports whether it has. Then the mail needs no turn.
	// The error is job.ErrFull if there is no room.
	Keep(ctx context.Context, m job.Arrival) (bool, error)
	// KeptFrom returns the owner of the mail with that id, if a taking has it. It must not block otherwise.
	KeptFrom(ctx context.Context, handle, id string) (_ mailid.Owner, kept bool, _ error)

	// Enqueue orders the reply to the mail at seq with the posts of jobs and people (docs/design/channels.md), and returns it
	// with Written and Clear set. It must not block.
	Enqueue(d Delivery, seq uint64) Delivery
	// Dequeue is told that such a post has ended, and why it was given up.
	Dequeue(ctx context.Context, d Delivery, failed error)
}

// DueJob is a job whose control mail asks for a launch or a resume.
type DueJob interface {
	ID() string
	// Trigger returns the mail that the agent resumes with, without its data. ok is false if a launch is due.
	Trigger() (mail events.Mail, ok bool)
	// Calls reports whether the resume is to make an approved call, and whether it is to store the outcome of one that was
	// begun before. It stores that only once.
	Calls() (makes, stores bool)
	// Mail returns the ids of the mail whose turns have suspended on the job.
	Mail() []string
	// Claim ties the job to this message, so that copies are dropped while it waits.
	Claim(ctx context.Context) error
	// Resume returns the jobs' side of an attempt that resumes the job.
	Resume(t *Turn) JobAttempt
	// Launch records the next launch and starts it.
	Launch(ctx context.Context) error
	// Stick gives up on resuming until a person retries.
	Stick(ctx context.Context, why string) error
	// Defer makes the job's control mail stale. The job sends new mail when a person gives its conversation back.
	Defer(ctx context.Context) error
	// Erase ends the job without its resume, and tells the other customers who wait for it. It is safe to repeat.
	Erase(ctx context.Context) error
}

// JobAttempt is the jobs' side of one attempt at a turn.
type JobAttempt interface {
	// Open adds the tools that suspend to the turn, and what it resumes from. It makes an approved call with call.
	Open(ctx context.Context, call func(name string, args json.RawMessage) (tool.Past, error)) error
	// Suspended returns the id of the job that the agent has asked for, or "".
	Suspended() string
	// Commit stores what outlives the turn. It is safe to repeat.
	Commit(ctx context.Context, e TurnEnd) error
	// Launch starts the sandbox whose launch Commit recorded, if any.
	Launch(ctx context.Context)
	// Close ends the attempt. recorded says whether the ledger has its completion; failure is the agent's error.
	Close(recorded bool, failure error)
	// RunEnd returns what came of the run to which the turn has replied, if there is one.
	RunEnd() events.TurnRun

	// Check applies the role's rules to a call (docs/design/agents.md). It never requires approval for a call that is
	// approved, or of a tool that cannot ask for it.
	Check(t tool.Tool, args json.RawMessage, approved bool) rules.Verdict
	// Approval returns the decision that the step of the approved call copies.
	Approval() events.Approval
	// Attest stores the evidence of a call whose verdict has an archive. It tries once, and may be repeated.
	Attest(ctx context.Context, run string, number int, name string, v rules.Verdict) error
	// Conclude stores the outcome of an attested call. It tries once, and may be repeated.
	Conclude(ctx context.Context, run string, number int, outcome events.CallOutcome) error
}

// TurnEnd is what a turn that is over for good leaves to its jobs.
type TurnEnd struct {
	Completion events.TurnCompleted
	Reply      runner.Reply // the agent's own
	Calls      []tool.Past  // outside calls of this attempt
	Open       []tool.Past  // calls of the work that are still open, or were denied as repeats; see tool.Earlier
	Closed     []tool.Past  // the others that have acted, and of which this attempt has read the results
	MayLaunch  func() bool  // false while the seat is paused or over its budget
}

// ErrJobEnded is the error of JobAttempt.Open if the job was cancelled after its control mail was read.
var ErrJobEnded = errors.New("the job has ended")

// receive records what control mail reports. With proceed it returns the job, which is due for a launch or a resume.
func (w *Worker) receive(ctx context.Context, b *mailbox, msg events.Message) (DueJob, disposition) {
	mail, err := w.decode(msg)
	if err != nil {
		return nil, w.parkUnreadable(ctx, b, msg, mail, err)
	}
	due, err := w.Jobs.Receive(ctx, msg.Seq, mail)
	switch {
	case errcode.Is(err, errcode.BadArguments):
		return nil, w.park(ctx, b, msg, mail, err.Error())
	case err != nil || due == nil:
		return nil, w.settleControl(ctx, b, msg.Seq, err)
	}
	return due, proceed
}

// control handles one message of the control mailbox. Results are recorded at once. Resumes and launches wait
// for whatever other turns wait for.
func (w *Worker) control(ctx context.Context, b *mailbox, found batch) disposition {
	seq := found.msgs[0].Seq
	due, v := w.receive(ctx, b, found.msgs[0])
	if v != proceed {
		return v
	}
	holder := w.holder(b)
	if behind := holder != "" && holder != due.ID(); behind || !b.gate.admits() {
		if err := insist(ctx, due.Claim); err != nil {
			return w.jobFailed(b, err)
		}
		if behind {
			return w.hold(ctx, b, holder, found)
		}
		return w.record(ctx, b.m, commands.Settlement{Seen: found.seqs()}, held)
	}
	if mail, resumes := due.Trigger(); resumes {
		return w.start(ctx, &attempt{box: b, batch: found, todo: []trigger{{seq, mail}}, due: due})
	}
	if v := w.admit(ctx, b, w.Ready); v != proceed {
		return v
	}
	return w.settleControl(ctx, b, seq, due.Launch(ctx))
}

// settleControl settles a control message, unless the change that it asked for failed.
func (w *Worker) settleControl(ctx context.Context, b *mailbox, seq uint64, err error) disposition {
	if err != nil {
		return w.jobFailed(b, err)
	}
	return w.record(ctx, b.m, commands.Settlement{Ack: []uint64{seq}}, acked)
}

func (w *Worker) jobFailed(b *mailbox, err error) disposition {
	b.log().Warn(logJobUnrecorded, keyErr, err)
	return unasked
}

// holder returns the job that holds the seat, or in a lane its conversation, or "". A job that has ended counts until
// the loop has seen that, so that newer mail does not overtake the mail that is still held behind it.
func (w *Worker) holder(b *mailbox) string {
	if b.run != nil {
		return b.run.Holder
	}
	return cmp.Or(w.holding(b.seat()), b.observed)
}

// holding returns the job that holds the whole seat at this moment, or "".
func (w *Worker) holding(handle string) string {
	if w.Runs == nil {
		return ""
	}
	return w.Runs.Holding(handle)
}

// JobsChanged tells a seat's loop that it has control mail, or that the job that holds it may have changed.
func (x *Inboxes) JobsChanged(handle string) {
	if b := x.of(handle); b != nil {
		b.jobsChanged.Store(true)
		b.remind(events.Control)
	}
}

// MayLaunch returns why a seat on this node may not launch a queued job now, or nil.
func (x *Inboxes) MayLaunch(ctx context.Context, handle string) error {
	b := x.of(handle)
	if b != nil && x.worker.Ready != nil { // first, because it can take long
		if err := x.worker.Ready(ctx, handle); err != nil {
			return err
		}
	}

	switch {
	case b == nil || x.worker.mayStart(b.main) != proceed:
		return errors.New("the seat is changing hands")
	case b.gate.isPaused():
		return errors.New("the seat is paused")
	}

	return nil
}
