package repository_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

type fields = map[string]any

// A giteaRig runs on the real clock.
type giteaRig struct {
	*rig
	*forgetest.Gitea
}

func TestGitea(t *testing.T) {
	g := forgetest.StartGitea(t, "[api]", "MAX_RESPONSE_ITEMS = 2", "[actions]", "ENABLED = true")
	r := giteaRig{newRig(t), g}
	r.transport = nil
	r.secret = g.Tokens["bot"]
	r.repo = events.RepositorySpec{URL: g.Repository, API: forge.Gitea, Token: "forge", Label: forgetest.Label, Poll: 1000, CheckRounds: 3}
	r.restart()

	mail := r.labels()
	r.review(mail[0])
	r.checks()
	r.ends(mail)
	r.anotherHandle(mail[0]) // which stops the poller
	r.secondReview()
	r.readersPull()
	r.blockedAndFlooded()

	r.organization()
	r.mistakes()
}

func (r giteaRig) await(want ...string) []events.Mail {
	r.t.Helper()
	poll.UntilNil(r.t, time.Minute, 50*time.Millisecond, fmt.Sprint("mail with ", want), func() error {
		if len(locked(r.rig, &r.sent)) < r.taken+len(want) {
			return fmt.Errorf("the seat's error is %q", r.pollers.Unread())
		}
		return nil
	})
	return r.take(want...)
}

func (r giteaRig) commit(path, content string, where fields) string {
	var made struct{ Commit struct{ SHA string } }
	where["content"] = base64.StdEncoding.EncodeToString([]byte(content))
	r.Must("bot", "POST", "contents/"+path, where, &made)
	return made.Commit.SHA
}

func (r giteaRig) labels() []events.Mail {
	for range 2 {
		r.Must("ada", "POST", "issues", fields{"title": "Greet", "labels": []int64{r.LabelID}}, nil)
	}
	mail := r.await("#1: Greet", "#2: Greet")

	r.Must("eve", "POST", "issues", fields{"title": "Of an outsider"}, nil)
	for range 3 {
		r.Must("eve", "POST", "issues/3/comments", fields{"body": "unheard"}, nil)
	}
	r.Must("ada", "POST", "issues/3/labels", fields{"labels": []int64{r.LabelID}}, nil)

	return append(mail, r.await("#3: Of an outsider")...)
}

func (r giteaRig) proposes(m events.Mail, want string) {
	r.t.Helper()
	url, err := r.propose(jobOf(m))
	r.must(err)
	r.has(url, want)
}

func (r giteaRig) review(m events.Mail) {
	_, err := r.propose(jobOf(m))
	r.declined(err, "could not be opened") // there is no branch
	r.commit("a.txt", "one\ntwo\n", fields{"new_branch": "tenure/dev/1"})
	r.proposes(m, "/pulls/4")
	found, err := r.channel.Find(r.t.Context(), r.reply(m, "done"))
	r.must(err)
	r.has(found, "/pulls/4#")

	review := func(by, event, text string) {
		r.Must(by, "POST", "pulls/4/reviews", fields{"event": event, "body": text, "comments": []fields{{"path": "a.txt", "new_position": 2, "body": text}}}, nil)
	}
	review("team", "PENDING", "unheard")
	review("eve", "COMMENT", "unheard")
	review("ada", "APPROVED", "fine")
	r.Must("ada", "POST", "issues/4/comments", fields{"body": "wait"}, nil)
	r.await("wait")

	// The poller has to notice the review by itself, and not in the second read after that comment.
	var before, after struct {
		Updated time.Time `json:"updated_at"`
	}
	r.Must("ada", "GET", "issues/4", nil, &before)
	poll.Until(r.t, time.Minute, 50*time.Millisecond, "the next second", func() bool { return time.Now().Unix() > before.Updated.Unix() })
	review("ada", "REQUEST_CHANGES", "rename")
	r.Must("ada", "GET", "issues/4", nil, &after)
	if !after.Updated.After(before.Updated) {
		r.t.Error("a review leaves updated_at alone")
	}

	mail := r.await("rename\n\nOn a.txt, line 2:\nrename")
	r.has(r.background(jobOf(mail...)), "Greet", "done", "fine", "!unheard", "!rename", "!<!--")
	r.places()
}

