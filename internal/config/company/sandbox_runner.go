package company

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// maxSandboxTasks is job.MaxOpen.
const maxSandboxTasks = 500

// readSandboxRunner reads the runner that hands all mail to the role's sandbox. Its settings are its prompt.
func (r *RunnerSpec) readSandboxRunner(n strictyaml.Place, runner strictyaml.Map) {
	r.kind = runners.Sandbox
	n.FieldsOr(func(string) string {
		return "write sandbox: {} here, and move this key into the role's own sandbox, beside runner"
	})
	if timeout, has := runner.Get("timeout"); has {
		timeout.Refuse("does not limit a sandbox", "move it into the role's sandbox")
	}

	prompt, has := runner.Get("prompt")
	if !has {
		return
	}

	text := readPrompt(prompt)
	if len(text) > maxSandboxText { // half of a brief
		prompt.Refuse(fmt.Sprintf("has %d bytes, and at most %d are allowed", len(text), maxSandboxText), "shorten it, so that a brief has room for the task")
	}
	r.settings = text
}

// toolless names a runner that has no agent to call tools.
func (r RunnerSpec) toolless() string {
	if r.kind == runners.Sandbox {
		return "a sandbox runner"
	}

	return "an echo"
}

// checkToolless checks which jobs a runner without tools is given.
func (r *Role) checkToolless(fields strictyaml.Map) {
	why := r.Runner.toolless() + " calls no tools"
	switch {
	case r.Runner.kind == runners.Sandbox:
		fields.Require("sandbox", "write sandbox: {command: [program, argument]} beside runner")
		refuseProgram(fields, why, "approve", "escalate_to")
		if n, has := fields.Get("concurrency"); has && r.Concurrency > maxSandboxTasks {
			n.Refuse(fmt.Sprintf("is above the %d jobs that a seat can have open", maxSandboxTasks), "lower it; further tasks wait in the mailbox")
		}
	case !r.Runner.Traits().Tools:
		refuseProgram(fields, why, "approve", "sandbox")
	}
}
