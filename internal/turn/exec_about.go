package turn

import (
	"encoding/json"
	"strings"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

const (
	maxVersion      = 128 // bytes
	maxInstructions = 10  // different ones that an attempt records
)

// about keeps what the program or service of one attempt reports about itself. A nil *about keeps nothing. Its methods
// may be called from any goroutine, and do not block.
type about struct {
	recorder *steps.Recorder
	hider    func() func(string) string // may be nil

	mu           sync.Mutex // guards what follows
	version      string     // the first that was reported
	instructions string     // the last that were recorded
	recorded     int
}

// speaksExec marks the runners whose agents can report about themselves.
type speaksExec interface{ speaksExec() bool }

func (Exec) speaksExec() bool    { return true }
func (Service) speaksExec() bool { return true }

// These embed an Exec only to start their programs.
func (CLI) speaksExec() bool { return false }
func (ACP) speaksExec() bool { return false }

// newAbout returns nil unless the runner's agent can report, and the fleet can store the report.
func (w *Worker) newAbout(r Runner) *about {
	runner, ok := r.(speaksExec)
	stored := w.Hooks.RecordsVersions != nil && w.Hooks.RecordsVersions()
	if !ok || !runner.speaksExec() || !stored {
		return nil
	}

	return &about{hider: w.Hooks.Hider}
}

// parse reads the field about of a line. It ignores what it cannot read, because earlier releases ignored the field.
func (a *about) parse(field json.RawMessage) (version, instructions string) {
	var report struct {
		Version      json.RawMessage `json:"version"`
		Instructions string          `json:"instructions"`
	}
	_ = json.Unmarshal(field, &report) // a field of the wrong type leaves the other set

	var number json.Number
	if json.Unmarshal(report.Version, &version) != nil && json.Unmarshal(report.Version, &number) == nil {
		version = number.String()
	}

	if a.hider != nil { // before the cut, because half of a secret is not recognized
		if hide := a.hider(); hide != nil {
			version = hide(version)
		}
	}

	return clip(strings.Join(strings.Fields(version), " "), maxVersion), report.Instructions
}

// take records what is new in the field about of a line.
func (a *about) take(field json.RawMessage) {
	if a == nil || field == nil {
		return
	}

	version, instructions := a.parse(field)
	step := events.TurnStep{Kind: events.StepInstructions}
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.version == "" {
		a.version = version
		step.Version = version
	}
	if instructions != "" && instructions != a.instructions && a.recorded < maxInstructions {
		a.instructions = instructions
		a.recorded++
		step.Text = instructions
	}

	if step.Version != "" || step.Text != "" {
		a.recorder.Add(step)
	}
}

// Version returns the version that the turn's program or service has reported so far, without secrets, or "".
func (t *Turn) Version() string {
	if t.about == nil {
		return ""
	}

	t.about.mu.Lock()
	defer t.about.mu.Unlock()

	return t.about.version
}
