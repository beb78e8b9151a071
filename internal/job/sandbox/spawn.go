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
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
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
func Check(ctx context.Context, spec events.SandboxSpec, secrets Secrets) error {
	program := subprocess.Program{Command: spec.Provider}
	if spec.Local() {
		program = subprocess.Program{Command: spec.Command, Limits: limits(spec)}
		if spec.Confine {
			program.Confined = &subprocess.Confinement{}
		}
		if spec.Network != nil {
			program.Network = &subprocess.Network{}
		}
	}
	_, noSecret := secrets.expand(ctx, spec)
	var noUser error
	program.User, noUser = user(spec)
	if err := errors.Join(noSecret, noUser, program.Check()); err != nil {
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
	folder := subprocess.Folder{Path: filepath.Join(l.Dir, ref.ID), Below: l.DataDir, Home: ref.Spec.Confine}
	if plan.Home, err = folder.Open(plan.User); err != nil {
		return plan, err
	}
	env.describe(ref, in)
	env.command["PWD"] = plan.Home.Work
	env.command["JOB_QUESTION_FILE"] = filepath.Join(plan.Home.Tmp, questionFile)
	env.command["JOB_USAGE_FILE"] = filepath.Join(plan.Home.Tmp, usageFile)
	plan.Env, plan.Secrets = append(plan.Home.Env, assignments(env.command)...), env.secrets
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
	if ref.Spec.Confine {
		l.confine(&plan)
	}

	control := l.control(ref.ID)
	return plan, errors.Join(
		plan.Home.Write(questionFile, nil), plan.Home.Write(usageFile, nil),
		os.RemoveAll(control), os.Mkdir(control, 0o700), storeJSON(filepath.Join(control, refFile), ref),
	)
}

// confine sets what the command of a plan sees on this node.
func (l *Local) confine(plan *launchPlan) {
	c := &subprocess.Confinement{Hidden: l.Hidden(), Own: plan.Home.All}
	plan.Confined = c
	if l.Frozen != nil {
		c.Frozen = l.Frozen()
	}

	if spec := plan.Ref.Spec; spec.Strict {
		c.Private, c.Shown, plan.Advice = l.Strict(spec.Read, c.Hidden)
	}

	// With a repository, the keeper starts a wrapper, which runs these two. If the command is missing, the keeper says so.
	if command, err := exec.LookPath(plan.Ref.Spec.Command[0]); err == nil {
		c.Shown = append(c.Shown, command)
	}
	c.Shown = append(c.Shown, setupFiles(plan.Ref.Spec.Setup)...)
	if plan.Checkout != nil {
		c.Shown = append(c.Shown, plan.Checkout.Git)
	}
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
