package repository_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

const twoPolls = time.Minute

// obey lets the poller end the rig's jobs, and post.
func (r *rig) obey() {
	r.wire = func(ps *repository.Pollers) {
		ps.Post = r.issues.Router.Post
		ps.CallOff = func(_ context.Context, _ uint64, seen job.Record, why string) error {
			ended, _ := job.CallOff(seen, why, time.Now())
			r.with(func() { r.jobs = []*job.Record{&ended} })
			return nil
		}
	}
	r.restart()
}

func playObeying(t *testing.T, test func(*testing.T, *rig)) {
	play(t, func(t *testing.T, r *rig) {
		r.obey()
		test(t, r)
	})
}

// run makes j the seat's only job, with a running command.
func (r *rig) run(j job.Record) job.Record {
	j.Key = events.Digest(j.Mail[0].EventIDs[0])[:20]
	j.Sandbox.Launch = 1
	r.with(func() {
		j.Spec = &events.SandboxSpec{Repository: new(r.repo)}
		r.jobs = []*job.Record{&j}
	})

	return j
}

func (r *rig) onlyJob() job.Record { return *locked(r, &r.jobs)[0] }

func (r *rig) runsOn() {
	r.t.Helper()
	r.pass(10 * twoPolls)
	if j := r.onlyJob(); !job.Runs(j) {
		r.t.Fatalf("the job has ended: %s", j.Failure)
	}
}

func (r *rig) calledOff(why ...string) {
	r.t.Helper()
	r.pass(twoPolls)
	r.has(r.onlyJob().Failure, why...)
}