// places comments on a line that an earlier commit has added, and on one that the head removes.
func (r giteaRig) places() {
	var readme, removed struct {
		SHA    string
		Commit struct{ SHA string }
	}
	r.Must("bot", "GET", "contents/README.md", nil, &readme)
	r.Must("bot", "DELETE", "contents/README.md", fields{"branch": "tenure/dev/1", "sha": readme.SHA}, &removed)
	poll.Until(r.t, time.Minute, 50*time.Millisecond, "the pull request has the commit", func() bool {
		var refs []struct{ Object struct{ SHA string } }
		r.Must("ada", "GET", "git/refs/pull/4", nil, &refs)
		return refs[0].Object.SHA == removed.Commit.SHA
	})

	comments := []fields{{"path": "a.txt", "new_position": 2, "body": "why"}, {"path": "README.md", "old_position": 1, "body": "keep"}}
	r.Must("ada", "POST", "pulls/4/reviews", fields{"event": "COMMENT", "comments": comments}, nil)
	r.has(textOf(r.await("keep")[0]), "a.txt, line 2:\nwhy", removed.Commit.SHA, "+one\n+two\n```",
		"README.md, old line 1 ", removed.Commit.SHA, "-# shop\n```")
}

func (r giteaRig) checks() {
	commit := r.commit("b.txt", "b", fields{"branch": "tenure/dev/1"})
	r.stop() // a status that changes during a read can move to a page that was read already
	for _, status := range []string{"slow pending", "lint failure", "good success", "also-good success", "slow error"} {
		name, state, _ := strings.Cut(status, " ")
		r.Must("ada", "POST", "statuses/"+commit, fields{"context": name, "state": state}, nil)
	}
	r.restart()
	r.has(textOf(r.await("lint: failed")[0]), "slow: failed", "!good")

	commit = r.commit(".gitea/workflows/ci.yaml", "on: push\njobs: {test: {runs-on: any, steps: [{run: make}]}}", fields{"branch": "tenure/dev/1"})
	r.failAsRunner("want hello", "  ❌  Failure - Main make", strings.Repeat("cleanup ", 100))
	r.has(r.await("test (push)")[0].Baggage.ReplyTo, "/round/2")

	// Gitea shows the ids of its jobs only to the repository's owners.
	for user, want := range map[string]string{"team": "want hello\n  ❌", "bot": "403"} {
		forges := forge.Clients{Secret: func(context.Context, string) (string, error) { return r.Tokens[user], nil }}
		c, err := forges.Of(r.t.Context(), r.repo)
		r.must(err)
		failures, _, err := c.Failures(r.t.Context(), commit)
		r.must(err)
		r.has(fmt.Sprint(c.LogEnd(r.t.Context(), commit, failures[0], 100)), want)
	}
}

// failAsRunner takes a job of Gitea Actions, and fails it with these lines in its log.
func (r giteaRig) failAsRunner(lines ...string) {
	var state struct {
		Token  string
		Runner struct{ UUID, Token string }
		Task   struct{ ID string }
	}
	call := func(method string, in fields) {
		body, _ := json.Marshal(in)
		req, err := http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.URL+"/api/actions/runner.v1.RunnerService/"+method, bytes.NewReader(body))
		r.must(err)
		req.Header = http.Header{"Content-Type": {"application/json"}, "X-Runner-Uuid": {state.Runner.UUID}, "X-Runner-Token": {state.Runner.Token}}
		response, err := http.DefaultClient.Do(req)
		r.must(err)
		defer response.Body.Close()

		body, _ = io.ReadAll(response.Body)
		r.has(response.Status+string(body), "200 OK")
		r.must(json.Unmarshal(body, &state))
	}

	r.Must("team", "POST", "actions/runners/registration-token", nil, &state)
	call("Register", fields{"name": "test", "token": state.Token, "labels": []string{"any"}})
	poll.Until(r.t, time.Minute, 200*time.Millisecond, "a job", func() bool {
		call("FetchTask", fields{})
		return state.Task.ID != ""
	})

	var rows []fields
	for _, line := range lines {
		rows = append(rows, fields{"time": time.Now(), "content": line})
	}
	call("UpdateLog", fields{"taskId": state.Task.ID, "rows": rows, "noMore": true})
	call("UpdateTask", fields{"state": fields{"id": state.Task.ID, "result": "RESULT_FAILURE", "stoppedAt": time.Now()}})
}

