// Package runners describes each kind of runner once. Other code asks for a trait, never for a kind.
//
// It has only the table. The interface Runner and the built-in runners are in and below internal/agent/runner, and
// internal/node/runners.go constructs them.
package runners

import (
	"encoding/json"
	"slices"
)

// Traits describe a kind of runner.
type Traits struct {
	Name string
	Key  string // that chooses it in a role's runner; kinds may share one

	Program  bool   // it starts a program on the node
	Remote   bool   // its agent runs on machines that the node does not control
	Model    bool   // it asks a language model, so it costs money and words things differently each time
	Tools    bool   // it can call the seat's tools
	Tokens   bool   // it reports the tokens that its model used
	Cost     bool   // it reports what they cost
	Provider string // of its model, as OpenTelemetry names it; "" if the kind does not tell

	FolderOnly bool // its session is its working folder, and nothing else
	Relays     bool // it replies with a job's result as it is

	// Parse reads the value of Key, for company.RunnerSpec.Settings. It is nil for the kinds that package company reads itself.
	Parse func(value json.RawMessage) (settings any, err error)
}

// The names of the kinds.
const (
	Exec       = "exec"
	Service    = "service"
	ClaudeCode = "claude-code"
	Codex      = "codex"
	CLI        = "cli"
	ACP        = "acp"
	Model      = "model"
	Sandbox    = "sandbox"
	Echo       = "echo"
)

var table = []Traits{
	{Name: Exec, Key: "exec", Program: true, Tools: true, FolderOnly: true},
	{Name: ClaudeCode, Key: "agent", Program: true, Model: true, Tools: true, Tokens: true, Cost: true, Provider: "anthropic"},
	{Name: Codex, Key: "agent", Program: true, Model: true, Tools: true, Tokens: true, Provider: "openai"},
	{Name: CLI, Key: "cli", Program: true, Model: true, Tools: true, FolderOnly: true},
	{Name: ACP, Key: "acp", Program: true, Model: true, Tools: true, Tokens: true},
	{Name: Service, Key: "service", Remote: true, Tools: true},
	{Name: Model, Key: "model", Model: true, Tools: true, Tokens: true, Provider: "openai"},
	{Name: Sandbox, Key: "sandbox", Relays: true},
	{Name: Echo, Key: "echo"},
}

// Add adds a row. It must be called from an init function.
func Add(t Traits) { table = append(table, t) }

// Named returns the kind with that name.
func Named(name string) (Traits, bool) {
	return find(func(t Traits) bool { return t.Name == name })
}

// WithKey returns the first kind that key chooses.
func WithKey(key string) (Traits, bool) {
	return find(func(t Traits) bool { return t.Key == key })
}

func find(match func(Traits) bool) (Traits, bool) {
	if i := slices.IndexFunc(table, match); i >= 0 {
		return table[i], true
	}
	return Traits{}, false
}

// Keys returns the keys that choose a kind, in the order of the table.
func Keys() (keys []string) {
	for _, t := range table {
		if !slices.Contains(keys, t.Key) {
			keys = append(keys, t.Key)
		}
	}
	return keys
}
