package repository_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
)

// proposalJob returns a job whose work has been pushed.
func proposalJob(name string) job.Record {
	j := job.Record{Handle: "dev", Key: events.RowKey(name), Sender: "ada@private.example", Brief: job.Text("private"), Result: job.Text("Updated.")}
	j.Sandbox.Launch = 1
	j.Push = events.JobPush{Ref: "refs/heads/" + job.ProposalBranch("dev", j.ID()), Pushed: true}

	return j
}

var errKilled = errors.New("the holder was killed")

// A mortal is a holder that dies before it has read the answer to its last request. It then writes to neither forge nor journal.
type mortal struct {
	*channeltest.Journal
	forge http.RoundTripper
	left  atomic.Int64 // requests
}

func (m *mortal) fence() error {
	if m.left.Load() <= 0 {
		return errKilled
	}

	return nil
}

func (m *mortal) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := m.fence(); err != nil {
		return nil, err
	}

	answer, err := m.forge.RoundTrip(r)
	if m.left.Add(-1) <= 0 && err == nil {
		return nil, errors.Join(errKilled, answer.Body.Close())
	}

	return answer, err
}

func (m *mortal) RecordReplyStep(ctx context.Context, step events.Event) error {
	if err := m.fence(); err != nil {
		return err
	}

	return m.Journal.RecordReplyStep(ctx, step)
}

// proposers are the holders of a seat with propose, one after another.
type proposers struct {
	repo    events.RepositorySpec
	secret  string
	forge   http.RoundTripper
	journal *channeltest.Journal
}

func onGitHub(t *testing.T) (proposers, *forgetest.GitHub) {
	hub := forgetest.NewGitHub(t)
	repo := events.RepositorySpec{URL: forgetest.GitHubRepository, API: forge.GitHub, Token: "forge", Label: forgetest.Label, Propose: true}

	return proposers{repo, forgetest.Token, hub, &channeltest.Journal{}}, hub
}

const immortal = 1000

