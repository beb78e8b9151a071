package repository_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

func TestGiteaIsSteered(t *testing.T) {
	g := forgetest.StartGitea(t)
	r := giteaRig{newRig(t), g}
	r.transport = nil
	r.secret = g.Tokens["bot"]
	r.repo = events.RepositorySpec{URL: g.Repository, API: forge.Gitea, Token: "forge", Label: forgetest.Label, Poll: 1000, Mention: true}
	r.obey()

	r.outsiderSteers()
	r.writerSteers()
	r.labelOnAPull()
}

func (r giteaRig) say(by string, number int, texts ...string) {
	for _, text := range texts {
		r.Must(by, "POST", fmt.Sprintf("issues/%d/comments", number), fields{"body": text}, nil)
	}
}

func (r giteaRig) awaitCallOff(why string) {
	r.t.Helper()
	poll.Until(r.t, time.Minute, 50*time.Millisecond, "the job ends", func() bool { return job.CalledOff(r.onlyJob()) })
	r.has(r.onlyJob().Failure, why)
}

func (r giteaRig) outsiderSteers() {
	r.Must("eve", "POST", "issues", fields{"title": "Of an outsider"}, nil)
	r.Must("ada", "POST", "issues/1/labels", fields{"labels": []int64{r.LabelID}}, nil)
	j := r.run(jobOf(r.await("#1")...))

	r.say("eve", 1, "@bot do more", "@bot stop")
	r.say("ada", 1, "small talk", "@bot heard")
	r.await("heard") // so the poller has read them all
	r.must(r.issues.Wanted(r.t.Context(), r.repo, j))

	r.Must("eve", "PATCH", "issues/1", fields{"state": "closed"}, nil)
	r.awaitCallOff("the issue is closed")
}

func (r giteaRig) writerSteers() {
	r.Must("ada", "POST", "issues", fields{"title": "Greet", "labels": []int64{r.LabelID}}, nil)
	r.run(jobOf(r.await("#2")...))
	r.say("ada", 2, "@Bot stop!", "@bot go on")
	r.awaitCallOff("ada has asked")

	mail := r.await("go on")
	r.has(r.background(r.run(jobOf(mail...))), "Greet")
	r.commit("a.txt", "a", fields{"new_branch": "tenure/dev/2"})
	r.proposes(mail[0], "/pulls/3")
	r.Must("team", "POST", "pulls/3/reviews", fields{"event": "COMMENT", "body": "@bot stop"}, nil)
	r.awaitCallOff("team has asked")
}

func (r giteaRig) labelOnAPull() {
	r.commit("b.txt", "b", fields{"new_branch": "feature"})
	r.Must("ada", "POST", "pulls", fields{"base": "main", "head": "feature", "title": "Hers"}, nil)
	for _, number := range []string{"3", "4"} {
		r.Must("ada", "POST", "issues/"+number+"/labels", fields{"labels": []int64{r.LabelID}}, nil)
	}

	refusals := func(number string) int {
		var comments []struct{ Body string }
		r.Must("ada", "GET", "issues/"+number+"/comments", nil, &comments)
		return strings.Count(fmt.Sprint(comments), "neither reviews")
	}
	poll.Until(r.t, time.Minute, 200*time.Millisecond, "the refusal", func() bool { return refusals("4") > 0 })
	r.stop()

	r.take()
	if own, hers := refusals("3"), refusals("4"); own != 0 || hers != 1 {
		r.t.Errorf("the bot's pull request has %d refusals, and hers has %d", own, hers)
	}
}
