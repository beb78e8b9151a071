package turn

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// ErrFenced ends a turn because its tenure no longer holds the seat. Calls returns it
// (wrapped or not) to stop a runner, and the runner returns it.
var ErrFenced = errors.New("this node no longer holds the seat, so the turn may do nothing more")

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

// Request is one attempt at one turn.
type Request struct {
	Seat    string // handle
	AgentID string
	Epoch   uint64 // of the tenure the turn runs under
	WorkKey string // see WorkKey; "" when no constituent is ledgered
	Attempt int    // from 1
	Events  []TriggerEvent
	Before  []tool.Past     // calls that reached outside, of earlier attempts
	Tools   []tool.Tool     // that the agent is offered; Calls does them
	Baggage events.Baggage  // of the events together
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

	answersWriter    bool // Briefing.Readers says no more than that the reply goes to whoever wrote
	ranBefore        bool // the cursor has an earlier attempt at its mail, perhaps one that was refunded
	rehearsed        bool // see Rehearsal
	recording        *recording
	sizing           *sizing       // nil: nothing follows rate limits
	run, traceParent string        // set for a kept program and a service only
	leaseTTL         time.Duration // set for a service only
	folderNotice     string        // what a program has to know about its conversation's folder
	about            *about
	files            FileReader // nil: none is kept
}

// Memory returns what the agent is told of the seat's memory; nil for nothing.
func (r Request) Memory() json.RawMessage {
	if r.Remembers == nil {
		return nil
	}
	return r.Remembers()
}

// Reply is what a runner answered. It goes into the completion, and to the mail's reply address.
type Reply struct {
	JSON json.RawMessage // the program's `reply`; nil only beside an error
	Did  Did
	// Messages is the conversation of a model whose turn asked or suspended. It may come with an error.
	Messages json.RawMessage
}

// Resume is what a turn that asked or suspended hands to the turn that continues its work.
type Resume struct {
	State  json.RawMessage `json:"state"`  // the agent's reply; null if it failed or was too long
	Events []TriggerEvent  `json:"events"` // the mail that began the work
	Calls  []tool.Past     `json:"calls"`  // earlier outside calls; they are not replayed
	// Results are the answers and job results that the work has had since, if it paused more than once.
	Results []TriggerEvent `json:"results,omitempty"`
	// Messages is the Reply's. Only a Model reads it.
	Messages json.RawMessage `json:"-"`
}

// inWords is the reply of an agent that answers with a text.
func inWords(text string) Reply {
	reply, _ := json.Marshal(map[string]string{"text": text}) // texts always encode
	return Reply{JSON: reply, Did: Did{Account: text}.clipped()}
}

// Did is what an agent says that it did in a turn, where the engine did not see it.
type Did struct {
	Account string   `json:"account,omitempty"` // in its own words
	Tools   []string `json:"tools,omitempty"`
	Skills  []string `json:"skills,omitempty"`
}

// Runner does the work of one attempt.
type Runner interface {
	// Run does the work and blocks until it ended. It returns ErrFenced when
	// calls said so, the cause of ctx when that ended first, and otherwise one of
	// FailedError, ExitError, TimeoutError, ProtocolError and StartError.
	// subprocess.ErrAlive may be joined to any outcome, a good one included.
	Run(ctx context.Context, req Request, calls Calls) (Reply, error)
}

// Calls does a runner's tool calls. The turn implements it: it checks the fence
// before each call and notes what reached outside.
type Calls interface {
	// Call does one call. An error that is ErrFenced ends the run as fenced; any
	// other error is told to the program, which may go on.
	Call(ctx context.Context, id, tool string, args json.RawMessage) (json.RawMessage, error)
	// Fence returns an ErrFenced when the seat is not this tenure's any more. A runner asks before
	// work that no call announces.
	Fence() error
	// Suspended reports whether the turn has asked a seat or for a job, and so may make no more calls.
	Suspended() bool
}