func TestWhatIsAStop(t *testing.T) {
	for text, want := range map[string]bool{
		"@app stop": true, " @App[bot]\u00a0 STOP!!\r\n": true, "@app, stop.": true, "@app:\nstop !": true,
		"stop": false, "@app": false, "@apps stop": false, "@app stop it": false, "@app stop?": false,
		"> @app stop": false, "`@app stop`": false, "do not @app stop": false,
	} {
		if got := repository.IsStop(text, "app[bot]"); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func TestPeopleEndARunningCommand(t *testing.T) {
	const stopped = "ada has asked the agent to stop. To take this work up again, write a comment."
	for name, c := range map[string]struct {
		act func(r *rig, issue, pull *forgetest.Issue)
		why string
	}{
		"closed":      {func(r *rig, i, _ *forgetest.Issue) { r.Change(i, func() { i.Closed = true }) }, "too late, because the issue is closed"},
		"unlabelled":  {func(r *rig, i, _ *forgetest.Issue) { r.Change(i, func() { i.Labels = nil }) }, "set the label again"},
		"deleted":     {func(r *rig, i, _ *forgetest.Issue) { r.Change(i, func() { i.Deleted = true }) }, "deleted"},
		"pull closed": {func(r *rig, _, p *forgetest.Issue) { r.Change(p, func() { p.Closed = true }) }, "#2 is closed"},
		"stop":        {func(r *rig, i, _ *forgetest.Issue) { r.Comment(i, "ada", "@bot stop") }, stopped},
		"on the pull": {func(r *rig, _, p *forgetest.Issue) { r.Comment(p, "ada", "@bot stop") }, stopped},
		"review":      {func(r *rig, _, p *forgetest.Issue) { r.Review(p, "ada", "COMMENTED", "@bot stop", "wrong") }, stopped},
		"on a line":   {func(r *rig, _, p *forgetest.Issue) { r.Review(p, "ada", "COMMENTED", "", "@bot stop") }, stopped},
	} {
		t.Run(name, func(t *testing.T) {
			playObeying(t, func(t *testing.T, r *rig) {
				issue, pull, j := r.inReview()
				j = r.run(j)
				r.with(func() { r.fenced = context.Canceled })
				c.act(r, issue, pull)
				r.runsOn()

				r.with(func() { r.fenced = nil })
				r.restart()
				r.calledOff("The command was stopped", c.why)
				r.declined(r.issues.Wanted(t.Context(), r.repo, j), c.why)
				r.expect()
			})
		})
	}
}

func TestAnOutsiderOnlyEndsHerOwnIssue(t *testing.T) {
	playObeying(t, func(t *testing.T, r *rig) {
		issue := r.labelled("eve", "ada")
		j := r.run(jobOf(r.expect("Greet")...))
		r.Do(func() { r.Rights["ci[bot]"] = "write" })
		r.with(func() { r.blocked = "repository:team" })
		for _, by := range []string{"eve", "ci[bot]", "bot", "team"} {
			r.Comment(issue, by, "@bot stop")
		}
		r.Comment(issue, "ada", "@bot stop\n\n<!-- tenure:qa:ab:0 -->") // another seat, with her token
		r.Comment(issue, "eve", "@bot do more")

		r.runsOn()
		r.take()
		r.must(r.issues.Wanted(t.Context(), r.repo, j))

		r.Change(issue, func() { issue.Closed = true })
		r.calledOff("the issue is closed")
	})
}

func TestDoubtEndsNothing(t *testing.T) {
	playObeying(t, func(_ *testing.T, r *rig) {
		unlisted := false
		r.transport = roundTripper(func(req *http.Request) (*http.Response, error) {
			if req.URL.Query().Has("labels") && locked(r, &unlisted) {
				req = req.Clone(req.Context())
				req.URL.RawQuery = "labels=bug"
			}
			return r.RoundTrip(req)
		})
		r.restart()
		issue, _, j := r.inReview()
		r.run(j)
		r.with(func() { unlisted = true })
		r.runsOn()

		r.Do(func() {
			issue.Closed = true
			r.Fail["/issues/1"] = http.StatusBadGateway
		})
		r.runsOn()
		r.Do(func() { clear(r.Fail) })
		r.calledOff("closed")
	})
}

func TestANewLabelInTheCompanyFileEndsNoCommand(t *testing.T) {
	playObeying(t, func(_ *testing.T, r *rig) {
		issue, _, j := r.inReview()
		r.run(j)
		r.with(func() { r.repo.Label = "bug" })
		r.runsOn()

		r.Change(issue, func() { issue.Labels = append(issue.Labels, "bug") })
		r.runsOn()
	})
}

// requests counts those of ten minutes, once the poller has read all changes.
func (r *rig) requests() (n int) {
	r.pass(10 * time.Minute)
	r.Do(func() { n = r.Counted + r.Unchanged })
	r.pass(10 * time.Minute)
	r.Do(func() { n = r.Counted + r.Unchanged - n })

	return n
}

func TestRunningJobsTakeNoRequests(t *testing.T) {
	playObeying(t, func(t *testing.T, r *rig) {
		r.Do(func() { r.PageSize = 100 })
		for range 30 {
			r.labelled("ada", "ada")
		}
		idle := r.requests()

		var jobs []*job.Record
		for _, m := range locked(r, &r.sent) {
			jobs = append(jobs, new(r.run(jobOf(m))))
		}
		r.with(func() { r.jobs = jobs })
		if got := r.requests(); len(jobs) != 30 || got > idle {
			t.Errorf("%d jobs take %d requests, and none take %d", len(jobs), got, idle)
		}

		r.with(func() { r.repo.Label = "bug" })
		if got := r.requests(); got > idle {
			t.Errorf("under a new label they take %d requests, want at most %d", got, idle)
		}
	})
}

func TestALabelThatIsBackByTheNextPollEndsNothing(t *testing.T) {
	playObeying(t, func(t *testing.T, r *rig) {
		issue, _, j := r.inReview()
		j = r.run(j)
		r.Change(issue, func() { issue.Labels = nil })
		r.SetLabel(issue, "ada")

		r.runsOn()
		r.must(r.issues.Wanted(t.Context(), r.repo, j))
		r.take("Greet")
	})
}

func TestAnOutsidersPullRequestEndsNothing(t *testing.T) {
	playObeying(t, func(t *testing.T, r *rig) {
		r.labelled("ada", "ada")
		j := r.run(jobOf(r.expect("Greet")...))
		hers := r.Add(forgetest.Issue{By: "eve", Branch: "tenure/dev/1", SHA: "c0"})
		r.Comment(hers, "eve", "@bot stop")
		r.Review(hers, "eve", "CHANGES_REQUESTED", "@bot stop")
		r.Review(hers, "eve", "COMMENTED", "", "@bot stop")
		r.runsOn()
		r.must(r.issues.Wanted(t.Context(), r.repo, j))

		r.Change(hers, func() { hers.Closed = true })
		r.runsOn()
		r.must(r.issues.Wanted(t.Context(), r.repo, j))
		r.take()
	})
}

func TestAStopThatIsEditedIsTakenBack(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.labelled("ada", "ada")
		r.Comment(issue, "ada", "@bot stop")
		waiting := jobOf(r.expect("Greet")...)
		r.unassignable(waiting, "ada has asked")

		r.Change(issue, func() { issue.Comments[0].Text = "@bot use tabs" })
		r.expect("use tabs")
		r.has(r.background(waiting), "Greet", "!stopped")
	})
}

