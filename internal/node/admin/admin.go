// Package admin carries out operators' commands: by an event in the log, on this node's
// host, or over the bus on the node that the command names or that holds the seat. A refusal
// has a stable code and a sentence. A command that comes too late, because the process or the
// message was held up, changes nothing.
package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/sagas"
)

// Deps are what an Operator works with.
type Deps struct {
	Self events.Incarnation
	Bus  *bus.Bus // not running yet

	// ChannelErrors says, by seat, why messages from or to outside do not arrive. It may be nil.
	ChannelErrors func() map[string]string
	// RepositoryNote returns the note on a seat's repository, if there is one. It may be nil.
	RepositoryNote func(handle string) *string

	Host      *seat.Host
	Store     broker.Store
	Shell     *commands.Shell
	Views     *badgerstore.Store
	Copy      func(events.Stream) projections.Copy // what the view of a stream is worth
	Company   func() (c company.Company, known bool)
	Lapsed    func(events.Incarnation) bool // that process has certainly lost its presence
	Unseen    commands.Unseen               // the log clock
	Retire    func(ctx context.Context, handle string, now bool) (sagas.Retirement, error)
	Progress  seat.Progress    // of a drain
	Mail      graph.Mailboxes  // what is kept of it
	Memories  *memory.Memories // of the seats that run here
	Pauses    *turn.Pauses     // of the same
	Jobs      jobs
	Canceller canceller
	Now       clock.Source
	Log       *slog.Logger

	LogServers *LogServers
	Inboxes    graph.Inboxes // the mail that waits
	// Stored counts the messages that MAIL has in that mailbox of each seat, settled or not.
	Stored func(context.Context, events.Mailbox) (map[string]uint64, error)
}

// Operator carries out operators' commands, from any goroutine while Run runs. It implements
// graph.Operator.
//
// Repeating a command does no harm: cordons and pauses are states, a second move of a seat is
// refused while the first goes on, and a second drain replaces the first one's deadline.
type Operator struct {
	Deps
	wishes chan drainWish
	ended  chan struct{} // closed when no wish is taken any more
}

// Commands between nodes. Their arguments are busArgs, their replies busDone;
// fields are added, never changed: nodes of two versions speak to each other.
const (
	cmdDrain    = "node-drain"
	cmdCordon   = "node-cordon"
	cmdUncordon = "node-uncordon"
	cmdMove     = "seat-move"
	cmdRelease  = "seat-release"
	cmdForget   = "memory-forget"
	cmdPin      = "skill-pin"
	cmdRestore  = "skill-restore"
	cmdTeach    = "skill-teach"
	cmdDrop     = "mail-drop"
	cmdStop     = "conversation-stop"

	// dryRun begins the name of a command that is only to be judged. A field would not do:
	// a node that does not know it would act.
	dryRun = "dry-run-"
)

type busArgs struct {
	Handle   string        `json:"handle,omitempty"`
	Epoch    uint64        `json:"epoch,omitempty"` // of the tenure that is meant
	To       string        `json:"to,omitempty"`
	Deadline events.Millis `json:"deadline_ms,omitempty"`
	Row      events.RowID  `json:"row,omitempty"`
	Skill    string        `json:"skill,omitempty"`
	Pinned   bool          `json:"pinned,omitempty"`
	Summary  string        `json:"summary,omitempty"` // of the skill
	Body     string        `json:"body,omitempty"`
	Mail     []uint64      `json:"mail,omitempty"` // positions in MAIL
	Job      *job.Decision `json:"job,omitempty"`

	Node         string            `json:"node,omitempty"` // that is removed
	Conversation string            `json:"conversation,omitempty"`
	Intervention *job.Intervention `json:"intervention,omitempty"`
}

type busDone struct {
	Position uint64   `json:"position"`
	Saga     string   `json:"saga,omitempty"`
	Copies   []string `json:"copies,omitempty"`

	Turn     *model.PausedTurn `json:"turn,omitempty"`
	UnderWay []*model.UnderWay `json:"under_way,omitempty"`
}

