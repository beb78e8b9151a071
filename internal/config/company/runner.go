package company

import (
	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// Traits returns what kind of runner this is. One that names no kind, as in a document with problems, is taken for a
// program, for which every key of a role is allowed.
func (r RunnerSpec) Traits() runners.Traits {
	name := r.kind
	switch {
	case name != "":
	case len(r.Exec.Program) > 0:
		name = runners.Exec
	case r.Agent.Name != "":
		if t, ok := runners.Named(r.Agent.Name); ok && t.Program && t.Model {
			return t
		}
		name = runners.CLI // Agents can be added to
	case r.Model.Prompt != "":
		name = runners.Model
	case r.Echo:
		name = runners.Echo
	}
	if t, ok := runners.Named(name); ok {
		t.Tokens = t.Tokens || r.Exec.Proxied()
		return t
	}
	return runners.Traits{Program: true, Tools: true}
}

// Settings returns what the kind's own parser has read, or nil if the kind has fields in RunnerSpec.
func (r RunnerSpec) Settings() any { return r.settings }

// readSettings reads the value of a key whose kind has a parser of its own.
func (r *RunnerSpec) readSettings(n strictyaml.Place, key string) {
	row, _ := runners.WithKey(key)
	r.kind = row.Name
	if value, ok := n.JSON(MaxArg); ok {
		var err error
		if r.settings, err = row.Parse(value); err != nil {
			n.Refuse(err.Error(), "correct it, or choose another runner")
		}
	}
}

// program returns what runs the role's turns and its arguments, nil for a model or an echo.
func (r Role) program() []string {
	switch agent := r.Runner.Agent; {
	case len(agent.Command) > 0, agent.Name == OtherAgent:
		return agent.Command
	case agent.Name != "":
		return []string{agent.Name}
	}
	return r.Runner.Exec.Program
}