func (r giteaRig) ends(mail []events.Mail) {
	r.commit("c.txt", "c", fields{"new_branch": "tenure/dev/2"})
	r.Must("eve", "POST", "forks", fields{}, nil)
	r.Must("eve", "POST", "pulls", fields{"base": "main", "head": "eve:tenure/dev/2", "title": "From a fork", "body": "Closes #2"}, nil)
	r.proposes(mail[1], "/pulls/6")

	r.Must("ada", "POST", "branches", fields{"new_branch_name": "release"}, nil)
	r.Must("ada", "PATCH", "pulls/6", fields{"base": "release", "body": "no longer names the issue"}, nil)
	r.Must("ada", "POST", "issues/6/comments", fields{"body": "retargeted"}, nil)
	r.await("retargeted")

	poll.UntilNil(r.t, time.Minute, 200*time.Millisecond, "the merge", func() error {
		return r.API("ada", "POST", "pulls/6/merge", fields{"Do": "merge", "delete_branch_after_merge": true}, nil)
	})
	r.proposes(mail[1], "/pulls/6")
	r.unassignable(jobOf(mail[1]), "#6 is closed")

	r.Must("team", "DELETE", "issues/3", nil, nil)
	r.unassignable(jobOf(mail[2]), "deleted")
}

// anotherHandle finds an open pull request, and a merged one whose branch is deleted.
func (r giteaRig) anotherHandle(label events.Mail) {
	r.answer(label)
	r.stop()
	r.unassignable(jobOf(label), "already answered")

	of := func(issue string) job.Record {
		to := "repository:team/shop#" + issue
		return jobOf(events.Mail{Handle: "coder", ID: to + "/comment/999", Baggage: events.Baggage{ReplyTo: to}})
	}

	r.seat = "coder"
	defer func() { r.seat = "dev" }()
	a, err := r.issues.Assign(r.t.Context(), r.repo, of("1"))
	r.must(err)
	r.has(a.Ref, "tenure/dev/1")
	r.unassignable(of("2"), "#6")
}

func (r giteaRig) client() *forge.Client {
	c, err := r.issues.Forges.Of(r.t.Context(), r.repo)
	r.must(err)
	return c
}

func (r giteaRig) secondReview() {
	for _, text := range []string{"first", "second"} {
		r.Must("ada", "POST", "pulls/4/reviews", fields{"event": "REQUEST_CHANGES", "body": text}, nil)
	}
	r.restart()
	r.await("first", "second")
	r.stop()
}

func (r giteaRig) readersPull() {
	r.Must("eve", "POST", "issues", fields{"title": "Seven"}, nil)
	r.commit("d.txt", "d", fields{"new_branch": "tenure/dev/7"})
	finds := func(want int) {
		r.t.Helper()
		if pull, err := r.client().PullOf(r.t.Context(), 7, "tenure/dev/7"); pull.Number != want || err != nil {
			r.t.Errorf("got #%d and %v, want #%d", pull.Number, err, want)
		}
	}

	pull := fields{"base": "main", "head": "tenure/dev/7", "title": "Mine"}
	r.Must("eve", "POST", "pulls", pull, nil)
	r.Must("eve", "PATCH", "pulls/8", fields{"state": "closed"}, nil)
	finds(0)
	r.Must("ada", "POST", "pulls", pull, nil)
	finds(9)

	r.Must("eve", "PATCH", "issues/7", fields{"title": "Renamed"}, nil)
	r.has(fmt.Sprint(r.client().RenamedBy(r.t.Context(), 7, forge.Labelling{})), "eve")
}

func (r giteaRig) blockedAndFlooded() {
	r.Must("eve", "POST", "issues", fields{"title": "Ten"}, nil)
	p := channel.Post{Seat: "dev", ID: "10", To: "repository:team/shop#10", Text: "done", Role: r.role(), Since: time.Now()}
	r.Must("eve", "PUT", "/user/blocks/bot", nil, nil)
	r.restart()
	poll.Until(r.t, 20*time.Second, 50*time.Millisecond, "the post is given up", func() bool {
		again, failed := r.issues.Router.Post(r.t.Context(), p)
		return again.IsZero() && strings.Contains(fmt.Sprint(failed), "has blocked the bot")
	})
	r.stop()
	r.Must("eve", "DELETE", "/user/blocks/bot", nil, nil)

	for range 60 {
		r.Must("eve", "POST", "issues/10/comments", fields{"body": "spam"}, nil)
	}
	r.has(fmt.Sprint(r.client().Labelling(r.t.Context(), 10, r.repo.Label)), "too much")
	r.has(fmt.Sprint(r.channel.Send(r.t.Context(), p)), "/issues/10#")
}

