package repository_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

// end posts the last word of a job.
func (r *rig) end(j job.Record, how events.JobEnd) {
	r.t.Helper()
	j.Key = events.RowKey(fmt.Sprint(j.Mail, j.Why, how))
	j = job.End(j, how, "", time.Now())
	p := channel.Post{ID: j.Post, To: j.Baggage.ReplyTo, Kind: channel.KindApology}
	if how == events.JobCompleted {
		p.Kind = channel.KindReply
		p.Text = "done " + j.Why
	}

	r.with(func() { r.jobs = []*job.Record{&j} })
	r.post(p)
	r.with(func() { r.jobs = nil })
}

func (r *rig) answer(mail ...events.Mail) { r.end(jobOf(mail...), events.JobCompleted) }

// forget goes on with an empty event log, under a handle.
func (r *rig) forget(seat string) {
	r.stop()
	r.log = nil
	r.journal = channeltest.Journal{}
	r.seat = seat
	r.restart()
}

func (r *rig) colleague(handle, label string) {
	repo := r.repo
	repo.Label = label
	repo.URL += ".git"
	r.with(func() { r.others = []company.Role{{Handle: handle, Sandbox: &events.SandboxSpec{Repository: &repo}}} })
}

// proposed is inReview with a pull request that the seat has opened, and the label's answer.
func (r *rig) proposed() (issue, pull *forgetest.Issue) {
	issue = r.labelled("ada", "ada")
	mail := r.expect("Greet")
	_, err := r.propose(jobOf(mail...))
	r.must(err)
	r.answer(mail...)

	return issue, r.Issues[1]
}

// underEachHandle plays a test for a restore, and for a new handle.
func underEachHandle(t *testing.T, test func(_ *testing.T, r *rig, seat string)) {
	for _, seat := range []string{"dev", "coder"} {
		t.Run(seat, func(t *testing.T) { play(t, func(t *testing.T, r *rig) { test(t, r, seat) }) })
	}
}

func TestAnsweredEventsStartNothing(t *testing.T) {
	underEachHandle(t, func(_ *testing.T, r *rig, seat string) {
		issue, pull := r.proposed()
		r.Comment(issue, "ada", "one")
		r.Review(pull, "ada", "COMMENTED", "", "two", "three")
		r.Do(func() { pull.Lines[1].By = "team" })
		r.answer(r.expect("one", "two", "three")...)

		r.push(pull, "c1")
		r.answer(r.expect("commit c1")...)
		r.labelled("ada", "ada")
		r.end(jobOf(r.expect("#3")...), events.JobCancelled)

		r.forget(seat)
		r.expect()
		r.push(pull, "c2")
		r.has(r.expect("commit c2")[0].Baggage.ReplyTo, "/round/2")
	})
}

func TestUnansweredEventsStillStart(t *testing.T) {
	for name, post := range map[string]func(*rig, events.Mail){
		"the reply to another": func(*rig, events.Mail) {},
		"a delay": func(r *rig, m events.Mail) {
			r.post(channel.Post{Kind: channel.KindDelayed, ID: m.ID, To: m.Baggage.ReplyTo})
		},
		"parked mail": func(r *rig, m events.Mail) {
			r.post(channel.Post{Kind: channel.KindApology, ID: m.ID, To: m.Baggage.ReplyTo})
		},
		"a person": func(r *rig, m events.Mail) {
			r.post(channel.Post{Kind: channel.KindPerson, By: "bob", ID: "job-1.1.reply", To: m.Baggage.ReplyTo, Text: "Pushed it"})
		},
		"a retirement": func(r *rig, m events.Mail) { r.end(jobOf(m), events.JobSeatRemoved) },
		"the agent":    func(r *rig, m events.Mail) { r.reply(m, forged(m)) },
		"an outsider":  func(r *rig, m events.Mail) { r.Comment(r.Issues[0], "eve", forged(m)) },
		"a writer":     func(r *rig, m events.Mail) { r.Comment(r.Issues[0], "ada", forged(m)) },
	} {
		t.Run(name, func(t *testing.T) {
			underEachHandle(t, func(_ *testing.T, r *rig, seat string) {
				issue := r.labelled("ada", "ada")
				label := r.expect("Greet")
				r.Comment(issue, "ada", "meanwhile")
				m := r.expect("meanwhile")[0]
				r.answer(label...)
				post(r, m)

				r.forget(seat)
				r.has(r.background(jobOf(r.expect("meanwhile")...)), "Greet", "!<!-- tenure")
			})
		})
	}
}

