package tool

import (
	"encoding/json"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// Names of the tools that wait for several seats, and for a time.
const (
	NameAskAll = "ask_all"
	NameWait   = "wait"
)

// Asks reports whether a tool sends questions. A call of it is recorded as one that acts, and ends the turn if it succeeds.
func Asks(name string) bool { return name == NameAsk || name == NameAskAll }

// AskAllArgs are the arguments of the tool ask_all.
type AskAllArgs struct {
	Questions []Question `json:"questions" jsonschema:"1 to 32, each to a seat"`
	Within    *float64   `json:"within,omitempty" jsonschema:"seconds after which to go on without the missing answers"`
}

// Check returns the refusal of a call of the named tool that has these questions, or nil.
func (a AskAllArgs) Check(name string, run Run) error {
	if n := len(a.Questions); n == 0 || n > job.MaxQuestions {
		return Refuse(name, "questions: there are %d; write 1 to %d", n, job.MaxQuestions)
	}

	for _, q := range a.Questions {
		if err := q.check(name, run); err != nil {
			return err
		}
	}

	return nil
}

// ReadQuestions reads the arguments of a tool that Asks. The error is a refusal.
func ReadQuestions(name string, raw json.RawMessage) (args AskAllArgs, _ error) {
	into := any(&args)
	if name == NameAsk {
		args.Questions = make([]Question, 1)
		into = &args.Questions[0]
	}
	if err := read(raw, into); err != nil {
		return AskAllArgs{}, Refuse(name, "%w", err)
	}

	return args, nil
}

// StartedJob reports whether the result of a call is the id of a job.
func StartedJob(value json.RawMessage) bool {
	var result struct{ ID string }
	_ = json.Unmarshal(value, &result) // other results have no id
	_, is := events.JobKey(result.ID)

	return is
}
