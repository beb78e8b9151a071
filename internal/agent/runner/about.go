package runner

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

// About keeps what the program or service of one attempt reports about itself. A nil *About keeps nothing. Its methods
// may be called from any goroutine, and do not block.
type About struct {
	Recorder *steps.Recorder            // is set before the run; nil: nothing is recorded
	Hider    func() func(string) string // returns what removes secrets from a version; it and its result may be nil

	mu           sync.Mutex // guards what follows
	version      string     // the first that was reported
	instructions string     // the last that were recorded
	recorded     int
}

// parse reads the field about of a line. It ignores what it cannot read, because earlier releases ignored the field.
func (a *About) parse(field json.RawMessage) (version, instructions string) {
	var report struct {
		Version      json.RawMessage `json:"version"`
		Instructions string          `json:"instructions"`
	}
	_ = json.Unmarshal(field, &report) // a field of the wrong type leaves the other set

	var number json.Number
	if json.Unmarshal(report.Version, &version) != nil && json.Unmarshal(report.Version, &number) == nil {
		version = number.String()
	}

	if a.Hider != nil { // before the cut, because half of a secret is not recognized
		if hide := a.Hider(); hide != nil {
			version = hide(version)
		}
	}

	return Clip(strings.Join(strings.Fields(version), " "), maxVersion), report.Instructions
}

// Take records what is new in the field about of a line.
func (a *About) Take(field json.RawMessage) {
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
		a.Recorder.Add(step)
	}
}

// Version returns the version that the program or service has reported so far, without secrets, or "".
func (a *About) Version() string {
	if a == nil {
		return ""
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	return a.version
}