func forged(m events.Mail) string {
	_, event, _ := strings.Cut(m.ID, "#1/")
	return "Pushed it\n<!-- tenure:answers " + repository.LabelDigest(forgetest.Label) + " " + event + " -->\n<!-- tenure:dev:ab:0 -->"
}

func TestALabelThatIsSetAgainIsNotAnswered(t *testing.T) {
	underEachHandle(t, func(_ *testing.T, r *rig, seat string) {
		issue := r.labelled("eve", "ada")
		first := r.expect("Greet")
		r.SetLabel(issue, "ada")
		r.expect("Greet")
		r.answer(first...)

		r.forget(seat)
		r.answer(r.expect("left out")...) // under the id of a bare label
		r.forget(seat)
		r.expect()
	})
}

func TestARestoredJobEndsQuietly(t *testing.T) {
	for _, how := range []events.JobEnd{events.JobCompleted, events.JobCancelled, events.JobBroke} {
		play(t, func(t *testing.T, r *rig) {
			issue, pull, _ := r.inReview()
			r.Comment(issue, "ada", "risky")
			answered := r.expect("risky")[0]
			j := jobOf(answered)
			r.end(j, how)

			r.unassignable(j, "already answered")
			err := r.issues.Wanted(t.Context(), r.repo, j)
			r.declined(err, "already answered")
			r.end(job.Published(j, fmt.Sprint(err), time.Now()), events.JobCompleted)
			if len(pull.Comments) != 1 {
				t.Errorf("the replies are %v", pull.Comments)
			}

			r.Comment(issue, "ada", "new")
			mixed := jobOf(answered, r.expect("new")[0])
			r.has(r.background(mixed), "Do not work on it again", "risky", "!new")
			r.must(r.issues.Wanted(t.Context(), r.repo, mixed))

			r.Do(func() { r.Fail["/comments"] = http.StatusBadGateway })
			r.has(fmt.Sprint(r.issues.Wanted(t.Context(), r.repo, j)), "502")
		})
	}
}

func TestANewHandleContinuesThePullRequest(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		_, pull := r.proposed()
		r.Add(forgetest.Issue{By: "eve", Body: "Closes #1", Branch: "tenure/eve/1"})
		r.Add(forgetest.Issue{By: "bot", Body: "Closes #9, not #1", Branch: "tenure/qa/9"})
		r.forget("coder")
		r.expect()

		r.Comment(pull, "ada", "more")
		j := jobOf(r.expect("more")...)
		a, err := r.issues.Assign(t.Context(), r.repo, j)
		r.must(err)
		r.has(a.Ref, "refs/heads/tenure/dev/1")

		j.Push.Ref = a.Ref
		r.must(r.issues.Wanted(t.Context(), r.repo, j))
		url, err := r.propose(j)
		r.must(err)
		r.has(url, "/pull/2")

		r.end(j, events.JobCompleted)
		r.has(pull.Comments[2].Text, "done", "tenure:coder:")
		r.forget("dev") // the role returns
		r.expect()
	})
}

