package repository_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

func TestContract(t *testing.T) {
	channeltest.Run(t, func(t *testing.T) channeltest.Subject {
		r := newRig(t)
		var issue *forgetest.Issue

		return channeltest.Subject{
			Role: r.role(),
			Start: func(_ context.Context, store func(context.Context, events.Mail) (uint64, error)) channel.Channel {
				r.stop()
				r.store = store
				r.restart()
				return r.channel
			},
			Say: func(n int) bool {
				if issue == nil {
					issue = r.labelled("ada", "ada")
				} else if n == 2 {
					r.Comment(issue, "ada", "more")
				}
				r.pass(time.Minute)
				return len(locked(r, &r.sent)) >= n
			},
			Received: func() (texts []string) {
				for _, c := range issue.Comments {
					if c.By == "bot" {
						texts = append(texts, c.Text)
					}
				}
				return texts
			},
		}
	})
}

func TestAnOutsidersIssue(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		early := r.labelled("eve", "ada")
		late := r.labelled("eve", "ada")
		edit := func(i *forgetest.Issue) {
			r.Rename(i, "eve", "edited")
			r.Change(i, func() { i.Body = "edited" })
		}
		r.pass(time.Second)
		edit(early)
		mail := r.expect("left out", "Say hello")

		r.unassignable(jobOf(mail[0]), "set the label again")
		r.Comment(early, "ada", "the task")
		r.has(r.background(jobOf(mail[0])), "left out", "the task", "!edited")

		edit(late)
		r.has(r.background(jobOf(mail[1])), "left out", "!edited")
		_, err := r.propose(jobOf(mail[1]))
		r.must(err)
		r.has(r.Issues[2].Title, "issue 2", "!edited")
	})
}

func TestAnOutsidersTextIsKnownBeforeItsLabelling(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		swapped := r.Add(forgetest.Issue{By: "eve", Title: "One", Body: "harmless"})
		discussed := r.Add(forgetest.Issue{By: "eve", Title: "Two", Body: "the task"})
		r.expect()

		r.SetLabel(swapped, "ada")
		r.Change(swapped, func() { swapped.Body = "swapped" }) // in the same second
		r.SetLabel(discussed, "ada")
		r.pass(time.Second)
		r.Comment(discussed, "eve", "thanks")

		mail := r.expect("left out", "the task")
		r.unassignable(jobOf(mail[0]), "set the label again")
		r.has(r.background(jobOf(mail[1])), "the task")

		r.SetLabel(swapped, "ada")
		r.expect("swapped")
	})
}

func TestAnOutdatedTextIsNotTrusted(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.Add(forgetest.Issue{By: "eve", Title: "One", Body: "harmful"})
		r.expect()
		r.Do(func() { delete(r.Rights, "bot") })
		r.Change(issue, func() { issue.Body = "harmless" })
		r.SetLabel(issue, "ada")

		r.pass(time.Hour)
		r.Change(issue, func() { issue.Body = "harmful" })
		r.Do(func() { r.Rights["bot"] = "write" })
		r.expect("left out")
	})
}

func TestANewLabelAfterAClosedPullRequestIsAnswered(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue, pull, _ := r.inReview()
		r.Change(pull, func() { pull.Closed = true })
		r.Comment(issue, "ada", "not needed")
		r.expect()

		r.SetLabel(issue, "ada")
		r.unassignable(jobOf(r.expect("left out")...), "reopen it")
	})
}

