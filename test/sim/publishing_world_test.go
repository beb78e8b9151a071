package sim_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/node"
)

const publishingCompany = `company: {name: Acme}
archive: {}
roles:
  - handle: s0
    runner: {sandbox: {}}
    concurrency: 10
    confine: bwrap
    network: none
    sandbox: {command: [simulated], placement: any, timeout: 90s, lost_after: 45s}
    repository: {url: "` + forgetest.GitHubRepository + `", api: github, token: forge, label: ` + forgetest.Label + `, poll: 15s, propose: true}
`

// publishingTick is how soon an incident follows the step that has asked for it.
const publishingTick = 500 * time.Millisecond

// publishers are placers whose seat works on issues, with the real poller, outbox and client of the forge.
type publishers struct {
	*placers
	hub    *forgetest.GitHub
	remote mirrortest.Remote
	issues []*forgetest.Issue
	pushed func(events.JobPush) // a world that builds on this one replaces it

	tasks   []string                // the ids of other mail
	stopped map[string]stoppedIssue // by conversation; it does not change once the fleet runs

	pushes  sync.Map      // the events.JobPush that records have had, with only its branch and commits
	kept    sync.Map      // the refs, by the commits that they have had
	strikes chan *process // those that wait for an incident
}

func newPublishers(t *testing.T, fleet *placers) *publishers {
	secrets := t.TempDir()
	if err := os.WriteFile(filepath.Join(secrets, "forge"), []byte(forgetest.Token), 0o600); err != nil {
		t.Fatal(err)
	}

	w := &publishers{placers: fleet, hub: forgetest.NewGitHub(t), strikes: make(chan *process, 1), stopped: map[string]stoppedIssue{}}
	w.hub.PageSize = 100
	w.run = w.work
	w.recorded = w.judgeRecord
	w.pushed = func(events.JobPush) {}
	w.given = func(p *process, g *node.Given) {
		g.Company.Text = []byte(publishingCompany)
		g.Secrets.Dir = secrets
		g.ForgeTransport = forgeLine{w, p}
		g.Git = mirrortest.Git{Remote: &w.remote, Around: forgeLine{w, p}.git}
	}

	return w
}

// work decides what a launch does: it fails, changes nothing, or makes a commit that is named for it. That of
// a task may also ask a question.
func (w *publishers) work(l sandboxtest.Launch) (time.Duration, sandbox.Status) {
	draw := drawFor(w.script.Seed, "work", w.messages.Add(1))
	takes := time.Second << draw.IntN(5)
	switch draw.IntN(12) {
	case 0:
		return takes, sandbox.Status{ExitCode: 1}
	case 1:
		return takes, sandbox.Status{}
	}

	status := sandbox.Status{Stdout: fmt.Sprint(l.Job, ".", l.Launch)}
	if strings.HasSuffix(l.Push.Ref, l.Job) && w.chance(3) {
		status.Question = "Which version?"
	}

	return takes, status
}

// chance is true in one case of oneIn, until all is well again.
func (w *publishers) chance(oneIn int) bool {
	return !w.healed.Load() && drawFor(w.script.Seed, "chance", w.messages.Add(1)).IntN(oneIn) == 0
}

// commit adds a person's commit to a branch.
func (w *publishers) commit(ref string) {
	w.kept.Store(w.remote.Commit(ref, fmt.Sprint("ada", w.messages.Add(1))), ref)
}

// forgeLine is the forge as one process reaches it.
type forgeLine struct {
	w *publishers
	p *process
}

// survives lets an incident befall the process at this step, now and then. It waits while the process is frozen.
func (l forgeLine) survives(step string) bool {
	if l.w.chance(20) {
		select {
		case l.w.strikes <- l.p:
			<-time.After(publishingTick + hop)
		default:
		}
	}

	began := time.Now()
	alive := machine{p: l.p}.alive()
	if !alive {
		l.w.launches.saw("kill " + step)
	} else if time.Since(began) > 0 {
		l.w.launches.saw("freeze " + step)
	}

	return alive
}

// write carries a request that changes the forge. It may be lost or late, and so may its answer.
func (l forgeLine) write(what string, lateBy time.Duration, do func() error) error {
	switch {
	case l.w.chance(8):
		l.w.launches.saw("lost " + what)
	case l.w.chance(6):
		l.w.launches.saw("late " + what)
		time.AfterFunc(lateBy, func() { _ = do() })
	default:
		err := do()
		if l.survives("after "+what) && !l.w.chance(6) {
			return err
		}
		l.w.launches.saw("lost answer to " + what)
	}

	return errNobody
}

func (l forgeLine) git(step string, p events.JobPush, do func() error) error {
	if !l.survives("before " + step) {
		return errNobody
	}
	if step != mirrortest.Push {
		return do()
	}

	l.w.judgePush(p)
	if l.w.chance(10) {
		l.w.commit(p.Ref)
	}

	return l.write(step, time.Second<<drawFor(l.w.script.Seed, "late", l.w.messages.Add(1)).IntN(7), func() error {
		err := do()
		if errors.Is(err, gitmirror.ErrRejected) {
			l.w.launches.saw("rejected push")
		} else {
			l.w.kept.Store(p.New, p.Ref)
		}
		return err
	})
}

// RoundTrip lets a late request arrive within the outbox's wait. One that comes after it can be doubled, as the manual says.
func (l forgeLine) RoundTrip(r *http.Request) (*http.Response, error) {
	if alive := (machine{p: l.p}).alive(); !alive || r.Context().Err() != nil {
		return nil, errNobody
	}
	if r.Method != http.MethodPost {
		return l.w.hub.RoundTrip(r)
	}

	body, _ := io.ReadAll(r.Body)
	sent := r.Clone(context.WithoutCancel(r.Context()))
	sent.Body = io.NopCloser(bytes.NewReader(body))

	var answer *http.Response
	err := l.write("POST "+path.Base(r.URL.Path), 10*time.Second, func() (err error) {
		answer, err = l.w.hub.RoundTrip(sent)
		l.w.meddleWithProposals()

		return err
	})
	if err != nil {
		return nil, err
	}

	return answer, nil
}
