package repository_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// expectBase checks which base a launch of j stores, and which its command is told.
func (r *rig) expectBase(j job.Record, stored, told string) {
	r.t.Helper()
	a, err := r.issues.Assign(r.t.Context(), r.repo, j)
	r.must(err)

	if a.Base != stored {
		r.t.Errorf("the launch has the base %q, want %q", a.Base, stored)
	}
	r.has(a.Notes, "merged into "+told)
}

func TestBaseIsThatOfAWritersPullRequest(t *testing.T) {
	for name, c := range map[string]struct{ ofRole, by, ofPull, stored, told string }{
		"no pull request":   {told: "`main`, which is `origin/main` in the checkout."},
		"the role's":        {ofRole: "release/1.2", told: "`release/1.2`"},
		"the bot's":         {ofRole: "develop", by: "bot", ofPull: "main", stored: "main", told: "`main`"},
		"both":              {ofRole: "develop", by: "bot", ofPull: "develop", stored: "develop", told: "`develop`"},
		"a writer's":        {by: "ada", ofPull: "develop", stored: "develop", told: "`develop`"},
		"a reader's":        {by: "eve", ofPull: "old", told: "`main`"},
		"a reader's, usual": {by: "eve", ofPull: "main", stored: "main", told: "`main`"},
		"an agent's branch": {by: "bot", ofPull: "tenure/ops/7", told: "`tenure/ops/7`"},
		"a backquote":       {by: "bot", ofPull: "a`b", stored: "a`b", told: "\"a`b\","},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(_ *testing.T, r *rig) {
				r.with(func() { r.repo.Base = c.ofRole })
				r.labelled("ada", "ada")
				if c.by != "" {
					r.Add(forgetest.Issue{By: c.by, Branch: "tenure/dev/1", Base: c.ofPull, SHA: "c0"})
				}
				r.expectBase(jobOf(r.expect("Greet")...), c.stored, c.told)
			})
		})
	}
}

func TestBaseOfOneRoleIsNotAnothers(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		for _, base := range []string{"develop", "", "release/1.2", "develop"} {
			repo := r.repo
			repo.Base = base
			c, err := r.issues.Forges.Of(t.Context(), repo)
			r.must(err)

			if got, err := c.Base(t.Context()); err != nil || (got != base && base+got != "main") {
				t.Errorf("%q: got %q and %v", base, got, err)
			}
		}
	})
}

func TestBaseMustExistBeforeAnyMail(t *testing.T) {
	for _, status := range []int{http.StatusNotFound, http.StatusMovedPermanently} {
		play(t, func(t *testing.T, r *rig) {
			r.Do(func() { r.Fail["/branches/release/1.2"] = status })
			r.with(func() { r.repo.Base = "release/1.2" })
			r.labelled("ada", "ada")
			r.expect()
			r.has(fmt.Sprint(r.pollers.Unread()), `create the branch "release/1.2" in team/shop, or correct repository.base`)

			r.Do(func() { clear(r.Fail) })
			_, err := r.propose(jobOf(r.expect("Greet")...))
			r.must(err)
			r.Do(func() { r.has(r.Issues[1].Base, "release/1.2") })
		})
	}
}

func TestGiteaWithABase(t *testing.T) {
	g := forgetest.StartGitea(t, "[api]", "MAX_RESPONSE_ITEMS = 2")
	r := giteaRig{newRig(t), g}
	r.transport = nil
	r.secret = g.Tokens["bot"]
	r.repo = events.RepositorySpec{URL: g.Repository, API: forge.Gitea, Token: "forge", Label: forgetest.Label, Poll: 1000, Base: "release/1.2"}
	r.restart()

	r.Must("ada", "POST", "issues", fields{"title": "Greet", "labels": []int64{r.LabelID}}, nil)
	r.has(fmt.Sprint(r.issues.Forges.Check(t.Context(), r.repo)), "lacks the base branch")
	for _, name := range []string{"release/1.2", "develop", "2", "a#b%c"} {
		r.Must("ada", "POST", "branches", fields{"new_branch_name": name}, nil)
	}
	mail := r.await("Greet")[0]

	r.changedBase(mail)
	r.stop()
	r.baseWithoutIssue()
	r.movedByAReader(mail)
}

// changedBase keeps one pull request through changes of the key.
func (r giteaRig) changedBase(m events.Mail) {
	r.commit("a.txt", "a", fields{"new_branch": "tenure/dev/1"})
	r.with(func() { r.repo.Base = "deleted" })
	_, err := r.propose(jobOf(m))
	r.declined(err, `create the branch "deleted"`)

	for _, base := range []string{"release/1.2", "develop", ""} {
		r.with(func() { r.repo.Base = base })
		r.proposes(m, "/pulls/2")
		r.expectBase(jobOf(m), "release/1.2", "`release/1.2`")
	}
}

// baseWithoutIssue finds a merged pull request, which only the lookup by base and head can, and an open one with another base.
func (r giteaRig) baseWithoutIssue() {
	for i, base := range []string{"release/1.2", "2", "a#b%c"} {
		branch := fmt.Sprint("tenure/dev/job-", i)
		r.commit("b.txt", "b", fields{"new_branch": branch})
		var opened forge.Pull
		r.Must("bot", "POST", "pulls", fields{"base": base, "head": branch, "title": "Nightly"}, &opened)

		expectFound := func(ofRole string) {
			r.repo.Base = ofRole
			r.must(r.issues.Forges.Check(r.t.Context(), r.repo))
			c, err := r.issues.Forges.Of(r.t.Context(), r.repo)
			r.must(err)
			if found, err := c.PullOf(r.t.Context(), 0, branch); err != nil || found.Number != opened.Number {
				r.t.Errorf("into %s, with the base %q: got #%d and %v", base, ofRole, found.Number, err)
			}
		}
		expectFound("")
		poll.UntilNil(r.t, time.Minute, 200*time.Millisecond, "the merge", func() error {
			return r.API("ada", "POST", fmt.Sprintf("pulls/%d/merge", opened.Number), fields{"Do": "merge"}, nil)
		})
		expectFound(base)
	}
}

// movedByAReader lets a team that may only read the code move the bot's pull request.
func (r giteaRig) movedByAReader(m events.Mail) {
	r.repo.Base = ""
	r.Must("team", "POST", "/orgs", fields{"username": "acme"}, nil)
	r.Must("team", "POST", "transfer", fields{"new_owner": "acme"}, nil)
	var triage struct{ ID int }
	units := fields{"repo.code": "read", "repo.issues": "write", "repo.pulls": "write"}
	r.Must("team", "POST", "/orgs/acme/teams", fields{"name": "triage", "permission": "read", "includes_all_repositories": true, "units_map": units}, &triage)
	r.Must("team", "PUT", fmt.Sprintf("/teams/%d/members/eve", triage.ID), nil, nil)
	r.Must("team", "PUT", "/repos/acme/shop/collaborators/bot", fields{"permission": "admin"}, nil)
	r.Must("team", "PUT", "/repos/acme/shop/collaborators/ada", fields{"permission": "write"}, nil)

	r.repo.URL = r.URL + "/acme/shop"
	j := jobOf(m)
	j.Baggage.ReplyTo = strings.Replace(j.Baggage.ReplyTo, "team/", "acme/", 1)

	r.Must("eve", "PATCH", "/repos/acme/shop/pulls/2", fields{"base": "develop"}, nil)
	r.expectBase(j, "", "`main`")
	r.Must("ada", "PATCH", "/repos/acme/shop/pulls/2", fields{"base": "2"}, nil)
	r.expectBase(j, "2", "`2`")
}