func TestARestoreRunsNothingThatWasStopped(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.labelled("ada", "ada")
		for _, text := range []string{"use tabs", "@bot stop"} {
			r.Comment(issue, "ada", text)
		}
		r.expect("Greet", "use tabs")

		r.with(func() { r.log = nil })
		r.restart()
		for _, m := range r.expect("Greet", "use tabs") {
			r.unassignable(jobOf(m), "ada has asked")
		}
	})
}

func TestAStopKeepsOldTalkFromLaunchingOnceMentionIsOff(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.with(func() { r.repo.Mention = true })
		issue, pull, _ := r.inReview()
		r.Comment(pull, "ada", "LGTM")
		r.Comment(issue, "ada", "@bot stop")
		r.expect()

		r.with(func() { r.repo.Mention = false })
		r.unassignable(jobOf(r.expect("LGTM")...), "ada has asked")
	})
}

func TestTalkDelaysNoStop(t *testing.T) {
	playObeying(t, func(_ *testing.T, r *rig) {
		r.Do(func() { r.PageSize = 100 })
		issue, _, j := r.inReview()
		r.run(j)
		for range 500 {
			r.Comment(issue, "eve", "me too")
		}

		r.pass(twoPolls)
		r.Comment(issue, "ada", "@bot stop")
		r.calledOff("ada has asked")
	})
}

func TestAFloodAfterAnOldStopDiscardsNoWork(t *testing.T) {
	for name, flood := range map[string]func(r *rig, issue, pull *forgetest.Issue){
		"comments": func(r *rig, i, _ *forgetest.Issue) { r.Comment(i, "eve", "spam") },
		"reviews":  func(r *rig, _, p *forgetest.Issue) { r.Review(p, "eve", "COMMENTED", "spam") },
		"history":  func(r *rig, i, _ *forgetest.Issue) { r.Rename(i, "eve", "spam") },
	} {
		t.Run(name, func(t *testing.T) {
			playObeying(t, func(t *testing.T, r *rig) {
				issue, pull, _ := r.inReview()
				r.Comment(issue, "ada", "@bot stop")
				r.pass(time.Second)
				r.SetLabel(issue, "ada")
				j := r.run(jobOf(r.expect("Greet")...))
				for range 70 {
					flood(r, issue, pull)
				}

				r.runsOn()
				r.must(r.issues.Wanted(t.Context(), r.repo, j))
			})
		})
	}
}

func TestACommandIsToldWhatWasStopped(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.labelled("ada", "ada")
		for _, text := range []string{"use tabs", "@bot stop", "use spaces"} {
			r.Comment(issue, "ada", text)
		}

		mail := r.expect("Greet", "use tabs", "use spaces")
		r.unassignable(jobOf(mail[:2]...), "ada has asked")
		r.has(r.background(jobOf(mail...)), "but was stopped", "use tabs", "@bot stop", "Do only what was asked after", "!use spaces")
		r.has(r.background(jobOf(mail[2])), "use tabs", "@bot stop", "!stopped")
	})
}

func TestAStopEndsTheWorkOnWhatWasDeleted(t *testing.T) {
	playObeying(t, func(_ *testing.T, r *rig) {
		issue, _, _ := r.inReview()
		r.Comment(issue, "ada", "@bot stop")
		r.Comment(issue, "ada", "a mistake")
		r.run(jobOf(r.expect("a mistake")...))
		r.Change(issue, func() { issue.Comments = issue.Comments[:1] })
		r.runsOn()

		r.Comment(issue, "ada", "@bot stop")
		r.calledOff("ada has asked")
	})
}

func TestFailedChecksWaitAfterAStop(t *testing.T) {
	playObeying(t, func(_ *testing.T, r *rig) {
		issue, pull, _ := r.inReview()
		r.push(pull, "c1")
		r.run(jobOf(r.expect("commit c1")...))
		r.Comment(pull, "ada", "@bot stop")
		r.Comment(pull, "ada", "skip that test") // in the same poll
		r.calledOff("ada has asked")
		r.with(func() { r.jobs = nil })
		r.take("skip that test")

		r.Comment(pull, "ada", "@bot stop")
		r.push(pull, "c2")
		r.Comment(pull, "eve", "go on")
		r.expect()

		r.Comment(issue, "ada", "go on")
		begun := r.expect("go on")[0]
		r.with(func() { r.completed = begun.ID })
		r.push(pull, "c3")
		j := r.run(jobOf(r.expect("commit c3")...))
		r.has(r.background(j), "Greet", "!Do only")
		r.runsOn()
	})
}