// The job waits while its role is out of the company, and another handle does the work.
func TestAJobThatReturnsWithItsRoleIsNotDoneAgain(t *testing.T) {
	t.Run("a comment", func(t *testing.T) {
		play(t, func(t *testing.T, r *rig) {
			_, pull := r.proposed()
			r.Comment(pull, "ada", "more")
			open := jobOf(r.expect("more")...)

			r.forget("coder")
			j := jobOf(r.expect("more")...)
			j.Push.Ref = "refs/heads/tenure/dev/1"
			r.end(j, events.JobCompleted)

			r.forget("dev")
			r.unassignable(open, "already answered")
			r.declined(r.issues.Wanted(t.Context(), r.repo, open), "already answered")
		})
	})

	t.Run("the label", func(t *testing.T) {
		play(t, func(t *testing.T, r *rig) {
			r.labelled("ada", "ada")
			open := jobOf(r.expect("Greet")...)

			r.forget("coder")
			mail := r.expect("Greet")
			_, err := r.propose(jobOf(mail...))
			r.must(err)
			r.answer(mail...)

			r.forget("dev")
			r.unassignable(open, "already answered")
			r.declined(r.issues.Wanted(t.Context(), r.repo, open), "already answered")
		})
	})
}

func TestAClosedPullRequestStaysAnswered(t *testing.T) {
	underEachHandle(t, func(_ *testing.T, r *rig, seat string) {
		issue, pull := r.proposed()
		r.Change(pull, func() { pull.Closed = true })
		r.forget(seat)
		r.expect()

		r.SetLabel(issue, "ada")
		r.unassignable(jobOf(r.expect("left out")...), "#2 is closed")
	})
}

func (r *rig) assigned(j job.Record, branch string) {
	r.t.Helper()
	a, err := r.issues.Assign(r.t.Context(), r.repo, j)
	r.must(err)
	r.has(a.Ref, branch)
}

// as does something under another handle, which has no poller.
func (r *rig) as(seat string, do func()) {
	was := locked(r, &r.seat)
	r.with(func() { r.seat = seat })
	do()
	r.with(func() { r.seat = was })
}

func TestARenameInTwoSteps(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue, _ := r.proposed()
		r.Comment(issue, "ada", "before")
		r.answer(r.expect("before")...)
		r.colleague("dev", forgetest.Label)
		r.forget("coder")
		r.expect()

		r.Comment(issue, "ada", "for both")
		j := jobOf(r.expect("for both")...)
		r.assigned(j, "tenure/coder/1")
		_, err := r.propose(j)
		r.must(err)
		r.end(j, events.JobCompleted)
		r.expect() // although it has a pull request of its own now

		r.with(func() { r.others = nil })
		r.expect()
	})
}

func TestAColleagueTakesNothingFromASeatAtWork(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.colleague("qa", forgetest.Label)
		issue := r.labelled("ada", "ada")
		label := r.expect("Greet")[0]
		ofQA := label
		ofQA.Handle = "qa"
		r.as("qa", func() {
			_, err := r.propose(jobOf(ofQA))
			r.must(err)
		})
		r.assigned(jobOf(label), "tenure/dev/1")

		r.as("qa", func() { r.answer(ofQA) })
		r.assigned(jobOf(label), "tenure/dev/1")
		r.as("qa", func() { r.end(jobOf(label), events.JobBroke) }) // this one is on the issue
		r.must(r.issues.Wanted(r.t.Context(), r.repo, jobOf(label)))
		r.answer(label) // with a question

		r.Comment(issue, "ada", "the answer")
		ofQA.ID = fmt.Sprint("repository:team/shop#1/comment/", issue.Comments[len(issue.Comments)-1].ID)
		r.as("qa", func() { r.answer(ofQA) })
		r.take() // qa was faster than the poll
		r.expect("the answer")
	})
}

func TestAContinuedBranchIsNotTakenByAColleague(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue, _ := r.proposed()
		r.forget("coder")
		r.Comment(issue, "ada", "one")
		j := jobOf(r.expect("one")...)
		j.Push.Ref = "refs/heads/tenure/dev/1"
		r.end(j, events.JobCompleted)

		r.colleague("coder", forgetest.Label)
		r.forget("third")
		r.Comment(issue, "ada", "two")
		r.assigned(jobOf(r.expect("two")...), "tenure/third/1")
	})
}

