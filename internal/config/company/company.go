package company

import (
	"maps"
	"reflect"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

// Kind says who fills a role.
type Kind string

// The two kinds of role. Only an agent's role is a seat: it has a lease, a
// mailbox and a runner.
const (
	Agent Kind = "agent"
	Human Kind = "human"
)

// Company is a document that was found good.
type Company struct {
	Name  string
	Roles []Role // in the document's order

	URL         string   // under which people reach the nodes, without a final slash; "" if it is not known
	NoticesFrom string   // the seat through whose channels people get notices; "" for none
	Alerts      []string // the human roles who get alerts

	Timezone  string              // an IANA name; "" for UTC
	Hooks     map[string]Hook     // by name
	Callbacks map[string]Callback // by name

	Providers map[string]Provider // those that are declared, by name

	Budget    []budget.Cap // on all seats together
	LoopLimit *int         // nil if the document sets none

	Integrations []IntegrationSpec // by kind
	Estate       *EstateSpec       // nil if it has none
	Archive      *ArchiveSpec      // likewise

	retention RetentionSpec  // zero: the defaults
	places    map[string]int // by handle: the index of its role

	usesRequester bool
}

// Role is one place in the company.
type Role struct {
	Handle    string
	Title     string
	Kind      Kind
	Placement Placement  // zero: any node
	Runner    RunnerSpec // zero for a human
	// Reflects: the seat's own agent looks back at its turns and decides what to remember.
	Reflects bool
	// ReflectsOnChat: the node's chat does that, although the role's model has a provider.
	ReflectsOnChat bool
	// NoReflection: no model reflects on the seat's turns, or summarizes them.
	NoReflection bool
	// MemoryScope says whose turns share what the seat remembers.
	MemoryScope events.ScopeMode
	// Secrets are those that the seat may use: the name in the document → the name on the nodes.
	Secrets map[string]string
	Env     map[string]string // of its program; a value may have ${secret:NAME}
	User    string            // of the operating system, by name or number, who runs its program; "" for the node's
	Dir     string            // where the program works; "" for what suits the runner
	Limits  Limits            // of its program
	Confine bool              // every node isolates its programs, and lends them no login; see readConfine
	Servers []ToolServer      // whose tools its agent can call
	// Network limits what its program and its local sandbox reach; nil: nothing does.
	Network *events.NetworkSpec
	// SeatTools are the built-in tools that the role has chosen; nil for all. See Company.Offers.
	SeatTools []string
	// Documents are the pages that its agent answers from: paths, and prefixes that end with a slash.
	Documents []string
	// Supervisor is the human role that decides approvals and answers sandboxes; "" for any operator.
	Supervisor string
	Approve    []string            // tools whose calls wait for approval; see NeedsApproval
	Sandbox    *events.SandboxSpec // nil: the agent cannot call run_sandbox
	SlackUser  string              // a human's member ID on Slack
	Rules      []CallRule          // on calls of its tools
	Bind       []Binding           // arguments that the node fills in
	Issuers    []string            // whose users Bind accepts, besides those of the seat's own web chat
	// ApprovalTitles word its requests for approval; see ApprovalTitleOf.
	ApprovalTitles []ApprovalTitle
	// Access is what a human may do after signing in: decide, read, operate or admin; "" for nothing.
	Access string
	Seats  []string // to which Access is limited; nil for all
	// Notify limits the channels of a human's notices; nil for all. See Company.ChannelsOf.
	Notify []string
	// Deputies are human roles that may decide the seat's jobs too. They are told of one after RemindAfter.
	Deputies []string
	// RemindAfter and DecideWithin count from when a job begins to wait for a person; 0 for never.
	RemindAfter, DecideWithin time.Duration
	// EscalateTo is the human role to which the agent and its customers can hand a conversation; "" for nobody.
	EscalateTo string
	// EscalateWithin is 0 unless the file sets it; see EscalateWithinOrDefault.
	EscalateWithin time.Duration
	// PromptEditors are the human roles that may change the prompt of its model, besides admins.
	PromptEditors []string
	// Texts are the fixed texts that the seat's customers read, in the role's language.
	Texts texts.Set
	// Schedules and Slack bring the seat work. Slack is nil if it has no app.
	Schedules []Schedule
	Slack     *SlackApp
	Web       *WebChat // nil: it has no web chat
	// Allowance is how much one party from outside, and all anonymous ones together, may use.
	Allowance allowance.Policy
	// Email is where a human gets reports; it never identifies a sender. EmailAccount is nil if a seat has no mailbox.
	Email        string
	EmailAccount *EmailAccount
	// Again: a turn that breaks after it acted is run again, and is told what was done.
	Again bool
	// Concurrency is 0 unless the file sets it; see MaxTurns.
	Concurrency int
	// Quick says that the seat's tenures in a fleet rest on their node's pulse.
	Quick bool
	// LeaseTTL bounds how long a move waits for a model's turn; 0 if it is not set.
	LeaseTTL time.Duration

	Budget []budget.Cap
	Price  *budget.Price // nil: tokens without a reported cost are unpriced
}

// Limits are what a program and all that it starts may use together; 0: as much as there is.
type Limits struct {
	Memory    int64   // bytes
	CPU       float64 // processors
	Processes int     // with their threads
}

// sameWork says whether turns of both roles run alike.
func (r Role) sameWork(o Role) bool {
	r.Title, r.Placement, r.PromptEditors = o.Title, o.Placement, o.PromptEditors
	return reflect.DeepEqual(r, o)
}

// Placement narrows the nodes that may run a seat: to one node, or to those
// that carry all the labels, never both (spec P3).
type Placement struct {
	Node   string
	Labels map[string]string
}

// Equal says whether both place a seat alike.
func (p Placement) Equal(o Placement) bool {
	return p.Node == o.Node && maps.Equal(p.Labels, o.Labels)
}

// RunnerSpec is what carries out a seat's turns: exactly one of them.
type RunnerSpec struct {
	Exec  ExecSpec  // when Program is not empty
	Model ModelSpec // when Prompt is not empty
	Agent AgentSpec // when Name is not empty
	Echo  bool      // answers each turn with what it was given
	// Acts: its program acts outside by itself, and not only by the seat's tools.
	Acts bool
	// NoOpening: the first line of a turn has nothing of the seat's memory.
	NoOpening bool
	// SessionSize bounds the stored session of each conversation, in bytes. It is 0 if the agent keeps none.
	SessionSize int64

	models   []ModelChoice // nil if Model says it all
	permit   []string      // see Permit
	kind     string        // of a runner that none of the fields above describes
	settings any           // of such a runner
}

// ExecSpec is a program that speaks the JSON-lines protocol of exec runners.
type ExecSpec struct {
	Program []string // the program and its arguments
	Timeout time.Duration
	// KeepAlive is how long the program may wait for its next turn; 0: each turn starts it anew.
	KeepAlive time.Duration
	// Multiplex: one kept program gets all turns, however many run at once.
	Multiplex bool

	// Provider serves the models that the program asks through the node; see Proxied.
	Provider Provider
	Models   []string // that it may ask; nil for any
	// Journal: a further attempt gets the recorded answers to its requests and calls.
	Journal bool
}

// ModelSpec is a language model, which the node that holds the seat asks.
type ModelSpec struct {
	Prompt  string // says what to do
	Name    string // of the model; "" for the one in the node file
	Review  string // says what a good answer is, to a reviewer; "" for none
	Style   string // how it reads its mail: StyleChat, StyleJSON, or "", which works as StyleJSON
	Timeout time.Duration

	history int // see HistoryTokens: 0 is the default, -1 is none
}

// AgentSpec is an agent with its own command line, such as Claude Code. It is installed on the nodes.
type AgentSpec struct {
	Name    string   // one of Agents, or OtherAgent
	Args    []string // added to those that the node gives it
	Prompt  string   // says what to do
	Timeout time.Duration

	// What follows describes OtherAgent. {url} and {token} are where it finds its tools, and {config} is the
	// file that has Config.
	Command []string
	Env     map[string]string
	Config  string
}

// OtherAgent is the name of an agent that the document describes.
const OtherAgent = "cli"

// Agents are the names that an AgentSpec can have.
var Agents = []string{"claude-code", "codex"}

// AgentSeats returns the roles that are seats, in the document's order.
func (c Company) AgentSeats() []Role {
	var seats []Role
	for _, r := range c.Roles {
		if r.Kind == Agent {
			seats = append(seats, r)
		}
	}
	return seats
}

// Role returns the role with that handle.
func (c Company) Role(handle string) (Role, bool) {
	i, found := c.places[handle]
	if !found {
		return Role{}, false
	}
	return c.Roles[i], true
}

// Nearest returns up to n handles that somebody who wrote handle may have
// meant, the likeliest first.
func (c Company) Nearest(handle string, n int) []string {
	handles := make([]string, len(c.Roles))
	for i, r := range c.Roles {
		handles[i] = r.Handle
	}
	return strictyaml.Nearest(handle, handles, n)
}

// Roster is what routing and placement need of each seat (spec G1), in the form
// in which a revision's event carries it.
func (c Company) Roster() []events.RosterSeat {
	var roster []events.RosterSeat
	for _, r := range c.Roles {
		if r.Kind != Agent {
			continue
		}
		roster = append(roster, events.RosterSeat{
			Handle:   r.Handle,
			AgentID:  AgentID(c.Name, r.Handle),
			Title:    r.Title,
			Node:     r.Placement.Node,
			Labels:   maps.Clone(r.Placement.Labels),
			LeaseTTL: events.MillisOf(r.LeaseTTL),
		})
	}
	return roster
}

// agentNamespace is the UUID namespace of agent ids: UUIDv5 of this URL in the
// URL namespace. It is part of the wire format and never changes; another
// namespace would give every agent of every company another identity.
var agentNamespace = uuid.NewSHA1(uuid.NameSpaceURL, []byte("https://github.com/seat-tenure/tenure/agent"))

// AgentID is the identity of the agent on a seat: UUIDv5 over the company's
// name, a zero byte, and the handle (spec G1). Neither part can hold a zero
// byte, so no two pairs share an id. It needs no registry and survives every
// move and removal; renaming the company makes every agent another one.
func AgentID(companyName, handle string) string {
	return uuid.NewSHA1(agentNamespace, []byte(companyName+"\x00"+handle)).String()
}
