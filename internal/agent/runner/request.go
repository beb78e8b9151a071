package runner

import (
	"context"
	"encoding/json"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/journal"
)

// TriggerEvent is one constituent of a turn's trigger. The JSON form is the one
// programs see.
type TriggerEvent struct {
	ID           string              `json:"id"`
	Type         string              `json:"type"`
	Time         time.Time           `json:"time"`
	Data         json.RawMessage     `json:"data"`
	Conversation string              `json:"conversation"`
	Sender       string              `json:"sender,omitempty"` // who is speaking: a handle, or platform:id
	SenderName   string              `json:"sender_name,omitempty"`
	Actor        string              `json:"actor,omitempty"`  // name of the API token that sent it
	Source       string              `json:"source,omitempty"` // Source and Subject are those of a CloudEvent
	Subject      string              `json:"subject,omitempty"`
	Baggage      events.Baggage      `json:"-"`
	Attachments  []events.Attachment `json:"attachments,omitempty"`
}

// Repeats reports whether e is the mail that a step has recorded, or its sender's repeat of that.
func (e TriggerEvent) Repeats(recorded json.RawMessage) bool {
	var had TriggerEvent
	if json.Unmarshal(recorded, &had) != nil {
		return false
	}

	return e.ID == had.ID && !e.owner().Differs(had.owner()) && e.content() == had.content()
}

func (e TriggerEvent) owner() mailid.Owner {
	return mailid.Owner{Sender: e.Sender, Conversation: e.Conversation, Source: e.Source}
}

// content is the same for a mail and for its record, which has null for no data, and other escapes.
func (e TriggerEvent) content() string {
	data := []byte("null")
	if len(e.Data) > 0 {
		data, _ = json.Marshal(e.Data) // a mail's data is JSON
	}

	return mailid.ContentOf(data, e.Attachments)
}

// Request is one attempt at one turn.
type Request struct {
	Seat    string // handle
	AgentID string
	Epoch   uint64 // of the tenure the turn runs under
	WorkKey string // see turn.WorkKey; "" when no constituent is ledgered
	Attempt int    // from 1
	Events  []TriggerEvent
	Before  []tool.Past     // calls that reached outside, of earlier attempts
	Tools   []tool.Tool     // that the agent is offered; Calls does them
	Baggage events.Baggage  // of the events together
	Scope   string          // of the memory that the turn uses; "" for the shared one. It can differ from Baggage.Scope
	Resume  *Resume         // nil unless the turn continues one that asked or suspended
	Thread  json.RawMessage // the chat thread that woke it; nil for none

	// Documents lists the passages that match the mail. It is nil for a seat without documents, and JSON's null if they
	// could not be searched.
	Documents json.RawMessage

	OpenJobs []OpenJob // of its conversation or schedule, oldest first
	Briefing Briefing  // zero: the turn line says none of it

	// Remembers chooses what the seat knows that matters for the turn. That takes time, so a runner calls it
	// only if its agent reads the result. Nil means that the seat knows nothing.
	Remembers func() json.RawMessage
	// Recollection is nil if the seat has no memory.
	Recollection Recollection

	AnswersWriter bool             // Briefing.Readers says no more than that the reply goes to whoever wrote
	RanBefore     bool             // the cursor has an earlier attempt at its mail, perhaps one that was refunded
	Rehearsed     bool             // the turn is rehearsed, and has no inbox to wait in
	Recording     *Recording       // nil: the turn has no record
	Journal       *journal.Journal // nil unless the runner journals
	Sizing        *Sizing          // nil: nothing follows rate limits
	About         *About           // nil: what the agent reports about itself is not kept
	FileReader    FileReader       // nil: no file is kept

	// A runner sets these in its own copy, for the turn line.
	RunID, TraceParent string        // of a kept program or a service
	LeaseTTL           time.Duration // of a service
	FolderNotice       string        // what a program has to know about its conversation's folder
}

// Memory returns what the agent is told of the seat's memory; nil for nothing.
func (r Request) Memory() json.RawMessage {
	if r.Remembers == nil {
		return nil
	}
	return r.Remembers()
}

// An Opening is what an agent is told beside its mail, and what could differ in each attempt.
type Opening struct {
	Briefing
	Thread    json.RawMessage `json:"thread,omitempty"`
	Memory    json.RawMessage `json:"memory,omitempty"`
	Documents json.RawMessage `json:"documents,omitempty"`
	OpenJobs  []OpenJob       `json:"open_jobs,omitempty"`
}

// Opening returns that of the request.
func (r Request) Opening() Opening {
	return Opening{r.Briefing, r.Thread, r.Memory(), r.Documents, r.OpenJobs}
}

