// Package sandbox runs the commands of jobs, which outlive the turn and the node that launched them.
//
// A sandbox is a directory in which a command is launched one or more times. A Provider hosts it: either a
// program that the company names, or a node. A sandbox that nobody polls ends its command,
// so a launch that the fleet has forgotten does not run forever.
//
// All methods are safe for concurrent use.
package sandbox

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
)

// Limits on what a launch returns, in bytes.
const (
	MaxResult   = 64 << 10 // the end of stdout
	MaxLog      = 16 << 10 // the end of stderr
	MaxQuestion = 64 << 10
	maxUsage    = 4 << 10
	maxWhy      = 1 << 10
)

// Provider hosts sandboxes. Every method is idempotent. Any error but a *StartError leaves the outcome unknown.
type Provider interface {
	// Start launches the command, and creates the sandbox if needed. The command ends unless it is polled within
	// the spec's LostAfter.
	Start(ctx context.Context, ref Ref, in Input) error
	// Poll returns the status of a launch, and keeps the sandbox for at least ttl from now.
	Poll(ctx context.Context, ref Ref, ttl time.Duration) (Status, error)
	// Stop ends the command and deletes the sandbox.
	Stop(ctx context.Context, ref Ref) error
}

// Ref identifies one launch in one sandbox.
type Ref struct {
	Seat   string             `json:"seat"`
	Job    string             `json:"job"`
	ID     string             `json:"id"`             // from NewID
	Node   string             `json:"node,omitempty"` // hosts a local sandbox
	Launch int                `json:"launch"`         // counts from 1 across all sandboxes of the job
	Spec   events.SandboxSpec `json:"spec"`
	Seal   bool               `json:"seal,omitempty"` // see Ending
	Part   *budget.Part       `json:"part,omitempty"` // which a poll gives to the launch's model proxy
}

// NewID returns a sandbox id that is safe as a file, container or host name.
func NewID() string { return "sb-" + strings.ToLower(rand.Text()) }

// Input is what a launch receives.
type Input struct {
	Stdin    string `json:"stdin"`              // the brief, with all questions and answers so far
	Answer   string `json:"answer,omitempty"`   // to the previous launch's question
	Reseeded bool   `json:"reseeded,omitempty"` // the previous launch's files are gone
	// Room is what the launch may use through its model proxy.
	Room budget.Headroom `json:"room,omitzero"`
	// PollWithin is for how long after a poll the model proxy passes requests. The Router sets it.
	PollWithin events.Millis `json:"poll_within_ms,omitempty"`
	// Push says what to check out of the spec's repository, and for which branch.
	Push events.JobPush `json:"push,omitzero"`
	// Subject is that of the commit for what the command leaves uncommitted. It is one defused line, or "" for a neutral one.
	Subject string `json:"subject,omitempty"`
	// Checkpoint is the CheckpointFile of an earlier launch that had the same Push, if this one is to continue from it.
	Checkpoint []byte `json:"checkpoint,omitempty"`
	// Host has reserved the launch's slot, and no other may start it. It is empty unless the sandbox is placed.
	Host events.Incarnation `json:"host,omitempty"`
}

// StartError means that the command did not start and never will.
type StartError struct{ Why string }

func (e *StartError) Error() string { return e.Why }

// State is the state of a launch.
type State string

// The states of a launch.
const (
	Running State = "running"
	Exited  State = "exited"
	Missing State = "missing" // never started, expired or deleted
)

// Status describes a launch. ExitCode, Stdout and Question are set once it has exited.
type Status struct {
	State    State           `json:"state,omitempty"`
	ExitCode int             `json:"exit_code"`
	Stdout   string          `json:"stdout,omitempty"`
	Stderr   string          `json:"stderr,omitempty"`
	Question string          `json:"question,omitempty"` // only with exit code 0
	Usage    json.RawMessage `json:"usage,omitempty"`    // a JSON object: the arguments of the tool charge, or the budget.Count of a model proxy
	Why      string          `json:"why,omitempty"`      // explains a failure or a missing launch, if known
	// Unpushed says that the command has exited with 0, but its work must not be pushed. ExitCode is 1 then, which fails the job.
	Unpushed bool `json:"unpushed,omitempty"`
	// Discarded says that the command has changed a checkout whose work is not to be pushed.
	Discarded bool `json:"discarded,omitempty"`
	// Exhausted says that the model proxy has refused a request because the launch had used its room.
	Exhausted bool `json:"exhausted,omitempty"`
}

// Event is what a Report reports.
type Event string

// The events of a launch.
const (
	EventExited  Event = "exited"
	EventLost    Event = "lost"
	EventTimeout Event = "timeout"
	EventExpired Event = "expired" // a question has been open for longer than the spec's Keep
)

// ReportType is the type of the control mail that carries a Report.
const ReportType = "job_exited"

// Report tells a seat's holder what happened to a launch. It may arrive late and more than once.
type Report struct {
	Job     string `json:"job"`
	Sandbox string `json:"sandbox"`
	Launch  int    `json:"launch"`
	Event   Event  `json:"event"`
	Status
}

// Report returns a report on the launch.
func (r Ref) Report(e Event, s Status) Report {
	return Report{Job: r.Job, Sandbox: r.ID, Launch: r.Launch, Event: e, Status: s}
}

// Mail returns the control mail that carries the report to a seat.
func (r Report) Mail(seat string) events.Mail {
	data, _ := json.Marshal(r) // Usage is valid JSON, and the rest always encodes
	return events.Mail{
		Handle: seat, Mailbox: events.Control, Type: ReportType, Time: time.Now().UTC(), Data: data,
		ID: fmt.Sprintf("%s.%d.%s", r.Job, r.Launch, r.Event),
	}
}