func TestOldReviewsWithoutLines(t *testing.T) {
	const old = `{"id": 1, "state": "REQUEST_CHANGES", "dismissed": true, "submitted_at": "2000-01-01T00:00:00Z", "updated_at": "2000-01-09T00:00:00Z"},`
	forges := forge.Clients{
		Secret: func(context.Context, string) (string, error) { return "token", nil },
		Transport: roundTripper(func(*http.Request) (*http.Response, error) {
			body := strings.NewReader("[" + strings.Repeat(old, 400) + `{"id": 2, "state": "REQUEST_CHANGES"}]`)
			return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"X-Total-Count": {"401"}}, Body: io.NopCloser(body)}, nil
		}),
	}
	c, err := forges.Of(t.Context(), events.RepositorySpec{URL: "https://git.example/team/shop", API: forge.Gitea})
	if err != nil {
		t.Fatal(err)
	}

	if reviews, err := c.Reviews(t.Context(), 1); len(reviews) != 401 || !reviews[0].Settled {
		t.Errorf("got %d reviews and %v, want 401 with the first settled", len(reviews), err)
	}
}

// organization shows that the members of a team that only reads are assignees, and are not taken for writers.
func (r giteaRig) organization() {
	repo := r.repo
	repo.URL = r.URL + "/acme/shop"
	r.Must("team", "POST", "/orgs", fields{"username": "acme"}, nil)
	r.Must("team", "POST", "/orgs/acme/repos", fields{"name": "shop", "private": true, "auto_init": true}, nil)
	var label struct{ ID int64 }
	r.Must("team", "POST", "/orgs/acme/labels", fields{"name": repo.Label, "color": "#00aabb"}, &label)
	r.Must("team", "POST", "/repos/acme/shop/issues", fields{"title": "Greet", "labels": []int64{label.ID}}, nil)
	r.Must("team", "PUT", "/repos/acme/shop/collaborators/bot", fields{"permission": "write"}, nil)

	addTeam := func(member, right string) {
		var team struct{ ID int }
		units := fields{"repo.code": right, "repo.issues": right, "repo.pulls": right, "repo.wiki": "read"}
		r.Must("team", "POST", "/orgs/acme/teams", fields{"name": right, "permission": "read", "units_map": units, "includes_all_repositories": true}, &team)
		r.Must("team", "PUT", fmt.Sprintf("/teams/%d/members/%s", team.ID, member), nil, nil)
	}
	onlyAdaWrites := func() {
		r.t.Helper()
		r.must(r.issues.Forges.Check(r.t.Context(), repo))
		c, err := r.issues.Forges.Of(r.t.Context(), repo)
		r.must(err)
		writers, err := c.Writers(r.t.Context(), []forge.User{{ID: 1, Login: "ada"}, {ID: 2, Login: "eve"}})
		r.has(fmt.Sprint(writers, err), "ada:true", "!eve:true")
	}
	addTeam("ada", "write")
	onlyAdaWrites()

	addTeam("eve", "read")
	var assignees []forge.User
	r.Must("bot", "GET", "/repos/acme/shop/assignees", nil, &assignees)
	r.has(fmt.Sprint(assignees), "eve")
	r.has(fmt.Sprint(r.issues.Forges.Check(r.t.Context(), repo)), "make the bot an administrator")
	r.Must("team", "PUT", "/repos/acme/shop/collaborators/bot", fields{"permission": "admin"}, nil)
	r.Must("team", "PUT", "/repos/acme/shop/collaborators/ada", fields{"permission": "write"}, nil)
	onlyAdaWrites()
}

func (r giteaRig) mistakes() {
	if issues, err := r.client().Labelled(r.t.Context(), "agnet"); len(issues) > 0 || err != nil {
		r.t.Errorf("a wrong label lists %v, %v", issues, err)
	}

	out := r.Admin("admin", "user", "generate-access-token", "--username", "bot", "--token-name", "narrow", "--scopes", "read:repository,write:issue,read:user")
	narrow := regexp.MustCompile(`[0-9a-f]{40}`).FindString(out)
	for token, want := range map[string]string{narrow: "cannot push", r.Tokens["eve"]: "cannot push", strings.Repeat("a", 40): "token is refused"} {
		r.secret = token
		r.has(fmt.Sprint(r.issues.Forges.Check(r.t.Context(), r.repo)), want, "!"+token)
	}
}
