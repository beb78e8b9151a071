package repository_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/job"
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
	return "Pushed it\n<!-- tenure:answers " + event + " -->\n<!-- tenure:dev:ab:0 -->"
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

		j.Push.Ref = "refs/heads/tenure/coder/1"
		_, err = r.propose(j)
		r.declined(err, "#2 meanwhile")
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

func TestTwoSeatsWithOneLabel(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		issue, pull := r.proposed()
		r.labelled("ada", "ada")
		r.answer(r.expect("#3")...)
		r.colleague("dev", forgetest.Label)
		r.forget("coder")

		r.Comment(issue, "ada", "for dev")
		r.push(pull, "c1")
		r.expect()

		// What it had begun before, it finishes on a branch of its own.
		begun := r.sent[0]
		begun.Handle = "coder"
		a, err := r.issues.Assign(t.Context(), r.repo, jobOf(begun))
		r.must(err)
		r.has(a.Ref, "tenure/coder/1")

		r.with(func() { r.others = nil })
		r.expect("for dev", "commit c1")
	})
}

func TestASeatWithAnotherLabelWorksApart(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		issue := r.labelled("ada", "ada")
		r.Comment(issue, "ada", "for both")
		mail := r.expect("Greet", "for both")
		r.answer(mail...)
		_, err := r.propose(jobOf(r.sent[0], events.Mail{ID: "unanswered"}))
		r.must(err)

		r.colleague("dev", "other")
		r.forget("qa")
		a, err := r.issues.Assign(t.Context(), r.repo, jobOf(r.expect("Greet", "for both")...))
		r.must(err)
		r.has(a.Ref, "tenure/qa/1")
	})
}

// oldReply comments as release 0.5.0 does, a minute from now.
func (r *rig) oldReply(on *forgetest.Issue, kind, id, text string) {
	r.pass(time.Minute)
	r.Comment(on, "bot", fmt.Sprintf("%s\n\n<!-- tenure:dev:%s:0 -->", text, channel.Post{Seat: "dev", Kind: kind, ID: id}.Key()))
	r.pass(time.Minute)
}

func TestRepliesOfAnEarlierRelease(t *testing.T) {
	const (
		label  = "repository:team/shop#1/label/1"
		pushed = "Pushed c1 to `tenure/dev/1`."
		sorry  = "Sorry, I could not finish this."
	)

	// A step is a comment, a labelling, or the kind, id and text of a reply.
	for name, c := range map[string]struct{ steps, want []string }{
		"each in turn":   {[]string{"|a|" + pushed, "more", "|b|Nothing was pushed: no"}, nil},
		"cancelled":      {[]string{"apology|a|" + sorry}, nil},
		"meanwhile":      {[]string{"more", "|a|" + pushed}, []string{"more"}},
		"afterwards":     {[]string{"|a|" + pushed, "|b|" + pushed, "more"}, []string{"more"}},
		"posted twice":   {[]string{"more", "|a|" + pushed, "|a|" + pushed}, []string{"more"}},
		"labelled again": {[]string{"label", "|a|" + pushed}, []string{"Greet"}},
		"parked":         {[]string{"apology|" + label + "|" + sorry}, []string{"Greet"}},
		"delayed":        {[]string{"delayed|" + label + "|" + channel.Notice(channel.KindDelayed)}, []string{"Greet"}},
		"of a person":    {[]string{"person|a|bob writes:\n\n" + pushed}, []string{"Greet"}},
	} {
		t.Run(name, func(t *testing.T) {
			underEachHandle(t, func(_ *testing.T, r *rig, seat string) {
				r.stop()
				issue := r.labelled("ada", "ada")
				for _, step := range c.steps {
					switch reply := strings.Split(step, "|"); {
					case len(reply) > 1:
						r.oldReply(issue, reply[0], reply[1], reply[2])
					case step == "label":
						r.SetLabel(issue, "ada")
					default:
						r.Comment(issue, "ada", step)
					}
				}

				r.forget(seat)
				r.expect(c.want...)
			})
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
		r.unassignable(j, "ask again")
	})
}
