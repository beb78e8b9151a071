package sandbox

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/child"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/mirror"
	"github.com/seat-tenure/tenure/internal/support/egress"
)

//go:embed checkout.sh
var checkoutScript string

// unreadyFile is in the command's temporary directory while the repository is being cloned.
const unreadyFile = "job-unready"

// checkoutPlan is what a keeper needs to run its command in a checkout.
type checkoutPlan struct {
	Push   events.JobPush
	Secret string // the token, or the key of the app
	Git    string
}

// checkout finds git and the secret of a spec's repository on this node. It returns nil if the spec has none.
func (get Secrets) checkout(ctx context.Context, repo *events.RepositorySpec, vars map[string]string) (*checkoutPlan, error) {
	if repo == nil {
		return nil, nil
	}

	git, noGit := mirror.FindGit()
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

// serveRepository lets the command read its repository at the proxy's own address, and wraps it in checkout.sh.
func (k *keeper) serveRepository(proxy *egress.Proxy, program *child.Program) error {
	repo := *k.Ref.Spec.Repository
	forges := &forge.Clients{ReadOnly: true, Secret: func(context.Context, string) (string, error) { return k.Checkout.Secret, nil }}
	proxy.Own = &gitProxy{
		remote: repo.URL + ".git", other: proxy.Own, transport: http.DefaultTransport,
		token: func(ctx context.Context) (string, error) { return forges.Token(ctx, repo) },
	}

	command, err := exec.LookPath(program.Command[0]) // on the node's PATH, as without a repository
	push := k.Checkout.Push
	program.Command = append([]string{
		"sh", "-c", checkoutScript, "tenure", k.Checkout.Git, "http://" + proxy.Address().String() + gitPath,
		push.Start, strings.TrimPrefix(push.Ref, "refs/heads/"), filepath.Join(k.Home.Tmp, bundleFile), filepath.Join(k.Home.Tmp, unreadyFile),
		command,
	}, program.Command[1:]...)

	return err
}

// collect keeps the bundle of a command that has succeeded, and returns the launch's status.
func (k *keeper) collect(dir string, s Status) Status {
	if k.Checkout == nil || s.State != Exited {
		return s
	}

	if _, err := os.Lstat(filepath.Join(k.Home.Tmp, unreadyFile)); err == nil && s.ExitCode != 0 { // another launch may do better
		return Status{State: Missing, Stderr: s.Stderr, Why: "the repository could not be cloned, and `tenure job logs` says why"}
	}
	if s.ExitCode != 0 || k.Checkout.Push.Ref == "" {
		return s
	}

	if err := k.keepBundle(dir); err != nil {
		s.ExitCode = 1
		s.Why = err.Error()
	}

	return s
}
