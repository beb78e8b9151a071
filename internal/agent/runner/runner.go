package runner

import (
	"context"
	"encoding/json"
	"slices"
	"time"
)

// Reply is what a runner answered. It goes into the completion, and to the mail's reply address.
type Reply struct {
	JSON json.RawMessage // the program's `reply`; nil only beside an error
	Did  Did
	// Messages is the conversation of a model whose turn asked or suspended. It may come with an error.
	Messages json.RawMessage
}

// InWords is the reply of an agent that answers with a text.
func InWords(text string) Reply {
	reply, _ := json.Marshal(map[string]string{"text": text}) // texts always encode
	return Reply{JSON: reply, Did: Did{Account: text}.Clipped()}
}

// Did is what an agent says that it did in a turn, where the engine did not see it.
type Did struct {
	Account string   `json:"account,omitempty"` // in its own words
	Tools   []string `json:"tools,omitempty"`
	Skills  []string `json:"skills,omitempty"`
}

// Runner does the work of one attempt.
type Runner interface {
	// Run does the work and blocks until it has ended. It returns ErrFenced when calls said so, the cause of ctx when
	// that ended first, and otherwise any error. subprocess.ErrAlive may be joined to any outcome, a good one included.
	Run(ctx context.Context, req Request, calls Calls) (Reply, error)
	// Traits is called several times in each turn, and must not block.
	Traits() Traits
}

// Traits is what others need to know of a runner. They ask for these, and never for its type. The zero value is valid.
type Traits struct {
	// Name names the agent's program or model to a person who stops a turn; "" for none.
	Name string
	// Longest is how long Run may take, unless a call takes longer; 0 if the runner has no bound of its own.
	Longest time.Duration

	// UsesModel says that each run asks a language model. So it costs money, and words things differently each time.
	UsesModel bool
	// Resumes says that a run goes on from the recorded steps of an earlier attempt; see Recording.
	Resumes bool
	// Journals says that it does so by running a program again from its start; see Request.Journal. Each mail has its own turn.
	Journals bool
	// OwnTools says that the agent can act outside without a call, as with a shell; see Calls.Acted.
	OwnTools bool
	// ResumesForFree says that the turn on a job's result spends nothing, and so need not wait at a cap.
	ResumesForFree bool
	// Reports says that the agent can report its version and instructions; see About.
	Reports bool

	// Check, if not nil, returns what the runner needs and this node lacks. It starts nothing.
	Check func(context.Context) error
	// Instructions, if not nil, names the model or agent, and returns what it is told before the turn.
	Instructions func(Request) (model, text string)
	// WithTask, if not nil, returns the same agent with another task.
	WithTask func(task string) Runner
	// Rejected, if not nil, reports whether a run failed with err because of what the model was asked, and not for want
	// of a model or of a budget.
	Rejected func(err error) bool
}

// Clipped is what is kept of d.
func (d Did) Clipped() Did {
	names := func(all []string) []string {
		kept := slices.Clone(all[:min(len(all), MaxDid)])
		for i, name := range kept {
			kept[i] = Clip(name, MaxToolName)
		}
		return kept
	}
	return Did{Clip(d.Account, MaxWhy), names(d.Tools), names(d.Skills)}
}
