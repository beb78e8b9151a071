package node_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/node"
)

const publishingDoc = placingDoc + `    confine: bwrap
    network: none
    repository: {url: "` + forgetest.GitHubRepository + `", api: github, token: forge, label: ` + forgetest.Label + `, poll: 5s}
archive: {}
`

// The task and the branch of the first issue. A task is named for its conversation.
const (
	firstIssue  = "team/shop#1"
	firstBranch = "refs/heads/tenure/dev/1"
)

// anyForge has one mock answer for every host, so that a role can move to a repository with the same name and issues.
type anyForge struct{ *forgetest.GitHub }

func (f anyForge) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host = "github.example"
	return f.GitHub.RoundTrip(r)
}

// A gitHook takes a step of git by calling do, or fails.
type gitHook func(p events.JobPush, do func() error) error

// publishingDesk is a placingDesk whose seat has a repository. It begins with the command for the first issue running on b.
type publishingDesk struct {
	*placingDesk
	hub    *forgetest.GitHub
	remote mirrortest.Remote
	issue  *forgetest.Issue

	gitMu sync.Mutex
	hooks map[string]gitHook // by step
	steps map[string]int     // how often each was begun
}

func atPublishingDesk(t *testing.T, test func(*testing.T, *publishingDesk)) {
	t.Helper()
	t.Parallel()
	secrets := t.TempDir()
	if err := os.WriteFile(filepath.Join(secrets, "forge"), []byte(forgetest.Token), 0o600); err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		d := &publishingDesk{hub: forgetest.NewGitHub(t), hooks: map[string]gitHook{}, steps: map[string]int{}}
		d.placingDesk = newPlacingDesk(t, publishingDoc, func(g *node.Given) {
			g.Secrets.Dir = secrets
			g.ForgeTransport = anyForge{d.hub}
			g.Git = mirrortest.Git{Remote: &d.remote, Around: d.git}
		})

		d.issue = d.label()
		d.expectRunning("b:" + firstIssue)
		test(t, d)
	})
}

func (d *publishingDesk) git(step string, p events.JobPush, do func() error) error {
	d.gitMu.Lock()
	d.steps[step]++
	hook := d.hooks[step]
	d.gitMu.Unlock()

	if hook == nil {
		return do()
	}

	return hook(p, do)
}

func (d *publishingDesk) on(step string, hook gitHook) {
	d.gitMu.Lock()
	defer d.gitMu.Unlock()
	d.hooks[step] = hook
}

func (d *publishingDesk) failAt(step string, err error) {
	d.on(step, func(events.JobPush, func() error) error { return err })
}

func (d *publishingDesk) begun(step string) int {
	d.gitMu.Lock()
	defer d.gitMu.Unlock()
	return d.steps[step]
}

// during calls begin, and then act between the next such step and its answer.
func (d *publishingDesk) during(step string, begin, act func()) {
	over := make(chan struct{})
	defer close(over)
	d.on(step, func(_ events.JobPush, do func() error) error {
		defer func() { <-over }()
		return do()
	})

	before := d.begun(step)
	begin()
	d.Until(func() bool { return d.begun(step) > before })
	d.on(step, nil)
	act()
}

// label opens an issue, and waits for its job.
func (d *publishingDesk) label() *forgetest.Issue {
	issue := d.hub.Add(forgetest.Issue{By: "ada", Title: "A bug", Body: "The cart is empty."})
	d.hub.SetLabel(issue, "ada")
	d.awaitJob(fmt.Sprint("team/shop#", issue.Number))

	return issue
}

// comment asks for more work on the first issue, and waits until that runs.
func (d *publishingDesk) comment() {
	d.hub.Comment(d.issue, "ada", "Add a test.")
	d.awaitJob(firstIssue)
	d.expectRunning("b:" + firstIssue)
}

func (d *publishingDesk) awaitJob(task string) {
	before := d.jobs[task]
	d.Until(func() bool {
		_, err := jobstore.Reader{Store: d.Conn}.Scan(d.t.Context(), "dev", func(j job.Record) {
			if j.Conversation == task && job.Open(j) {
				d.jobs[task] = j.ID()
			}
		})
		return err == nil && d.jobs[task] != before
	})
}

// fix ends the first issue's command with the commit "fix".
func (d *publishingDesk) fix() { d.exit(firstIssue, sandbox.Status{Stdout: "fix"}) }

func (d *publishingDesk) cancel() { d.mutate(`cancelJob(id: %q)`, d.jobs[firstIssue]) }

func (d *publishingDesk) take() {
	d.mutate(`takeConversation(handle: "dev", conversation: %q)`, firstIssue)
}

// expectForge checks the first issue's branch and the number of pull requests, a minute from now.
func (d *publishingDesk) expectForge(head string, pulls int) {
	d.t.Helper()
	d.Advance(time.Minute)
	d.hub.Do(func() {
		if got := d.remote.Head(firstBranch); got != head || len(d.hub.Issues) != 1+pulls {
			d.t.Errorf("the branch is at %q with %d pull requests, want %q with %d", got, len(d.hub.Issues)-1, head, pulls)
		}
	})
}

// expectAttested checks the arguments of each attested call and each outcome, in the order of the event log.
// A refusal may be stored before its attestation, and then counts as if it had come directly after it.
func (d *publishingDesk) expectAttested(want ...string) {
	d.t.Helper()
	var got []string
	attested := map[events.CallRef]bool{}
	refusedEarly := map[events.CallRef]bool{}

	for _, r := range d.History(events.StreamFleet, d.Subjects.Call("dev")) {
		switch e := r.Event.(type) {
		case events.CallAttested:
			got = append(got, string(e.Arguments))
			attested[e.CallRef] = true
			if refusedEarly[e.CallRef] {
				got = append(got, string(events.CallRefused))
			}
		case events.CallConcluded:
			if e.Outcome == events.CallRefused && !attested[e.CallRef] {
				refusedEarly[e.CallRef] = true
			} else {
				got = append(got, string(e.Outcome))
			}
		}
	}

	if !strings.HasSuffix(strings.Join(got, " "), strings.Join(want, " ")) {
		d.t.Errorf("attested: %q, want %q at the end", got, want)
	}
}