// work carries out one command on this node.
type work func(ctx context.Context, by operation.Act, a busArgs) (graph.Done, error)

// New returns an operator that answers other nodes' commands once it runs.
func New(d Deps) *Operator {
	o := &Operator{Deps: d, wishes: make(chan drainWish), ended: make(chan struct{})}
	for name, do := range o.works() {
		d.Bus.Handle(name, func(ctx context.Context, req bus.Request) (json.RawMessage, error) {
			return o.serve(ctx, name, do, req)
		})
		d.Bus.Handle(dryRun+name, func(ctx context.Context, req bus.Request) (json.RawMessage, error) {
			return o.serve(commands.DryRun(ctx), name, do, req)
		})
	}
	o.pausedMethod().Serve()
	o.loadMethod().Serve()
	o.delayMethod().Serve()
	return o
}

func (o *Operator) works() map[string]work {
	return map[string]work{
		cmdDrain: unlessDry(o.drain), cmdCordon: unlessDry(o.cordon), cmdUncordon: unlessDry(o.uncordon),
		cmdMove: o.move, cmdRelease: o.release,
		cmdForget: o.forget, cmdPin: o.pin, cmdRestore: o.restore, cmdTeach: o.teach,
		cmdDrop: o.dropMail, cmdJob: o.decideJobHere, cmdStop: unlessDry(o.stopConversation), cmdIntervene: o.interveneHere,
	}
}

// unlessDry ends a dry run before what a host never refuses.
func unlessDry(do work) work {
	return func(ctx context.Context, by operation.Act, a busArgs) (graph.Done, error) {
		if commands.DryRuns(ctx) {
			return graph.Done{}, commands.ErrDryRun
		}
		return do(ctx, by, a)
	}
}

// Run serves other nodes' commands and owns the drain under way, until ctx ends.
func (o *Operator) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return o.Bus.Run(ctx) })
	g.Go(func() error { return o.drains(ctx) })
	return g.Wait()
}

// serve answers a command of another node.
func (o *Operator) serve(ctx context.Context, name string, do work, req bus.Request) (json.RawMessage, error) {
	var a busArgs
	if len(req.Args) > 0 {
		if err := json.Unmarshal(req.Args, &a); err != nil {
			return nil, errcode.New(errcode.Unreadable, "%v", err)
		}
	}
	done, err := o.here(within(ctx, req.Expiry), name, do, operation.Act{Actor: req.Actor, Reason: req.Reason}, a)
	if err != nil && !errors.Is(err, commands.ErrDryRun) {
		return nil, err
	}
	return json.Marshal(busDone{done.Position, done.Saga, done.Copies, done.Turn, done.UnderWay})
}

// here carries a command out on this node, unless the command is too old by now.
func (o *Operator) here(ctx context.Context, name string, do work, by operation.Act, a busArgs) (done graph.Done, err error) {
	needsParts := a.Handle != "" && name != cmdMove && name != cmdRelease
	if needsParts && o.Host != nil {
		err = o.Host.Awake(ctx, a.Handle)
	}
	if err = cmp.Or(err, inTime(ctx)); err == nil {
		done, err = do(commands.Acting(ctx, by.Actor, by.Reason), by, a)
	}
	if commands.DryRuns(ctx) {
		return done, err
	}
	args := []any{"command", name, "actor", by.Actor}
	if name != cmdDrop && (a.Job == nil || !a.Job.Verb.KeepsReason()) { // else the mail or the job has it, where an erasure reaches it
		args = append(args, "reason", by.Reason)
	}
	if a.Handle != "" {
		args = append(args, "seat", a.Handle)
	}
	if a.Node != "" {
		args = append(args, "node", a.Node)
	}
	if a.Intervention != nil {
		args = append(args, "verb", a.Intervention.Verb)
	}
	if a.Conversation != "" {
		args = append(args, "conversation", events.RowKey(a.Conversation)) // the node log outlives an erasure
	}
	if err != nil {
		args = append(args, "err", err)
	}
	o.Log.Info("operator_command", args...)
	return done, err
}

