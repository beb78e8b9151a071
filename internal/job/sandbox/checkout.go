package sandbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/noreply"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
	"github.com/seat-tenure/tenure/internal/lib/egress"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// maxReport is more than the wrapper writes, and leaves most of a result to the command.
const maxReport = MaxResult / 2

// Every binary that can be a keeper can be the wrapper of its command.
func init() {
	if len(os.Args) > 3 && os.Args[1] == wrapper.Arg {
		os.Exit(wrapper.Main(os.Args[2:]))
	}
}

// checkoutPlan is what a keeper needs to run its command in a checkout.
type checkoutPlan struct {
	Push    events.JobPush
	Subject string // see Input
	Secret  string // the token, or the key of the app
	Git     string
	Resume  bool // the node has written a wrapper.ResumeFile

	finishTaking func() // nil unless the keeper takes checkpoints
}

// checkout finds git and the secret of a spec's repository on this node. It returns nil if the spec has none.
func (get Secrets) checkout(ctx context.Context, repo *events.RepositorySpec, vars map[string]string) (*checkoutPlan, error) {
	if repo == nil {
		return nil, nil
	}

	git, noGit := gitmirror.FindGit()
	value, noSecret := get(ctx, cmp.Or(repo.Token, repo.AppKey))
	if err := errors.Join(noGit, noSecret); err != nil {
		return nil, err
	}

	value = strings.TrimSpace(value)
	if name := variableWith(vars, value); name != "" {
		return nil, fmt.Errorf("%s would give the command the repository's secret, with which it could push; remove it from sandbox.env", name)
	}

	return &checkoutPlan{Secret: value, Git: git}, nil
}

// telltales returns the longest line of each secret, which no commit may add. A short one could be there by chance.
func telltales(secrets []string) string {
	const shortest = 12

	var lines []string
	for _, s := range secrets {
		longest := strings.TrimSpace(slices.MaxFunc(strings.Split(s, "\n"), func(a, b string) int { return len(a) - len(b) }))
		if len(longest) >= shortest {
			lines = append(lines, longest)
		}
	}

	return strings.Join(lines, "\n")
}

// serveRepository lets the command read its repository at the proxy's own address, and puts the wrapper around it.
func (k *keeper) serveRepository(ctx context.Context, dir string, proxy *egress.Proxy, program *subprocess.Program) error {
	repo := *k.Ref.Spec.Repository
	forges := &forge.Clients{ReadOnly: true, Secret: func(context.Context, string) (string, error) { return k.Checkout.Secret, nil }}
	proxy.Own = &gitProxy{
		remote: repo.URL + ".git", other: proxy.Own, transport: http.DefaultTransport,
		token: func(ctx context.Context) (string, error) { return forges.Token(ctx, repo) },
	}

	command, err := exec.LookPath(program.Command[0]) // on the node's PATH, as without a repository
	if err != nil {
		return err
	}

	every := k.Ref.Spec.Checkpoint.Duration()
	if every > 0 && k.Checkout.Push.Ref != "" {
		k.Checkout.finishTaking = k.takeCheckpoints(ctx, dir)
	}

	plan, err := json.Marshal(wrapper.Plan{
		Git: k.Checkout.Git, URL: "http://" + proxy.Address().String() + gitPath, Seat: k.Ref.Seat, Dir: k.Home.Work, Tmp: k.Home.Tmp,
		Start: k.Checkout.Push.Start, Branch: strings.TrimPrefix(k.Checkout.Push.Ref, "refs/heads/"),
		Base: cmp.Or(k.Checkout.Push.Base, repo.Base), Setup: k.Ref.Spec.Setup,
		Every: every, Resume: k.Checkout.Resume, Pushed: k.Checkout.Push.Old != "", Subject: k.Checkout.Subject,
	})
	if err != nil {
		return err
	}

	// This binary is what opens the sandbox's network, so the path names it there even if the confinement hides its file.
	program.Command = append([]string{"/proc/self/exe", wrapper.Arg, string(plan), command}, program.Command[1:]...)

	return nil
}

// collect keeps the bundle of a command that has succeeded, and returns the launch's status.
func (k *keeper) collect(dir string, s Status) Status {
	if k.Checkout != nil && k.Checkout.finishTaking != nil {
		k.Checkout.finishTaking()
	}
	if s.State != Exited {
		return s
	}

	_, err := os.Lstat(filepath.Join(k.Home.Tmp, wrapper.UnreadyFile))
	switch {
	case err == nil && k.Checkout != nil && s.ExitCode != 0: // another launch may do better
		return Status{State: Missing, Stderr: s.Stderr, Why: "the repository could not be cloned, and `tenure job logs` says why"}
	case s.ExitCode != 0 && k.readFile(wrapper.SetupFile) != "":
		return withFailedSetup(s)
	case k.Checkout == nil:
		return s
	case k.Checkout.Push.Ref == "":
		s.Discarded = k.readFile(wrapper.ChangedFile) != ""
		return s
	}

	return k.collectWork(dir, s)
}

// collectWork is collect for a command whose work is to be pushed.
func (k *keeper) collectWork(dir string, s Status) Status {
	report, reported := k.readReport()
	if !reported && s.ExitCode != 0 { // the command itself has failed
		return s
	}

	var err error
	if !reported {
		err = errors.New("the sandbox left no report; its disk may be full")
	} else if report.Refusal == "" {
		err = k.keepBundle(dir)
	}
	if err != nil {
		report = wrapper.Failure(err)
	}

	return withReport(s, report)
}

func (k *keeper) readReport() (r wrapper.Report, found bool) {
	f, err := k.openFile(wrapper.ReportFile)
	if err != nil {
		return r, false
	}
	defer f.Close()

	err = json.NewDecoder(io.LimitReader(f, maxReport)).Decode(&r)
	r.Notes = prefix(k.hide(r.Notes), maxReport)

	return r, err == nil
}

// withReport returns the status of a command that has succeeded, with what the wrapper says about its work. The notes come
// first, because an open code block or comment in the command's text would swallow them.
func withReport(s Status, r wrapper.Report) Status {
	question := strings.TrimSpace(s.Question)
	if r.Idle && question == "" && noreply.Alone(s.Stdout) { // notes would make the holder post it
		return s
	}
	if question == "" && len(r.Notes)+len("\n\n")+len(strings.ToValidUTF8(s.Stdout, "\uFFFD")) > MaxResult {
		r.Notes = strings.TrimSpace(r.Notes + "\n\nThe command's output was too long, so its beginning is missing.")
	}

	if r.Refusal != "" {
		s.ExitCode = 1
		s.Unpushed = true
		s.Why = r.Refusal
		s.Stdout = cmp.Or(prefix(question, MaxResult), s.Stdout) // a failed launch has no question, and this one may be about the conflict
	}

	switch {
	case r.Notes == "":
	case question != "":
		s.Question = r.Notes + "\n\n" + question
	default:
		s.Stdout = r.Notes + "\n\n" + suffix(s.Stdout, MaxResult-len(r.Notes)-len("\n\n"))
	}

	return s
}
