package turn

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// Memory remembers the turns of seats.
type Memory interface {
	// Open sets what the turn has from its seat's memory: Scope, Knew, Before and Remembers.
	Open(t *Turn)
	// Record remembers the turn. It is called before the turn's completion is recorded, and ctx gives it
	// rememberFor. An error means that the turn is not remembered.
	Record(ctx context.Context, tenure commands.Tenure, t Turn, c events.TurnCompleted) error
	// Calling records a call that reaches outside. The call may be made only if the error is nil, which proves
	// that no later tenure had the seat's memory when the record was stored. It waits for the log as long as
	// ctx lasts. here: what the call changes stays on this node.
	Calling(ctx context.Context, t *Turn, c events.OutsideCall, here bool) (events.OutsideCall, error)
	// Called records what became of the call. Of events.CallUnknown there is nothing to record.
	Called(ctx context.Context, t *Turn, c events.CallReturned)
	// Returned is Called for a call that has a Wait. It goes on after the tenure, until the result is stored or ctx ends.
	Returned(ctx context.Context, tenure commands.Tenure, t *Turn, c events.CallReturned)
	// Unreturned returns the former calls in this thread or for this mail.
	Unreturned(ctx context.Context, tenure commands.Tenure, thread string, mail []string) []FormerCall
}

// rememberFor bounds how long a turn that is over waits for its episode: the election of a leader
// passes meanwhile.
const rememberFor = electionFor

// Turn is one run of a turn, as the seat's memory sees it.
type Turn struct {
	runner.Request
	Run    string // names this run, not the work
	Began  time.Time
	Shown  []events.RowID // the rows that it began with
	Quoted []events.RowID // those, and the skills that its opening names
	Knew   uint64         // the position up to which the seat's memory was known
	Called []string       // our tools, by name
	Did    runner.Did
	Usage  events.Usage // what it spent; set when the attempt is over

	Rewords   bool             // its agent is a language model, which words things differently in each run
	Questions events.Questions // that it answers
	Asked     string           // the id of the question that it ended with; "" for none
	// Journals says that the attempt will have a Journal. It is set before the turn's jobs are opened.
	Journals bool
	// Open has the calls that were open when the work was suspended; see tool.Earlier.
	Open []tool.Past
	// Rerun, if not nil, is what the agent gets in place of the job's result.
	Rerun *runner.Rerun
	// Wording is what people's decisions have shown about the calls of that program.
	Wording tool.Wording
	// ListedTools says that its program has asked for the tools, and so has a model that reads a job's result.
	ListedTools bool
	// UnderWayUntil is the last moment at which an interrupted call can take effect. It is zero if none was under way when the turn began.
	UnderWayUntil time.Time
	// AlsoAnswered has the second keys of the chat messages that its reply answers too (K2).
	AlsoAnswered []string

	flight    *flight // nil before it runs
	recording *recording
}

// agent returns a seat's agent. It asks about the opening now and not when the turn begins: by then a new revision may have
// given the seat another runner.
func (w *Worker) agent(handle string) (Agent, error) {
	agent, err := w.Agents.Agent(handle)
	if err != nil {
		return agent, err
	}

	agent.noOpening = w.Hooks.NoOpening != nil && w.Hooks.NoOpening(handle)
	return agent, nil
}

// begin makes a turn of its triggers.
func (w *Worker) begin(t commands.Tenure, agent Agent, todo []trigger, attempt int) *Turn {
	turn := &Turn{
		Request: runner.Request{Seat: t.Lease.ID, AgentID: agent.ID, Epoch: t.Epoch, WorkKey: WorkKey(idsOf(todo)), Attempt: attempt, Baggage: todo[0].mail.Baggage, FileReader: w.Files},
		Run:     uuid.NewString(), Began: time.Now(), Rewords: agent.Runner != nil && agent.Runner.Traits().UsesModel,
	}
	for _, t := range todo {
		turn.Events = append(turn.Events, runner.TriggerEvent{
			ID: t.mail.ID, Type: t.mail.Type, Time: t.mail.Time, Data: t.mail.Data, Conversation: t.mail.Conversation,
			Sender: t.mail.From(), SenderName: t.mail.SenderName, Baggage: t.mail.Baggage,
			Actor: t.mail.Actor, Source: outsideSource(t.mail), Subject: t.mail.Subject, Attachments: t.mail.Attachments,
		})
		turn.Baggage = turn.Baggage.Join(t.mail.Baggage)
		turn.Questions = turn.Questions.And(t.mail.Answers())
	}

	turn.Scope = turn.Baggage.Scope
	if w.Memory != nil {
		w.Memory.Open(turn)
	}
	if agent.noOpening {
		turn.Remembers = nil // so the episode has no row as shown. A reflection sets its own, which is its task.
	}

	return turn
}

// mail lists the ids of the turn's mail.
func (t *Turn) mail() []string {
	ids := make([]string, len(t.Events))
	for i, e := range t.Events {
		ids[i] = e.ID
	}
	return ids
}

// People lists who is speaking in the turn's mail.
func (t *Turn) People() []string {
	var people []string
	for _, e := range t.Events {
		if e.Sender != "" && !slices.Contains(people, e.Sender) {
			people = append(people, e.Sender)
		}
	}
	return people
}

// Conversation is the one that the turn's mail belongs to, else the one that its own question began,
// "" for none. Mail of several is never worked on together.
func (t *Turn) Conversation() string {
	if len(t.Events) == 0 {
		return ""
	}
	return cmp.Or(t.Events[0].Conversation, t.Asked)
}

// Caller is the turn as its tools see it.
func (t *Turn) Caller() tool.Run {
	names := map[string]string{}
	for _, e := range t.Events {
		if e.SenderName != "" {
			names[e.Sender] = e.SenderName
		}
	}
	return tool.Run{
		ID: t.Run, Seat: t.Seat, Epoch: t.Epoch, WorkKey: t.WorkKey, From: t.People(), Names: names,
		Conversation: t.Conversation(), Questions: t.Questions, Baggage: t.Baggage,
		Outside: slices.ContainsFunc(t.Events, external) || t.Resume != nil && slices.ContainsFunc(t.Resume.Events, external),
	}
}

func external(e runner.TriggerEvent) bool { return e.Type == events.ExternalNotification }

// remember records the turn's episode. If that fails, the turn is still done.
func (w *Worker) remember(ctx context.Context, tenure commands.Tenure, t *Turn, c events.TurnCompleted) {
	if w.Memory == nil {
		return
	}
	ctx, stop := outlast(ctx)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, rememberFor)
	defer cancel()
	if err := w.Memory.Record(ctx, tenure, *t, c); err != nil {
		w.Log.Error(logTurnForgotten, keySeat, t.Seat, keyEpoch, t.Epoch, "events", c.EventIDs, keyErr, err,
			"do", "nothing: the work is done, and the seat will not remember it")
	}
}