// on carries a command out on that node. only, unless "", is the one process that may act:
// a successor of that process does not hold what the command is about.
func (o *Operator) on(ctx context.Context, node string, only events.Incarnation, name string, by operation.Act, a busArgs) (graph.Done, error) {
	if node == o.Self.NodeID() && (only == "" || only == o.Self) {
		return o.here(ctx, name, o.works()[name], by, a)
	}
	args, err := json.Marshal(a)
	if err == nil {
		err = inTime(ctx)
	}
	if err != nil {
		return graph.Done{}, err
	}
	if commands.DryRuns(ctx) {
		name = dryRun + name
	}
	req := bus.Request{ID: uuid.NewString(), For: only, Actor: by.Actor, Reason: by.Reason, Args: args}
	raw, err := o.Bus.Ask(ctx, node, name, req)
	if errors.Is(err, events.ErrUnknown) && ctx.Err() == nil {
		raw, err = o.Bus.Ask(ctx, node, name, req) // the same id: it is settled, not done twice
	}
	if err != nil {
		return graph.Done{}, refusedBy(err, node)
	}
	var done busDone
	if err := json.Unmarshal(raw, &done); err != nil {
		return graph.Done{}, fmt.Errorf("what node %s answered to %s: %w", node, name, err)
	}
	return graph.Done{Position: done.Position, Saga: done.Saga, Copies: done.Copies, Turn: done.Turn, UnderWay: done.UnderWay}, nil
}

// Operate implements graph.Operator. A dry run is the act itself, which ends before its first
// change.
func (o *Operator) Operate(ctx context.Context, by operation.Act, op operation.Operation) (graph.Done, error) {
	ctx = whileAsked(ctx, o.Now)
	switch op := op.(type) {
	case operation.DecideJob:
		return o.decideJob(ctx, by, op)
	case operation.Intervene:
		return o.intervene(ctx, by, op)
	}
	if !by.DryRun {
		done, err := o.act(ctx, by, op)
		return done, o.withCause(err)
	}
	if _, err := o.act(commands.DryRun(ctx), by, op); err != nil && !errors.Is(err, commands.ErrDryRun) {
		return graph.Done{}, err
	}
	would, err := o.would(ctx, op)
	return graph.Done{Would: would}, err
}

func (o *Operator) act(ctx context.Context, by operation.Act, op operation.Operation) (graph.Done, error) {
	switch op := op.(type) {
	case operation.RetireMailbox:
		return o.retireMailbox(ctx, op, by)
	case operation.RemoveLogServer:
		return graph.Done{Position: o.Copy(events.StreamFleet).Position}, o.removeLogServer(ctx, by, op.ID)
	case operation.ResizeLog:
		return o.resizeLog(ctx, by, op.Servers)
	case operation.LeadLogServer:
		return graph.Done{Position: o.Copy(events.StreamFleet).Position}, o.leadLogServer(ctx, by, op.ID)
	case operation.UpgradeFleet:
		return o.here(ctx, "fleet-upgrade", o.upgradeFleet, by, busArgs{})
	case operation.DrainNode:
		return o.onNode(ctx, op.Node, cmdDrain, by, busArgs{Deadline: events.MillisOf(op.Deadline)})
	case operation.RemoveNode:
		return o.removeNode(ctx, by, op.Node)
	case operation.CordonNode:
		name := cmdUncordon
		if op.On {
			name = cmdCordon
		}
		return o.onNode(ctx, op.Node, name, by, busArgs{})
	case operation.MoveSeat:
		return o.onHolder(ctx, op.Handle, cmdMove, by, busArgs{Handle: op.Handle, To: op.To})
	case operation.ReleaseSeat:
		return o.onHolder(ctx, op.Handle, cmdRelease, by, busArgs{Handle: op.Handle})
	case operation.StopConversation:
		// This is a command and not a question: one that came late, or twice, would end a later turn.
		return o.onHolder(ctx, op.Handle, cmdStop, by, busArgs{Handle: op.Handle, Conversation: op.Conversation})
	case operation.ForgetMemory:
		return o.forgetMemory(ctx, by, op)
	case operation.PinSkill:
		return o.onHolder(ctx, op.Handle, cmdPin, by, busArgs{Handle: op.Handle, Skill: op.Name, Pinned: op.Pinned})
	case operation.DropWaiting:
		return o.onHolder(ctx, op.Handle, cmdDrop, by, busArgs{Handle: op.Handle, Mail: op.Positions})
	case operation.RestoreSkill:
		return o.onHolder(ctx, op.Handle, cmdRestore, by, busArgs{Handle: op.Handle, Skill: op.Name})
	case operation.TeachSkill:
		return o.onHolder(ctx, op.Handle, cmdTeach, by, busArgs{Handle: op.Handle, Skill: op.Name, Summary: op.Summary, Body: op.Body})
	default:
		return o.inLog(ctx, by, op)
	}
}

