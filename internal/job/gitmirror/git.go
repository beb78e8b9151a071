package gitmirror

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/platform"
)

const (
	maxOutput = 1 << 20
	maxError  = 1000

	versionTimeout = 30 * time.Second
)

// inherited are the only variables of the node that git gets, in either case.
var inherited = []string{"PATH", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"}

// settings are all that git has. It reads none of the machine or its user.
var settings = []string{
	"core.hooksPath=" + os.DevNull,
	"core.fsync=committed,reference",
	"http.followRedirects=false", // a redirect would get the token
	"http.lowSpeedLimit=1", "http.lowSpeedTime=60",
	"gc.autoDetach=false", "maintenance.autoDetach=false",
}

// Authorization returns the header with which git sends a token to GitHub or Gitea.
func Authorization(token string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte("x-access-token:"+token))
}

// fitGits has the paths whose version was checked. A failure is not kept, so that an upgrade of git needs no restart.
var fitGits sync.Map

// FindGit returns the path of git, or says that this node lacks one that is new enough.
func FindGit() (string, error) {
	const need = "a role with a repository needs git 2.31 or newer"
	path, err := exec.LookPath("git")
	if err != nil {
		return "", errors.New(need + "; install it on this node")
	}
	if _, fit := fitGits.Load(path); fit {
		return path, nil
	}

	version, err := versionOf(path)
	if err != nil {
		return "", fmt.Errorf("%s, and %s does not run: %w", need, path, err)
	}
	if tooOld(version) {
		return "", fmt.Errorf("%s, and %s is %s; upgrade it on this node", need, path, version)
	}
	fitGits.Store(path, true)

	return path, nil
}

// versionOf returns what git prints as its version.
func versionOf(path string) (string, error) {
	var output head
	cmd := exec.Command(path, "version") //nolint:noctx // a timer ends it
	cmd.Env = git{}.environ()
	cmd.Stdout = &output
	cmd.WaitDelay = time.Second
	if err := cmd.Start(); err != nil {
		return "", err
	}

	defer time.AfterFunc(versionTimeout, func() { _ = cmd.Process.Kill() }).Stop()
	err := cmd.Wait()

	return strings.TrimSpace(string(output)), err
}

// tooOld reports whether git's version is before 2.31, which ignores settings in the environment, and so the token.
func tooOld(version string) bool {
	var major, minor int
	_, err := fmt.Sscanf(version, "git version %d.%d", &major, &minor)

	return err == nil && slices.Compare([]int{major, minor}, []int{2, 31}) < 0
}

// git runs commands in one bare clone.
type git struct {
	dir, remote, token string
	staged             string // if not "", the folder that takes new objects
	stdin              []byte // for run
}

func (g git) environ() []string {
	env := slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return !slices.Contains(inherited, strings.ToUpper(name))
	})
	env = append(env, "GIT_DIR="+g.dir, "GIT_CONFIG_NOSYSTEM=1", "GIT_TERMINAL_PROMPT=0", "GIT_LITERAL_PATHSPECS=1", "LC_ALL=C")

	if file := os.Getenv("SSL_CERT_FILE"); file != "" { // as for the node's own requests
		env = append(env, "GIT_SSL_CAINFO="+file)
	}
	if g.staged != "" { // a small bundle can unpack into a huge object
		env = append(env, "GIT_OBJECT_DIRECTORY="+g.staged, "GIT_ALTERNATE_OBJECT_DIRECTORIES=objects", fmt.Sprintf("GIT_ALLOC_LIMIT=%dm", maxObjectMiB))
	}

	// In the environment, because every user of the machine can read a program's arguments.
	all := append(slices.Clip(settings), "http.extraHeader=Authorization: "+Authorization(g.token))
	for i, setting := range all {
		key, value, _ := strings.Cut(setting, "=")
		env = append(env, fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", i, key), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", i, value))
	}

	return append(env, fmt.Sprint("GIT_CONFIG_COUNT=", len(all)))
}

// run returns the output of a command, also if that fails.
func (g git) run(ctx context.Context, args ...string) (string, error) {
	var stdout head
	cmd, explain := g.command(ctx, args...)
	cmd.Stdin = bytes.NewReader(g.stdin)
	cmd.Stdout = &stdout

	err := cmd.Run()
	if err != nil {
		err = explain(err)
	} else if len(stdout) == maxOutput {
		err = fmt.Errorf("git %s: its output is too long", args[0])
	}

	return strings.TrimSpace(string(stdout)), err
}

// scan runs a command that prints any number of items, each of which ends with a NUL. each gets the first maxOutput bytes of one.
func (g git) scan(ctx context.Context, each func(item []byte), args ...string) error {
	cmd, explain := g.command(ctx, args...)
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return explain(err)
	}

	// Before Wait, since the time that each takes after git has ended would otherwise count against WaitDelay.
	_, err = io.Copy(&splitter{each: each}, stdout)
	if err := cmp.Or(cmd.Wait(), err); err != nil {
		return explain(err)
	}

	return nil
}

// command prepares a git. Once that has ended, explain adds what it has said to an error.
func (g git) command(ctx context.Context, args ...string) (_ *exec.Cmd, explain func(error) error) {
	var stderr head
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir = g.dir
	cmd.Env = g.environ()
	cmd.Stderr = &stderr

	// git leaves the network to its children, which have to end with it.
	cmd.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{Setpgid: true})
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second

	return cmd, func(err error) error {
		return fmt.Errorf("git %s: %w: %s", args[0], cmp.Or(context.Cause(ctx), err), g.quotable(string(stderr)))
	}
}

// quotable makes git's output fit for a reply: one short line, without the token and the node's folders.
func (g git) quotable(output string) string {
	output = secret.Hide(g.token, strings.TrimPrefix(Authorization(g.token), "Basic "))(output)
	output = strings.ReplaceAll(output, filepath.Dir(g.dir), "…")

	return events.Shorten(strings.Join(strings.Fields(strings.ToValidUTF8(output, "?")), " "), maxError)
}

// ask runs a command that says no with exit code 1.
func (g git) ask(ctx context.Context, args ...string) (output string, yes bool, err error) {
	output, err = g.run(ctx, args...)
	if exitCode(err) == 1 {
		return "", false, nil
	}

	return output, err == nil, err
}

// exitCode returns the code with which git has failed, or -1 if it has not exited by itself.
func exitCode(err error) int {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}

	return -1
}

// resolve returns the commit that a ref or an object's id stands for, or "" if there is none.
func (g git) resolve(ctx context.Context, name string) (string, error) {
	commit, _, err := g.ask(ctx, "rev-parse", "--quiet", "--verify", name+"^{commit}")
	return commit, err
}

func (g git) descends(ctx context.Context, commit, from string) (bool, error) {
	_, yes, err := g.ask(ctx, "merge-base", "--is-ancestor", from, commit)
	return yes, err
}

// head is a writer that keeps its first maxOutput bytes.
type head []byte

func (h *head) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), maxOutput-len(*h))]...)
	return len(p), nil
}

// splitter is the writer of scan.
type splitter struct {
	each func([]byte)
	item head // the one that has not ended yet
}

func (s *splitter) Write(p []byte) (int, error) {
	for rest := p; ; {
		part, after, ended := bytes.Cut(rest, []byte{0})
		_, _ = s.item.Write(part) // it never fails
		if !ended {
			return len(p), nil
		}

		s.each(s.item)
		s.item = s.item[:0]
		rest = after
	}
}