func TestOnlyAMentionStartsALaunch(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.with(func() {
			r.repo.Mention = true
			r.repo.CheckRounds = 1
		})
		issue, pull, j := r.inReview()
		r.push(pull, "c1")
		r.reply(r.expect("commit c1")[0], "fixed")
		r.has(pull.Comments[0].Text, "write a comment that mentions this bot to say")

		r.Comment(pull, "ada", "LGTM, thanks! @team can you merge this?")
		r.Comment(pull, "eve", "@bot unheard")
		r.push(pull, "c2")
		r.expect()

		r.Comment(issue, "ada", "@bot one more")
		r.Review(pull, "ada", "COMMENTED", "", "rename")
		r.has(r.background(jobOf(r.expect("one more", "rename", "commit c2")[0])), "LGTM")

		r.Comment(issue, "ada", "@bot stop")
		r.unassignable(j, "write a comment that mentions `@bot`.")
	})
}

func TestALabelOnAPersonsPullRequestIsRefusedOnce(t *testing.T) {
	playObeying(t, func(t *testing.T, r *rig) {
		r.with(func() { r.blocked = "repository:team" })
		var pulls []*forgetest.Issue
		for _, who := range [][2]string{{"eve", "ada"}, {"eve", "eve"}, {"bot", "ada"}, {"ada", "bot"}, {"ada", "team"}} {
			pull := r.Add(forgetest.Issue{By: who[0], Branch: "feature", SHA: "c0"})
			r.SetLabel(pull, who[1])
			pulls = append(pulls, pull)
		}
		r.expect()

		r.Comment(pulls[0], "ada", "@bot please review")
		r.stop()
		r.seat = "coder" // whose outbox knows of no post
		r.restart()
		r.expect()
		r.has(pulls[0].Comments[0].Text, "#1 is a pull request", "neither reviews", "label an issue")
		for i, want := range []int{2, 0, 0, 0, 0} {
			if got := len(pulls[i].Comments); got != want {
				t.Errorf("#%d has %d comments, want %d", i+1, got, want)
			}
		}

		r.Do(func() { r.PageSize = 100 })
		with := r.requests()
		for _, pull := range pulls {
			r.Do(func() { pull.Labels = nil })
		}
		if without := r.requests(); with > without {
			t.Errorf("the labels take %d more requests", with-without)
		}
	})
}

func TestAReplySaysHowToGoOn(t *testing.T) {
	var now time.Time
	running := job.Record{Kind: events.JobSandbox, State: events.JobRunning, Spec: &events.SandboxSpec{}, Sandbox: events.JobLaunch{Launch: 1}}
	replied := func(j job.Record) job.Record { return job.End(j, events.JobCompleted, "", now) }
	cancelled, _, _ := job.Decide(running, job.Decision{Verb: job.Cancel, By: "olga", Reason: "private"}, false, now)
	calledOff, _ := job.CallOff(running, job.WhyCalledOff("it is closed", "reopen it"), now)

	for _, c := range []struct {
		kind string
		j    job.Record
		want string
	}{
		{channel.KindReply, replied(job.Finish(running, job.Exit{Outcome: events.JobDone}, now)), "Text."},
		{channel.KindReply, replied(job.Finish(running, job.Exit{Outcome: events.JobTimeout}, now)), "Text.\n\nTo try again, write a comment."},
		{channel.KindReply, replied(job.Published(running, job.WhyCalledOff("it is closed", "reopen it"), now)), "Text."},
		{channel.KindApology, cancelled, "The run was stopped through Tenure. To take this work up again, write a comment."},
		{channel.KindApology, calledOff, "The command was stopped, and nothing was pushed: it is closed. To take this work up again, reopen it."},
		{channel.KindApology, job.End(running, events.JobCancelled, job.WhyMayBeDone, now), "Text."},
	} {
		to, _ := repository.ParseAddress("repository:team/shop#1")
		comment := repository.CommentText(channel.Post{Seat: "dev", Kind: c.kind, Text: "Text."}, to, events.RepositorySpec{}, c.j)
		if got, _ := repository.CutMarker(comment); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