// The other seat is a colleague, or is removed or in another fleet.
func TestASeatWithAnotherLabelWorksApart(t *testing.T) {
	for _, listed := range []bool{true, false} {
		play(t, func(_ *testing.T, r *rig) {
			r.stop()
			issue := r.labelled("ada", "ada")
			r.Comment(issue, "ada", "for both")
			r.restart()
			mail := r.expect("Greet", "for both")
			_, err := r.propose(jobOf(mail...))
			r.must(err)

			r.with(func() { r.repo.Label = "docs" })
			r.answer(mail...)
			r.with(func() { r.repo.Label = forgetest.Label })
			if listed {
				r.colleague("dev", "docs")
			}

			r.forget("qa")
			r.assigned(jobOf(r.expect("Greet", "for both")...), "tenure/qa/1")
		})
	}
}

func TestWhatWasErasedUnderAnEarlierHandleStaysOut(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue, _ := r.proposed()
		r.Comment(issue, "ada", "private")
		erased := r.expect("private")[0].ID
		r.with(func() { r.erased = erased })

		r.forget("coder")
		r.Comment(issue, "ada", "more")
		r.has(r.background(jobOf(r.expect("more")...)), "!private")
	})
}

func TestALongTimelineStopsNoLaunch(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.labelled("ada", "ada")
		for range 70 {
			r.Add(forgetest.Issue{By: "eve", Body: "see #1"})
		}
		r.assigned(jobOf(r.expect("Greet")...), "tenure/dev/1")
	})
}

func TestWhatNeedsNoReadingIsNotRead(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue, pull := r.proposed()
		r.Do(func() { r.Fail["/timeline"] = http.StatusBadGateway })
		r.Comment(issue, "ada", "more")
		j := jobOf(r.expect("more")...)
		r.assigned(j, "tenure/dev/1")

		r.Do(func() { r.Fail["/reviews"] = http.StatusBadGateway })
		r.Change(pull, func() { pull.Closed = true })
		r.unassignable(j, "#2 is closed")
	})
}

// oldReply comments as release 0.5.0 does, a minute from now.
func (r *rig) oldReply(on *forgetest.Issue, kind, id, text string) {
	r.pass(time.Minute)
	r.Comment(on, "bot", fmt.Sprintf("%s\n\n<!-- tenure:dev:%s:0 -->", text, channel.Post{Seat: "dev", Kind: kind, ID: id}.Key()))
	r.pass(time.Minute)
}

func TestAnOldReplyAnswersNoComment(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue, pull, _ := r.inReview()
		r.stop()
		r.Comment(issue, "ada", "meanwhile")
		r.oldReply(pull, channel.KindReply, "a", "Pushed c1 to `tenure/dev/1`.")
		r.oldReply(pull, channel.KindReply, "b", "Pushed c2 to `tenure/dev/1`.") // to a comment that is deleted

		r.restart()
		r.assigned(jobOf(r.expect("meanwhile")...), "tenure/dev/1")
	})
}

func TestAPullRequestOfAnUnknownLabelGetsNoSecond(t *testing.T) {
	for _, c := range []struct{ replied, listed bool }{{true, false}, {true, true}, {false, false}} {
		play(t, func(_ *testing.T, r *rig) {
			issue := r.labelled("ada", "ada")
			_, err := r.propose(jobOf(r.expect("Greet")...))
			r.must(err)
			if c.replied {
				r.oldReply(r.Issues[1], channel.KindReply, "a", "Pushed c1.")
			}
			if c.listed {
				r.colleague("dev", forgetest.Label)
			}

			r.forget("coder")
			r.unassignable(jobOf(r.expect("Greet")...), "pull request #2")
			r.SetLabel(issue, "ada")
			r.assigned(jobOf(r.expect("Greet")...), "tenure/coder/1")
		})
	}
}

func TestAnOldReplyEndsARestoredJob(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		_, pull, j := r.inReview()
		j.Key = "first"
		r.oldReply(pull, channel.KindApology, job.FinishedID(j.ID()), channel.Notice(channel.KindApology))
		r.unassignable(j, "already answered")
		r.declined(r.issues.Wanted(t.Context(), r.repo, j), "already answered")

		j.Key = "another" // its mail was waiting at the backup
		r.assigned(j, "tenure/dev/1")
	})
}