// hold calls f on a new holder, which is killed after so many requests.
func (ps proposers) hold(requests int, f func(_ *repository.Issues, fence func() error)) {
	m := &mortal{Journal: ps.journal, forge: ps.forge}
	m.left.Store(int64(requests))

	role := company.Role{Handle: "dev", Sandbox: &events.SandboxSpec{Repository: &ps.repo}}
	inForce := func() company.Company {
		c, _ := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: dev, runner: {echo: {}}}]}`))
		role := role
		role.Schedules = []company.Schedule{{Name: "nightly"}}
		c.Roles = []company.Role{role}

		return c
	}

	forges := &forge.Clients{Transport: m, Secret: func(context.Context, string) (string, error) { return ps.secret, nil }}
	router := &channel.Router{
		Outbox: channel.NewOutbox(m, slog.New(slog.DiscardHandler)),
		Role:   func(context.Context, string) (company.Role, bool) { return role, true },
	}
	router.Add(&repository.Channel{Forges: forges, Company: inForce})

	load := func(_ context.Context, _ job.Record, v events.JobData) ([]byte, error) { return v.Bytes, nil }
	f(&repository.Issues{Forges: forges, Router: router, Company: inForce, Load: load}, m.fence)

	stopped, stop := context.WithCancel(context.Background())
	stop()
	_ = router.Outbox.Run(stopped) // it never fails
}

func (ps proposers) propose(ctx context.Context, requests int, j job.Record) (url string, err error) {
	ps.hold(requests, func(is *repository.Issues, fence func() error) { url, err = is.Propose(ctx, ps.repo, j, fence) })
	return url, err
}

// mostRequests is more than a holder needs to open a pull request.
const mostRequests = 10

// meddlings are what happens between a holder's death and its successor.
var meddlings = []string{"nothing", "closed", "retargeted", "restored"}

// killAndSucceed has a holder killed while it proposes j, and returns what its successor finds or opens.
func (ps proposers) killAndSucceed(ctx context.Context, requests int, j job.Record, meddling string, meddle func()) (string, error) {
	ps.journal = &channeltest.Journal{}
	if _, err := ps.propose(ctx, requests, j); requests == mostRequests && err != nil {
		return "", fmt.Errorf("no holder has got through all its requests: %w", err)
	}

	meddle()
	if meddling == "restored" {
		ps.journal = &channeltest.Journal{}
	}

	return ps.propose(ctx, immortal, j)
}

func TestProposalHasOnePullRequestWheneverItsHolderDies(t *testing.T) {
	for _, meddling := range meddlings {
		for requests := 1; requests <= mostRequests; requests++ {
			synctest.Test(t, func(t *testing.T) {
				ps, hub := onGitHub(t)
				url, err := ps.killAndSucceed(t.Context(), requests, proposalJob("a"), meddling, func() {
					for _, pull := range hub.Issues {
						pull.Closed = meddling == "closed"
						if meddling == "retargeted" {
							pull.Base = "release"
						}
					}
				})
				if err != nil || !strings.HasSuffix(url, "/pull/1") || len(hub.Issues) != 1 {
					t.Errorf("%s after %d requests: got %q, %v and %d pull requests", meddling, requests, url, err, len(hub.Issues))
				}
			})
		}
	}
}

// Each successor waits for its predecessor's request, so the cases run at once.
func TestGiteaProposalHasOnePullRequestWheneverItsHolderDies(t *testing.T) {
	g := forgetest.StartGitea(t)
	g.Must("ada", "POST", "branches", fields{"new_branch_name": "release"}, nil)
	repo := events.RepositorySpec{URL: g.Repository, API: forge.Gitea, Token: "forge", Label: forgetest.Label, Propose: true}

	// Gitea would otherwise be too slow for the outbox's time limits.
	var inTurn sync.Mutex
	ps := proposers{repo: repo, secret: g.Tokens["bot"], forge: http.DefaultTransport}
	opened := map[string][]int{} // by branch

	var cases sync.WaitGroup
	for _, meddling := range meddlings {
		for requests := 1; requests <= mostRequests; requests++ {
			j := proposalJob(fmt.Sprint(meddling, requests))
			branch := job.ProposalBranch("dev", j.ID())

			inTurn.Lock()
			g.Must("bot", "POST", "contents/a.txt", fields{"new_branch": branch, "content": base64.StdEncoding.EncodeToString([]byte(branch))}, nil)
			opened[branch] = nil

			cases.Go(func() {
				_, err := ps.killAndSucceed(t.Context(), requests, j, meddling, func() {
					defer inTurn.Unlock()
					meddleOnGitea(t, g, branch, meddling)
				})
				if err != nil {
					t.Errorf("%s after %d requests: %v", meddling, requests, err)
				}
			})
		}
	}
	cases.Wait()

	var pulls []forge.Pull
	g.Must("ada", "GET", "pulls?state=all&limit=50", nil, &pulls)
	for _, p := range pulls {
		opened[p.Head.Label] = append(opened[p.Head.Label], p.Number)
	}
	for branch, numbers := range opened {
		if len(numbers) != 1 {
			t.Errorf("%s has the pull requests %v", branch, numbers)
		}
	}
}

func meddleOnGitea(t *testing.T, g *forgetest.Gitea, branch, meddling string) {
	change := map[string]fields{"closed": {"state": "closed"}, "retargeted": {"base": "release"}}[meddling]
	var pull forge.Pull
	if change == nil || g.API("ada", "GET", "pulls/main/"+branch, nil, &pull) != nil { // there may be none yet
		return
	}

	if err := g.API("ada", "PATCH", fmt.Sprint("pulls/", pull.Number), change, nil); err != nil {
		t.Error(err)
	}
}

func TestProposalIsNotOpenedAgainIfItCannotBeFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ps, hub := onGitHub(t)
		for range 2 {
			if url, err := ps.propose(t.Context(), immortal, proposalJob("a")); err != nil || !strings.HasSuffix(url, "/pull/1") {
				t.Fatalf("got %q and %v", url, err)
			}
			hub.Issues[0].Deleted = true
		}
	})
}

func TestProposalSaysWhereItComesFrom(t *testing.T) {
	id := proposalJob("a").ID()
	for schedule, want := range map[string]struct{ title, from string }{
		"":         {"Changes by dev in " + id, ""},
		"nightly":  {"Changes by dev for the schedule nightly", ", for its schedule `nightly`"},
		"@private": {"Changes by dev in " + id, ""}, // as the id of a sender's mail can claim
	} {
		synctest.Test(t, func(t *testing.T) {
			ps, hub := onGitHub(t)
			ps.repo.Base = "develop"
			j := proposalJob("a")
			j.Schedule = schedule
			j.Result = job.Text("Fixes #7")
			if _, err := ps.propose(t.Context(), immortal, j); err != nil {
				t.Fatal(err)
			}

			pull := hub.Issues[0]
			lead := "The seat `dev` made these changes in `" + id + "`" + want.from + ". It does not read the reviews"
			if pull.Title != want.title || pull.Base != "develop" || pull.Branch != "tenure/dev/"+id || !strings.HasPrefix(pull.Body, lead) {
				t.Errorf("got %+v", pull)
			}
			if !strings.HasSuffix(pull.Body, " #7") || strings.Contains(pull.Body, "Fixes") || strings.Contains(pull.Body, "private") {
				t.Errorf("the description is %q", pull.Body)
			}
		})
	}
}

func TestProposalHasTheWarningsAboutCommitsBeforeItsQuestions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := proposalJob("a")
		j.Push.Old = "c2"
		for _, commit := range []string{"c1\nauthor Eve <e@example.org> 0\n\n    [skip ci]", "", "c2\nauthor Mal <m@example.org> 0\n\n    x"} {
			var review gitmirror.Review
			review.Add([]byte(commit))
			question := strings.TrimSpace(review.Warning() + "\n\nMay I?\n\nWarning: commits are private:\n- private\n\nWell?")
			j.Exchanges = append(j.Exchanges, events.JobExchange{Question: job.Text(question), Answer: job.Text("private")})
		}

		ps, hub := onGitHub(t)
		if _, err := ps.propose(t.Context(), immortal, j); err != nil {
			t.Fatal(err)
		}

		body := hub.Issues[0].Body
		for _, want := range []string{"skip ci", "Eve <", "Mal <", "`tenure job show " + j.ID() + "`", "Updated."} {
			if strings.Count(body, want) != 1 {
				t.Errorf("want %q once in %q", want, body)
			}
		}
		if strings.Contains(body, "private") || strings.Contains(body, "May I") || strings.Contains(body, "[skip ci]") {
			t.Errorf("the description is %q", body)
		}
	})
}

func TestProposalsAddressTakesNoReply(t *testing.T) {
	for _, kind := range []string{channel.KindReply, channel.KindApology, channel.KindPerson, repository.KindStatus} {
		synctest.Test(t, func(t *testing.T) {
			ps, hub := onGitHub(t)
			p := channel.Post{Seat: "dev", Kind: kind, ID: "m", To: "repository:team/shop/" + proposalJob("a").ID(), Text: "Title\nbody"}
			ps.hold(immortal, func(is *repository.Issues, _ func() error) {
				again, failed := is.Router.Post(t.Context(), p)
				if again != (time.Time{}) || !strings.Contains(fmt.Sprint(failed), "takes no replies") || hub.Counted > 0 {
					t.Errorf("a post of the kind %q has made %d requests: %v", kind, hub.Counted, failed)
				}
			})
		})
	}
}

func TestProposalComesTooLateForItsClosedPullRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ps, hub := onGitHub(t)
		j := proposalJob("a")
		j.Push.Pushed = false // as after a restore
		pull := hub.Add(forgetest.Issue{By: "bot", Branch: job.ProposalBranch("dev", j.ID())})

		for _, pull.Closed = range []bool{false, true} {
			ps.hold(immortal, func(is *repository.Issues, _ func() error) {
				err := is.Wanted(t.Context(), ps.repo, j)
				if errors.As(err, new(*job.DeclinedError)) != pull.Closed {
					t.Errorf("closed is %t, and the error is %v", pull.Closed, err)
				}
			})
		}
	})
}

// An attempt can come a day after Propose has looked.
func TestProposalsAttemptChecksAgain(t *testing.T) {
	for _, fenced := range []error{nil, errKilled} {
		play(t, func(t *testing.T, r *rig) {
			id := proposalJob("a").ID()
			if fenced == nil {
				r.Add(forgetest.Issue{By: "ada", Branch: job.ProposalBranch("dev", id), Closed: true})
			}
			before := len(r.Issues)

			_, err := r.channel.Send(t.Context(), channel.Post{
				Seat: "dev", Kind: repository.KindPullRequest, To: "repository:team/shop/" + id, Text: "Title\nbody",
				Role: r.role(), Since: time.Now(), Fence: func() error { return fenced },
			})
			if !errors.Is(err, fenced) || len(r.Issues) != before {
				t.Errorf("got %v and %d new pull requests, want %v and none", err, len(r.Issues)-before, fenced)
			}
		})
	}
}

func TestProposalNeedsTheKeyAtItsFirstLaunchAndAtItsPush(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		j := proposalJob("a")
		r.declined(r.issues.Wanted(t.Context(), r.repo, j), "no longer has `repository.propose`")
		r.unassignable(j, "no longer has `repository.propose`")

		repo := r.repo
		repo.Propose = true
		for launch, want := range []string{j.Push.Ref, ""} {
			j.Push = events.JobPush{}
			j.Sandbox.Launch = launch
			if a, err := r.issues.Assign(t.Context(), repo, j); err != nil || a.Ref != want {
				t.Errorf("after %d launches without a branch: got %q and %v, want %q", launch, a.Ref, err, want)
			}
		}
	})
}

func FuzzJobAddress(f *testing.F) {
	f.Add("repository:team/shop/job-0123456789abcdef")
	f.Add("repository:team/shop#1")
	f.Add("repository:team/other/job-1")

	role := company.Role{Sandbox: &events.SandboxSpec{Repository: &events.RepositorySpec{URL: forgetest.GitHubRepository, API: forge.GitHub}}}
	f.Fuzz(func(t *testing.T, to string) {
		if (&repository.Channel{}).Audience(role, to) == "" {
			return
		}

		_, ofIssue := repository.ParseAddress(to)
		ofJob := strings.HasPrefix(strings.ToLower(to), "repository:team/shop/job-") && strings.Count(to, "/") == 2
		if ofIssue == ofJob {
			t.Errorf("%q is accepted", to)
		}
	})
}
