package sandbox

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/platform"
)

const (
	verbTimeout = time.Minute
	// StartTakes is how long a provider's start may take. It goes on if its node dies, and no witness waits for it.
	StartTakes = verbTimeout
	// maxResponse leaves room for a provider that returns much more output than is kept.
	maxResponse = 8 << 20
	// pipeTimeout is how long to wait for the end of a provider's output after it has exited. A process that it
	// left running may hold the pipes open.
	pipeTimeout = time.Second
)

var errResponseTooLong = fmt.Errorf("it printed more than %d MiB; have it return only the end of stdout and stderr", maxResponse>>20)

// Program is the Provider that runs the program a spec names, once for each verb.
type Program struct{ Secrets Secrets }

type request struct {
	Sandbox    string            `json:"sandbox"`
	Launch     int               `json:"launch"`
	Command    []string          `json:"command,omitempty"`
	Env        map[string]string `json:"env,omitempty"`
	Stdin      *string           `json:"stdin,omitempty"`
	TTLSeconds int64             `json:"ttl_seconds,omitempty"`
}

type response struct {
	Status
	ExitCode *int   `json:"exit_code"` // an absent code must not read as success
	Error    string `json:"error"`
}

func seconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

// Start implements Provider.
func (p Program) Start(ctx context.Context, ref Ref, in Input) error {
	env, err := p.Secrets.expand(ctx, ref.Spec)
	if err == nil {
		_, err = exec.LookPath(ref.Spec.Provider[0])
	}
	if err != nil {
		return &StartError{err.Error()}
	}
	env.describe(ref, in)
	_, err = call(ctx, ref, env, "start", request{
		Command: ref.Spec.Command, Env: env.command, Stdin: &in.Stdin, TTLSeconds: seconds(ref.Spec.LostAfter.Duration()),
	})
	return err
}

// Poll implements Provider.
func (p Program) Poll(ctx context.Context, ref Ref, ttl time.Duration) (Status, error) {
	env, err := p.Secrets.expand(ctx, ref.Spec) // the command's secrets too, to redact them
	if err != nil {
		return Status{}, err
	}
	return call(ctx, ref, env, "poll", request{TTLSeconds: seconds(ttl)})
}

// Stop implements Provider.
func (p Program) Stop(ctx context.Context, ref Ref) error {
	ref.Spec.Env = nil // a secret that only the command needed may be gone
	env, err := p.Secrets.expand(ctx, ref.Spec)
	if err == nil {
		_, err = call(ctx, ref, env, "stop", request{})
	}
	return err
}

func call(ctx context.Context, ref Ref, env environment, verb string, req request) (status Status, err error) {
	req.Sandbox, req.Launch = ref.ID, ref.Launch
	redact := newRedactor(env.secrets)
	stderr := redact.tail(maxWhy)
	out, err := run(ctx, ref.Spec.Provider, verb, env.provider, req, stderr)
	summary := fmt.Sprint(err)
	if err == nil {
		summary = "its response is an error, or is not valid"
		status, err = parseResponse(verb, out, redact)
	} else if said := strings.TrimSpace(stderr.String()); said != "" {
		err = fmt.Errorf("%w; its stderr ends with %q", err, suffix(said, 300))
	}
	if err != nil {
		what := "provider " + ref.Spec.Provider[0] + " " + verb
		return Status{}, logsafe.Summarize(fmt.Errorf("%s: %w", what, err), what+": "+summary)
	}
	return status, nil
}

// run runs a provider and returns its stdout. It does not use package subprocess, which ends all that a program leaves
// running: a provider may host its sandboxes on this machine.
func run(ctx context.Context, provider []string, verb string, env map[string]string, req request, stderr *tail) ([]byte, error) {
	stdin, err := json.Marshal(req)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, verbTimeout)
	defer cancel()
	stdout := &cappedBuffer{overflow: cancel}
	cmd := exec.CommandContext(ctx, provider[0], append(slices.Clone(provider[1:]), verb)...)
	cmd.Env = append(inheritedEnv(), assignments(env)...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(append(stdin, '\n')), stdout, stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if verb != "start" { // a start that outlives its node saves the job
		platform.KillWithParent(cmd.SysProcAttr)
		runtime.LockOSThread() // the signal is tied to the thread
		defer runtime.UnlockOSThread()
	}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = pipeTimeout
	switch err := cmd.Run(); {
	case stdout.full:
		return nil, errResponseTooLong
	case err == nil || errors.Is(err, exec.ErrWaitDelay):
		return stdout.data, nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("it did not answer in time: %w", ctx.Err())
	default:
		return nil, err
	}
}

// parseResponse checks what a provider printed. Only poll has a status.
func parseResponse(verb string, out []byte, redact redactor) (Status, error) {
	var r *response
	if err := json.Unmarshal(out, &r); err != nil || r == nil {
		if wrong := (*json.UnmarshalTypeError)(nil); errors.As(err, &wrong) && wrong.Field != "" {
			return Status{}, fmt.Errorf("%s has the wrong type; print a JSON %s", wrong.Field, wrong.Type.Kind())
		}
		return Status{}, fmt.Errorf("it printed %q; print one JSON object to stdout, and all else to stderr", prefix(redact.hide(string(out)), 200))
	}
	switch why := prefix(redact.hide(r.Error), maxWhy); {
	case why != "" && verb == "start":
		return Status{}, &StartError{why}
	case why != "":
		return Status{}, errors.New(why)
	case verb != "poll":
		return Status{}, nil
	case r.State == Exited && r.ExitCode == nil:
		return Status{}, errors.New("the state exited needs an exit_code")
	case r.State == Exited:
		r.Status.ExitCode = *r.ExitCode
	case r.State == Running:
		r.Stderr = redact.wholeLines(r.Stderr)
	case r.State != Missing:
		return Status{}, fmt.Errorf("%q is not a state; print running, exited or missing", prefix(redact.hide(string(r.State)), 50))
	}
	return redact.sanitize(r.Status), nil
}

// cappedBuffer collects up to maxResponse bytes.
type cappedBuffer struct {
	data     []byte
	full     bool
	overflow func()
}

func (b *cappedBuffer) Write(p []byte) (int, error) {
	if b.full = len(b.data)+len(p) > maxResponse; b.full {
		b.overflow()
		return 0, errResponseTooLong
	}
	b.data = append(b.data, p...)
	return len(p), nil
}