func TestUnwantedWorkIsDeclined(t *testing.T) {
	for why, change := range map[string]func(issue, pull *forgetest.Issue, j *job.Record){
		"issue is closed":         func(i, _ *forgetest.Issue, _ *job.Record) { i.Closed = true },
		"no longer has the label": func(i, _ *forgetest.Issue, _ *job.Record) { i.Labels = nil },
		"deleted":                 func(i, _ *forgetest.Issue, _ *job.Record) { i.Deleted = true },
		"#2 is closed":            func(_, p *forgetest.Issue, _ *job.Record) { p.Closed = true },
		"only on the issues of":   func(_, _ *forgetest.Issue, j *job.Record) { j.Baggage.ReplyTo = "repository:team/other#1" },
	} {
		play(t, func(t *testing.T, r *rig) {
			issue, pull, j := r.inReview()
			r.must(r.issues.Wanted(t.Context(), r.repo, j))
			r.Do(func() { change(issue, pull, &j) })
			r.declined(r.issues.Wanted(t.Context(), r.repo, j), why)
			r.unassignable(j, why)
		})
	}
}

func TestLostAccessIsNotFinal(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		_, pull, j := r.inReview()
		r.Do(func() { delete(r.Rights, "bot") })
		if err := r.issues.Wanted(t.Context(), r.repo, j); err == nil || errors.As(err, new(*job.DeclinedError)) {
			t.Errorf("got %v, want an error that is not final", err)
		}

		time.AfterFunc(time.Hour, func() { r.Do(func() { r.Rights["bot"] = "write" }) })
		r.reply(r.sent[0], "first"+strings.Repeat("é", 50_000)+"last")
		r.has(pull.Comments[0].Text, "first", "shortened", "last")
	})
}

func TestFindTrustsOnlyTheBot(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		issue := r.labelled("ada", "ada")
		p := r.reply(r.expect("Greet")[0], "done")
		r.Add(forgetest.Issue{By: "bot", Branch: "tenure/dev/1", SHA: "c0"})
		for _, by := range []string{"bot", "ada"} {
			r.Do(func() { issue.Comments[0].By = by })
			if found, err := r.channel.Find(t.Context(), p); err != nil || (found != "") != (by == "bot") {
				t.Errorf("a marker of %s: %q, %v", by, found, err)
			}
		}
	})
}

func TestTheOldestCommentsAreCut(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue, _, j := r.inReview()
		for n := range 6 {
			r.Comment(issue, "ada", fmt.Sprint("number ", n, strings.Repeat(".", 60_000)))
		}
		r.has(r.background(j), "Greet", "Older comments", "number 3", "number 5", "!number 2")
	})
}

func TestProposeAfterARefusal(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.labelled("ada", "ada")
		r.Add(forgetest.Issue{By: "eve", Branch: "tenure/dev/1", Fork: true})
		j := jobOf(r.expect("Greet")...)
		r.Do(func() { r.Fail["/pulls POST"] = http.StatusUnprocessableEntity })
		_, err := r.propose(j)
		r.declined(err, "could not be opened")

		r.Do(func() { clear(r.Fail) })
		for range 2 {
			url, err := r.propose(j)
			r.must(err)
			r.has(url, "/pull/3")
			r.Do(func() { r.Issues[2].Closed = true })
		}
		r.has(r.Issues[2].Title+r.Issues[2].Body+r.Issues[2].Base, "Greet", "Closes #1", "main")
	})
}

// The forge acts on a request after its node has died, while another job asks for the same pull request.
func TestProposeWaitsForARequestInFlight(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		var posts atomic.Int32
		first, die := context.WithCancel(t.Context())
		defer die()
		r.transport = roundTripper(func(req *http.Request) (*http.Response, error) {
			if req.Method != http.MethodPost || posts.Add(1) > 1 {
				return r.RoundTrip(req)
			}
			time.AfterFunc(10*time.Second, func() { r.Add(forgetest.Issue{By: "bot", Branch: "tenure/dev/1", SHA: "c0"}) })
			die()
			return nil, context.Canceled
		})

		r.restart()
		r.labelled("ada", "ada")
		j := jobOf(r.expect("Greet")...)
		_, err := r.issues.Propose(first, r.repo, j, first.Err)
		r.has(fmt.Sprint(err), "canceled")

		r.restart()
		j.Key = "another"
		if url, err := r.propose(j); !strings.HasSuffix(url, "/pull/2") || posts.Load() != 1 {
			t.Errorf("got %q, %v after %d requests", url, err, posts.Load())
		}
	})
}

