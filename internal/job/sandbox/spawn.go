package sandbox

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/platform"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func limits(spec events.SandboxSpec) subprocess.Limits {
	return subprocess.Limits{Memory: spec.Memory, CPU: spec.CPU, Processes: spec.Processes}
}

func user(spec events.SandboxSpec) (*subprocess.User, error) {
	if spec.User == "" {
		return nil, nil
	}
	return subprocess.FindUser(spec.User)
}

// Check returns what this node lacks to launch such a sandbox, or nil.
func Check(ctx context.Context, spec events.SandboxSpec, secrets Secrets, seat isolation.Seat) error {
	_, noSecret := secrets.expand(ctx, spec)
	as, noUser := user(spec)
	program := subprocess.Program{Command: spec.Command, User: as, Limits: limits(spec)}
	if spec.Network != nil {
		program.Network = &subprocess.Network{}
	}
	if !spec.Local() { // a provider is the operator's own program
		program = subprocess.Program{Command: spec.Provider, User: as}
		seat = isolation.Seat{}
	}

	noStart := seat.Check(program, isolation.Program{Mounts: isolation.Mounts(spec.Command)})
	if err := errors.Join(noSecret, noUser, noStart); err != nil {
		return fmt.Errorf("the sandbox's %s cannot run here: %w", program.Command[0], err)
	}
	return nil
}

// prepare creates the directories and files of a launch.
func (l *Local) prepare(ctx context.Context, ref Ref, in Input) (launchPlan, error) {
	plan := launchPlan{Ref: ref, Stdin: in.Stdin}
	env, err := l.Secrets.expand(ctx, ref.Spec)
	if err != nil {
		return plan, err
	}
	if plan.User, err = user(ref.Spec); err != nil {
		return plan, err
	}
	var seat isolation.Seat
	if l.Isolation != nil {
		seat = l.Isolation(ref.Seat, ref.Spec)
	}
	isolated, err := seat.Isolates(ref.Spec.Command, plan.User)
	if err != nil {
		return plan, err
	}
	folder := subprocess.Folder{Path: filepath.Join(l.Dir, ref.ID), Below: l.DataDir, Home: isolated}
	if plan.Home, err = folder.Open(plan.User); err != nil {
		return plan, err
	}
	env.describe(ref, in)
	env.command["PWD"] = plan.Home.Work
	env.command["JOB_QUESTION_FILE"] = filepath.Join(plan.Home.Tmp, questionFile)
	env.command["JOB_USAGE_FILE"] = filepath.Join(plan.Home.Tmp, usageFile)
	plan.Env = append(plan.Home.Env(), assignments(env.command)...)
	plan.Secrets = env.secrets
	if env.model != nil {
		plan.Model = env.model
		plan.Model.Room = in.Room
		plan.PollWithin = cmp.Or(in.PollWithin.Duration(), minPollWithin)
		plan.Secrets = append(plan.Secrets, env.model.Secrets...)
	}
	if env.checkout != nil {
		plan.Checkout = env.checkout
		plan.Checkout.Push = in.Push
		plan.Checkout.Subject = in.Subject
		plan.Env = append(plan.Env, wrapper.SecretsVariable+"="+telltales(env.secrets))
		plan.Secrets = append(plan.Secrets, env.checkout.Secret)
	}
	if plan.Checkout != nil && in.Push.Ref != "" && len(in.Checkpoint) > 0 {
		plan.Checkout.Resume = true
		if err := plan.Home.Write(wrapper.ResumeFile, in.Checkpoint); err != nil {
			return plan, err
		}
	}
	if isolated {
		if err := plan.confine(seat); err != nil {
			return plan, err
		}
	}

	control := l.control(ref.ID)
	return plan, errors.Join(
		plan.Home.Write(questionFile, nil), plan.Home.Write(usageFile, nil),
		os.RemoveAll(control), os.Mkdir(control, 0o700), durable.WriteJSON(filepath.Join(control, refFile), ref),
	)
}

// confine sets what the command of a plan sees on this node, and what it borrows from the node's user.
func (p *launchPlan) confine(seat isolation.Seat) error {
	spec := p.Ref.Spec
	program := isolation.Program{Command: spec.Command, Mounts: isolation.Mounts(spec.Command)}
	borrowed := seat.Variables()
	if agent := seat.Agent(spec.Command, assignments(spec.Env), p.Home.Home); !seat.Apart() && agent.Layout.Var != "" {
		vars, err := agent.Layout.Scratch(p.Home.Home, agent.Usual, nil) // the next launch may continue the agent's session
		if err != nil {
			return err
		}
		program = agent.Program(spec.Command)
		borrowed = append(borrowed, agent.Vars...)
		var lent []string
		p.Login, lent = seat.Lend(agent, session.ScratchState(p.Home.Home), nil)
		p.Env = slices.Concat(p.Env, vars, lent)
	}
	p.Env = append(borrowed, p.Env...)

	seat.LinkShown(p.Home.Home)
	program.Own = p.Home.All()
	program.Read = spec.Read
	program.Published = spec.Repository != nil || spec.Strict
	program.Also = spec.Setup
	p.Confined = seat.Confine(program)
	if p.Checkout != nil { // the keeper then starts a wrapper, which runs git
		p.Confined.Shown = append(p.Confined.Shown, p.Checkout.Git)
	}
	p.Advice = seat.Unshown(spec.Read)

	return nil
}

// spawn starts a keeper and returns once its command runs. After an error nothing runs.
func spawn(ctx context.Context, dir string, plan launchPlan) (*os.Process, error) {
	input, err := json.Marshal(plan)
	if err != nil {
		return nil, err
	}
	// This path names the running binary even after an upgrade has replaced the file.
	args := append(scope(ctx), platform.Executable(fmt.Sprintf("/proc/%d/exe", os.Getpid())), keeperArg, dir)
	cmd := &exec.Cmd{Path: args[0], Args: args, Env: plan.keeperEnv(), Stdin: bytes.NewReader(input), SysProcAttr: &syscall.SysProcAttr{Setsid: true}}
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	defer stdout.Close()
	defer time.AfterFunc(verbTimeout, func() { _ = cmd.Process.Kill() }).Stop()
	why := "the sandbox's keeper ended before it started the command"
	if _ = json.NewDecoder(stdout).Decode(&why); why != "" {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		return nil, errors.New(why)
	}
	return cmd.Process, nil
}

// scope returns the command prefix that moves a keeper into a systemd scope of its own, so that it survives a
// stop of the node's service. It returns nil where that does not work.
func scope(ctx context.Context) []string {
	path, err := exec.LookPath("systemd-run")
	if _, notBooted := os.Stat("/run/systemd/system"); err != nil || notBooted != nil {
		return nil
	}
	args := []string{path, "--scope", "--quiet", "--collect", "--no-ask-password"}
	if os.Geteuid() != 0 {
		args = append(args, "--user")
	}
	ctx, cancel := context.WithTimeout(ctx, keeperTimeout)
	defer cancel()
	if exec.CommandContext(ctx, path, append(args[1:], "true")...).Run() != nil {
		return nil
	}
	return args
}