// SetOpening replaces it.
func (r *Request) SetOpening(o Opening) {
	r.Briefing, r.Thread, r.Documents, r.OpenJobs = o.Briefing, o.Thread, o.Documents, o.OpenJobs
	r.Remembers = func() json.RawMessage { return o.Memory }
}

// Resume is what a turn that asked or suspended hands to the turn that continues its work.
type Resume struct {
	State  json.RawMessage `json:"state"`  // the agent's reply; null if it failed or was too long
	Events []TriggerEvent  `json:"events"` // the mail that began the work
	Calls  []tool.Past     `json:"calls"`  // earlier outside calls; they are not replayed
	// Results are the answers and job results that the work has had since, if it paused more than once.
	Results []TriggerEvent `json:"results,omitempty"`
	// Messages is the Reply's. Only a model reads it.
	Messages json.RawMessage `json:"-"`
}

// Rerun is the input of a suspended turn, kept to run that turn again once its job has ended. A program with a journal runs
// again, and its waiting call then returns the job's result. A program also runs again if the call waited only because it may
// have been a repeat: the program has not asked for a job, and would take its result for mail.
type Rerun struct {
	WorkKey string         `json:"work_key"` // its calls may have that as an argument
	Attempt int            `json:"attempt"`
	Events  []TriggerEvent `json:"events"`
	Resume  *Resume        `json:"resume,omitempty"`
	Journal *journal.Kept  `json:"journal,omitempty"`
}

// Briefing is what the turn line says about the circumstances of an attempt. It changes from turn to turn, so it is
// kept out of a model's instructions, which endpoints cache.
type Briefing struct {
	Now      string `json:"now,omitempty"` // RFC 3339, in Timezone
	Weekday  string `json:"weekday,omitempty"`
	Timezone string `json:"timezone,omitempty"` // the company's
	Readers  string `json:"readers,omitempty"`  // who reads the reply, in words for a model
}

// NobodyWaits is the Readers of a turn whose reply is only recorded.
const NobodyWaits = "Nobody waits for your answer: it is only kept with the turn, where operators can look it up."

// OpenJob is a job that earlier work is suspended on. The JSON form is the one that agents see.
type OpenJob struct {
	ID       string          `json:"id"`
	Kind     events.JobKind  `json:"kind"`
	State    events.JobState `json:"state"`
	To       string          `json:"to,omitempty"` // who decides
	Created  time.Time       `json:"created"`
	Tool     string          `json:"tool,omitempty"`
	Args     json.RawMessage `json:"args,omitempty"` // long ones are a string with their beginning
	Question string          `json:"question,omitempty"`
	Brief    string          `json:"brief,omitempty"`
	Due      time.Time       `json:"due,omitzero"`
}

// Recollection is what a seat's memory has of a turn's conversation, within the turn's scope. It decides what belongs to
// a model's history, so that scopes and forgetting work as for the rest of memory.
type Recollection interface {
	// Scope names the part of the memory that the turn uses; "" is all of it.
	Scope() string
	// Episodes lists the conversation's turns that no summary stands for, oldest first.
	Episodes() []events.EpisodeRecorded
	// Keeps reports whether the memory has the turn with that work key, alone or in a summary.
	Keeps(workKey string) bool
	// Forgot reports whether that turn was forgotten. A turn that was never remembered is neither kept nor forgotten.
	Forgot(workKey string) bool
	// Omit says, before the turn's memory is chosen, that the agent reads the conversation in another way, and which turns.
	Omit(workKeys []string)
}

// Sizing is what a run and its worker tell each other about the size of the run's requests to a model.
type Sizing struct {
	Shorten bool // a request that meets a rate limit is to be shortened and made again
	Size    int  // of the last request, without the instructions, in bytes; of the mail, if the runner does not say
}

// Recording is what a runner that resumes shares with the record of its turn.
type Recording struct {
	History  History
	Progress []events.TurnStep // of earlier attempts, which the run goes on from

	// Set by the runner.
	Exchange *events.ExchangeKept // this turn, for the history
	Restart  bool                 // the next attempt is to begin anew
}

// History has the recorded turns of conversations.
type History interface {
	// Exchanges returns a conversation's turns by work key. recent names those that a replica may still lack.
	Exchanges(ctx context.Context, seat, scope, conversation string, recent []string) (map[string]events.ExchangeKept, error)
	// DropExchanges purges the turns before the one with that work key.
	DropExchanges(ctx context.Context, seat, scope, conversation, before string) error
}

// Session is a turn's use of the files that its agent keeps for the conversation.
type Session interface {
	// End stores or discards the session of a turn that has replied. paused says that its work goes on in a later turn.
	End(ctx context.Context, paused bool)
	// Close is called last, also if the turn has not replied.
	Close()
}