func (o *Operator) onNode(ctx context.Context, id, name string, by operation.Act, a busArgs) (graph.Done, error) {
	if _, err := o.present(id); err != nil {
		return graph.Done{}, err
	}
	return o.on(ctx, id, "", name, by, a)
}

// onHolder finds the holder in the log itself: the view may be behind it.
func (o *Operator) onHolder(ctx context.Context, handle, name string, by operation.Act, a busArgs) (graph.Done, error) {
	if err := o.known(ctx, handle); err != nil {
		return graph.Done{}, err
	}
	if a.To != "" {
		if _, err := o.present(a.To); err != nil {
			return graph.Done{}, err
		}
	}
	holder, epoch, err := o.holder(ctx, handle)
	if err != nil {
		return graph.Done{}, err
	}
	a.Epoch = epoch // the holder may have lost the seat and got it back when it hears of this
	return o.on(ctx, holder.NodeID(), holder, name, by, a)
}

// inLog carries out what takes an event in the log and no particular node.
func (o *Operator) inLog(ctx context.Context, by operation.Act, op operation.Operation) (graph.Done, error) {
	var position uint64
	var err error
	var name, handle string // as the log has them
	shell := o.Shell
	switch op := op.(type) {
	case operation.FenceSeat:
		name, handle = "seat-fence", op.Handle
		if err = o.known(ctx, op.Handle); err == nil {
			position, err = o.fence(ctx, op.Handle, by)
		}
	case operation.PauseSeat:
		name, handle = "seat-pause", op.Handle
		if err = errors.Join(o.known(ctx, op.Handle), inTime(ctx)); err == nil {
			position, err = shell.Pause(ctx, op.Handle, op.StopTurn, by.Reason, by.Actor)
		}
	case operation.ResumeSeat:
		name, handle = "seat-resume", op.Handle
		if err = errors.Join(o.known(ctx, op.Handle), inTime(ctx)); err == nil {
			position, err = shell.Resume(ctx, op.Handle, by.Reason, by.Actor)
		}
	case operation.ReplayParked:
		name, handle = "parked-replay", op.Handle
		position, err = o.replayParked(ctx, op, by)
	case operation.DropParked:
		name, handle = "parked-drop", op.Handle
		position, err = o.dropParked(ctx, op, by)
	default:
		panic(fmt.Sprintf("operators cannot ask for %T", op))
	}
	if err != nil {
		return graph.Done{}, err
	}
	o.Log.Info("operator_command", "command", name, "actor", by.Actor, "reason", by.Reason, "seat", handle)
	return graph.Done{Position: position}, nil
}

func (o *Operator) fence(ctx context.Context, handle string, by operation.Act) (uint64, error) {
	lease := events.SeatLease(handle)
	now, err := o.Shell.Lease(ctx, lease)
	if err == nil {
		err = inTime(ctx)
	}
	if err != nil {
		return 0, err
	}
	return o.Shell.Fence(ctx, lease, now.Epoch, by.Reason, by.Actor)
}