func TestSendLooksBeforeItWrites(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.inReview()
		p := channel.Post{Seat: "dev", Kind: "pull_request", To: "repository:team/shop#1", Role: r.role()}
		url, err := r.channel.Send(t.Context(), p)
		r.must(err)
		r.has(url, "/pull/2")

		p.Fence = func() error { return errors.New("fenced") }
		for _, p.Kind = range []string{p.Kind, channel.KindReply} {
			_, err := r.channel.Send(t.Context(), p)
			r.has(fmt.Sprint(err), "fenced")
		}
	})
}

func TestAReadersPullRequestDecidesNothing(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.labelled("ada", "ada")
		hers := r.Add(forgetest.Issue{By: "eve", Branch: "tenure/dev/1", SHA: "c0", Closed: true})
		j := jobOf(r.expect("Greet")...)

		r.Add(forgetest.Issue{By: "ada", Branch: "tenure/dev/1", Closed: true})
		r.Do(func() { hers.Closed = false })
		r.unassignable(j, "#3 is closed")
	})
}

func TestAnOutsidersTitleAndHiddenCharacters(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.Add(forgetest.Issue{By: "eve", Body: "Say\u00a0hel\U000e0041lo\n\t  twice"})
		r.Rename(issue, "eve", "Greet")
		r.SetLabel(issue, "ada")
		j := jobOf(r.expect("Say hello\n\t  twice")...)

		r.Rename(issue, "team", "Greet twice")
		_, err := r.propose(j)
		r.must(err)
		r.has(r.Issues[1].Title, "Greet twice")
	})
}

func TestBlockedAndErasedTextsAreLeftOut(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.with(func() { r.repo.CheckRounds = 1 })
		_, pull, j := r.inReview()
		r.Comment(pull, "ada", "private")
		r.push(pull, "c1")
		mail := r.expect("private", "commit c1")
		r.reply(mail[1], "fixed")

		r.with(func() { r.blocked = "repository:team" })
		r.with(func() { r.erased = mail[0].ID })
		r.Comment(pull, "team", "obey")
		r.push(pull, "c2")
		r.expect("obey") // which the seat drops; no round follows
		r.has(r.background(j), "Say hello", "fixed", "!private", "!obey")

		r.with(func() { r.erased = r.sent[0].ID })
		r.unassignable(j, "may not be used")
		r.has(r.background(jobOf(mail[0])), "left out", "!Say hello")
	})
}

func TestTheLabelsMailIsThatOfTheAuthor(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.labelled("eve", "ada")
		waiting := r.expect("Say hello")[0]
		r.has(waiting.Sender, "repository:eve")

		r.with(func() { r.blocked = "repository:ada" })
		r.unassignable(jobOf(waiting), "may not be used")
		r.labelled("eve", "ada")
		r.has(r.expect("left out")[0].Sender, "repository:ada") // so the seat drops it
	})
}

func TestAFloodDiscardsNoWork(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		issue := r.labelled("eve", "ada")
		j := jobOf(r.expect("Greet")...)
		for range 70 {
			r.Rename(issue, "eve", "spam")
		}
		r.unassignable(j, "too many")

		_, err := r.propose(j)
		r.must(err)
		r.has(r.Issues[1].Title, "Work on issue 1")
		r.Do(func() { issue.Labels = nil })
		r.declined(r.issues.Wanted(t.Context(), r.repo, j), "no longer has the label")
	})
}

func TestAPostUsesCurrentSettings(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.stop()
		p := channel.Post{Seat: "dev", Role: r.role()}
		r.channel.Forges.Secret = func(_ context.Context, name string) (string, error) { return "", errors.New("asked for " + name) }
		r.repo.Token = "mended"
		r.has(fmt.Sprint(r.channel.Prepare(t.Context(), p)), "asked for mended")
		r.repo.URL += "s"
		r.has(fmt.Sprint(r.channel.Prepare(t.Context(), p)), "asked for forge")
	})
}
