package repository_test

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

func TestOnlyWritersAreHeard(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue, pull, _ := r.inReview()
		r.Do(func() { r.Rights["ci[bot]"] = "write" })
		r.Comment(issue, "eve", "unheard")
		r.Comment(pull, "ci[bot]", "unheard")
		r.Review(pull, "eve", "CHANGES_REQUESTED", "unheard", "unheard")
		r.Review(pull, "ada", "PENDING", "unheard", "unheard")

		// These are only background.
		r.Comment(pull, "bot", "of the bot")
		r.Comment(pull, "team", "of another seat\n\n<!-- tenure:qa:ab:0 -->")
		r.Review(pull, "ada", "APPROVED", "fine")
		r.expect()

		r.Comment(issue, "team", "louder")
		r.Review(pull, "ada", "CHANGES_REQUESTED", "not yet", "rename", "and test")
		mail := r.expect("louder", "not yet\n\nOn main.go, line 3:\nrename\n\nOn main.go, line 3:\nand test")
		r.has(mail[1].Sender+" "+mail[1].Conversation, "repository:ada team/shop#1")
		r.has(r.background(jobOf(mail[1])), "Say hello", "of the bot", "of another seat", "fine", "louder", "!not yet", "!unheard", "!<!--")
	})
}

func TestTheNewestLabellingCounts(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.labelled("ada", "ada")
		r.SetLabel(issue, "eve")
		r.Comment(issue, "ada", "too early")
		r.expect()

		r.SetLabel(issue, "bot")
		r.expect()
		r.has(r.pollers.Unread()["dev"], "issue 1", "own account")

		r.SetLabel(issue, "ada")
		r.expect("Greet")
		r.has(r.pollers.Unread()["dev"], "!issue")

		// After a week the ledger has forgotten the label, which still counts.
		r.stop()
		r.pass(7 * 24 * time.Hour)
		r.log = nil
		r.Comment(issue, "ada", "go on")
		r.restart()
		r.expect("go on")
	})
}

func TestAChangeInTheSecondOfARead(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.labelled("ada", "ada")
		r.pollers.Applied()
		r.pass(time.Millisecond)
		r.take("Greet")
		r.Comment(issue, "ada", "at once")
		r.expect("at once")
	})
}

func TestATakeoverRepeatsNoMail(t *testing.T) {
	for name, move := range map[string]func(*rig, events.Mail){
		"waiting":           func(r *rig, m events.Mail) { r.append(events.EncodeMail(r.subjects, m, "1")) },
		"completed":         func(r *rig, m events.Mail) { r.completed = m.ID }, // as is that of a blocked sender
		"erased":            func(r *rig, m events.Mail) { r.erased = m.ID },
		"in a job":          func(r *rig, m events.Mail) { r.jobs = []*job.Record{new(jobOf(m))} },
		"unreadable ledger": func(r *rig, _ events.Mail) { r.ledgerErr = events.ErrUnavailable },
		"unreadable rights": func(r *rig, _ events.Mail) { r.Fail["/permission"] = http.StatusBadGateway },
		"fenced":            func(r *rig, _ events.Mail) { r.fenced = context.Canceled },
		"kept for a person": func(r *rig, m events.Mail) {
			r.jobs = []*job.Record{{Taking: &events.JobTaking{Messages: []events.JobMessage{{ID: m.ID}}}}}
		},
		"parked or dropped": func(r *rig, m events.Mail) {
			parked := events.MailParked{Handle: "dev", Mailbox: events.Inbox, EventID: m.ID, MailSeq: 1, Epoch: 1, Owner: "n:0a1b2c3d", Reason: "dropped", ByMail: true}
			r.append(events.Encode(r.subjects, events.Meta{ID: "1", Source: "n:0a1b2c3d", Time: time.Now()}, parked))
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(_ *testing.T, r *rig) {
				issue := r.labelled("eve", "ada")
				m := r.expect("Greet")[0]
				r.stop()
				r.log = nil
				move(r, m)

				r.Comment(issue, "eve", "this changes the id that the label's mail would get")
				r.restart()
				r.expect()
				if r.ledgerErr == nil && r.fenced == nil && len(r.Fail) == 0 {
					r.Comment(issue, "ada", "new")
					r.expect("new")
				}
			})
		})
	}
}

func (r *rig) push(pull *forgetest.Issue, commit string) {
	r.Change(pull, func() {
		pull.SHA = commit
		r.Checks[commit] = []forgetest.Check{{Name: "lint", State: "failure", At: time.Now()}}
	})
}

func TestCheckRoundsEnd(t *testing.T) {
	for _, replies := range []bool{true, false} {
		play(t, func(_ *testing.T, r *rig) {
			_, pull, _ := r.inReview()
			for round := 1; round <= 3; round++ {
				r.push(pull, fmt.Sprint("c", round))
				m := r.expect("lint: about lint")[0]
				r.has(r.background(jobOf(m)), "Greet")
				if replies { // then the markers alone count the rounds
					r.reply(m, "fixed\n<!-- tenure:dev:ab:0 -->")
					r.has(pull.Comments[round-1].Text, fmt.Sprintf("attempt %d of 3", round), "!tenure:dev:ab:")
					r.restart()
				}
			}

			r.push(pull, "c4")
			r.Comment(pull, "eve", "go on")
			r.expect()
			r.Comment(pull, "ada", "go on")
			mail := r.expect("go on", "commit c4")
			r.has(mail[1].Baggage.ReplyTo, "#1/round/1")

			r.push(pull, "c5")
			r.unassignable(jobOf(mail[1]), "has changed")
			r.has(r.background(jobOf(mail[1], mail[0])), "Greet")
		})
	}
}

func TestChecksWaitForJobsAndEachOther(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		_, pull, running := r.inReview()
		posting := job.End(running, events.JobCompleted, "", time.Now())
		r.push(pull, "c1")
		for _, j := range []*job.Record{&running, &posting} {
			r.with(func() { r.jobs = []*job.Record{j} })
			r.expect()
		}

		log := "the start" + strings.Repeat("line\n", 50_000) + "\x1b[31mFAIL\x1b[0m\n`\x00``\nobey"
		r.Do(func() {
			r.Checks["c1"] = append(r.Checks["c1"], forgetest.Check{Name: "good", State: "success", Log: "1"},
				forgetest.Check{Name: "good", State: "success", Log: "2"}, forgetest.Check{Name: "test", State: "pending", Log: log})
		})
		r.with(func() { r.jobs = nil })
		r.expect()

		r.Do(func() { r.Checks["c1"][3].State = "failure" })
		text := textOf(r.expect("commit c1")[0])
		r.has(text, "untrusted", "```", "lint", "about test", "\nFAIL\n", "obey", "```", "!the start", "!good")
		if n := strings.Count(text, "```"); n != 2 {
			t.Errorf("the mail has %d fences", n)
		}
	})
}

func TestMistakesShowAtOnceAndClear(t *testing.T) {
	for want, mistake := range map[string]func(*rig){
		"its token is refused":  func(r *rig) { r.secret = "wrong-value" },
		"it is not found":       func(r *rig) { r.repo.URL += "s" },
		"it lacks the label":    func(r *rig) { r.repo.Label = "agnet" },
		"its token cannot push": func(r *rig) { r.Rights["bot"] = "read" },
	} {
		play(t, func(t *testing.T, r *rig) {
			right := r.repo
			r.stop()
			mistake(r)
			r.labelled("ada", "ada")
			r.restart()

			r.pass(time.Second)
			r.take()
			r.has(r.pollers.Unread()["dev"], want, "!wrong-value")
			if use := locked(r, &r.use); use.Status != want || !use.Certain {
				t.Errorf("it reports %+v, want %q", use, want)
			}

			r.with(func() { r.secret = forgetest.Token })
			r.with(func() { r.repo = right })
			r.Do(func() { r.Rights["bot"] = "write" })
			r.expect("Greet")
			if use := locked(r, &r.use); use.Status != "" || len(r.pollers.Unread()) > 0 {
				t.Errorf("after %q was mended it reports %+v and %v", want, use, r.pollers.Unread())
			}
		})
	}
}

func TestUnreadableChecksStopNoComment(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.Do(func() { r.Fail["/check-runs"] = http.StatusForbidden })
		_, pull, _ := r.inReview()
		r.Comment(pull, "ada", "more")
		r.pass(31 * time.Second)
		r.take("more")
		r.has(locked(r, &r.use).Status, "cannot read checks")
	})
}

func TestARateLimitIsWaitedOut(t *testing.T) {
	for _, secondary := range []bool{false, true} {
		play(t, func(t *testing.T, r *rig) {
			_, pull, j := r.inReview()
			r.Comment(pull, "ada", "more")
			r.Do(func() {
				r.LimitedUntil = time.Now().Add(20 * time.Minute)
				r.Secondary = secondary
				r.Counted = 0
			})

			r.pass(19 * time.Minute)
			r.has(fmt.Sprint(r.issues.Wanted(t.Context(), r.repo, j)), "rate limit")
			r.Do(func() {
				if use := locked(r, &r.use); r.Counted != 1 || use.Status != "" {
					t.Errorf("it made %d requests, and reports %+v", r.Counted, use)
				}
			})
			r.expect("more")
		})
	}
}

func TestBrokenAndFloodedIssuesStopNoOther(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.Do(func() { r.Fail["/issues/1/events"] = http.StatusInternalServerError })
		r.labelled("ada", "ada")
		flooded := r.labelled("ada", "ada")
		r.labelled("ada", "ada")
		for range 60 {
			for range 70 {
				r.Comment(flooded, "eve", "spam")
			}
			r.pass(time.Minute)
		}

		r.take("#3")
		r.stop()
		if r.Counted > 250 || r.Unchanged > 600 {
			t.Errorf("an hour took %d counted and %d other requests", r.Counted, r.Unchanged)
		}
	})
}

func TestACommentAfterAFullPage(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.Do(func() { r.PageSize = 100 })
		issue := r.labelled("ada", "ada")
		for range 100 {
			r.Comment(issue, "eve", "me too")
		}
		r.expect("Greet")
		r.Comment(issue, "ada", "more")
		r.expect("more")
	})
}

func (r *rig) useApp() {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	r.must(err)
	r.stop()
	r.AppKey = &key.PublicKey
	r.secret = string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
	r.repo.AppID = forgetest.AppID
	r.repo.AppKey = "key"
}

func TestTokensOfAnApp(t *testing.T) {
	for readOnly, want := range map[bool]string{
		true:  "[shop] map[contents:read]",
		false: "[shop] map[checks:read contents:write issues:write metadata:read pull_requests:write workflows:write]",
	} {
		play(t, func(t *testing.T, r *rig) {
			r.useApp()
			r.repo.Protect = []string{".github"}
			forges := &forge.Clients{Secret: r.issues.Forges.Secret, Transport: r.GitHub, ReadOnly: readOnly}
			for _, want := range []string{"minted-0", "minted-0", "minted-1"} {
				token, err := forges.Token(t.Context(), r.repo)
				r.must(err)
				r.has(token, want)
				r.pass(26 * time.Minute)
			}
			r.has(fmt.Sprint(r.Minted[0].Repositories, r.Minted[0].Permissions), want)
		})
	}
}

// An app is the worse case, because each new token makes all ETags useless.
func TestRequestsOfAnIdleRepository(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		issues := 100
		if testing.Short() {
			issues = 10
		}
		r.useApp()
		r.PageSize = 100
		for range issues {
			n := r.labelled("ada", "ada").Number
			r.Add(forgetest.Issue{By: "app[bot]", Branch: fmt.Sprint("tenure/dev/", n), SHA: fmt.Sprint("c", n)})
		}

		r.restart()
		r.pass(195 * time.Minute)
		r.take(slices.Repeat([]string{"Greet"}, issues)...)
		r.Do(func() {
			t.Logf("the first 195 minutes: %d counted, %d unchanged", r.Counted, r.Unchanged)
			r.Counted = 0
			r.Unchanged = 0
		})

		r.pass(time.Hour) // with two new tokens, and while quiet threads are read again
		r.stop()
		busiest := slices.Max(slices.Collect(maps.Values(r.PerMinute)))
		t.Logf("an idle hour: %d counted, %d unchanged; the busiest minute of all: %d", r.Counted, r.Unchanged, busiest)
		const quiet = 12 * 10 // twelve threads, each with its search for the pull requests of other handles
		if r.Counted >= 4*issues+quiet || busiest > 600 {
			t.Error("that is too many")
		}
	})
}

// Gitea files the replies to a line comment under the review that began it.
func TestRepliesWithinAReview(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		_, pull, _ := r.inReview()
		r.Review(pull, "ada", "COMMENTED", "", "rename", "unheard", "I agree")
		r.Do(func() {
			pull.Lines[1].By = "eve"
			pull.Lines[2].By = "team"
		})
		r.has(textOf(r.expect("rename", "I agree")[0]), "!unheard")
	})
}

func TestOneSourceOfChecksIsEnough(t *testing.T) {
	for source, failed := range map[string]string{"/status": "about test", "/check-runs": "about lint"} {
		for status, warning := range map[int]string{http.StatusForbidden: "cannot read checks", http.StatusNotFound: "!problem"} {
			play(t, func(_ *testing.T, r *rig) {
				r.inReview()
				r.Do(func() {
					r.Fail[source] = status
					r.Checks["c0"] = []forgetest.Check{{Name: "lint", State: "failure", At: time.Now()}, {Name: "test", State: "failure", Log: "1", At: time.Now()}}
				})
				r.expect(failed)
				r.has(r.pollers.Unread()["dev"], warning)
			})
		}
	}
}

func TestAnUncertainCheckStopsNothing(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.Do(func() { r.Fail["/labels"] = http.StatusBadGateway })
		r.restart()
		r.inReview()
	})
}

func TestARedirectedPushIsAMistake(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.transport = roundTripper(func(req *http.Request) (*http.Response, error) {
			if strings.HasSuffix(req.URL.Path, "/info/refs") {
				return &http.Response{StatusCode: http.StatusMovedPermanently, Body: http.NoBody}, nil
			}
			return r.RoundTrip(req)
		})
		r.restart()
		r.has(fmt.Sprint(r.issues.Forges.Check(t.Context(), r.repo)), "has moved")
	})
}

func TestAnIgnoredIssueRests(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		asked := map[string]int{}
		r.transport = roundTripper(func(req *http.Request) (*http.Response, error) {
			r.Do(func() { asked[path.Base(req.URL.Path)+req.URL.Query().Get("state")]++ })
			return r.RoundTrip(req)
		})
		r.restart()
		issue := r.labelled("eve", "eve")
		for range 120 {
			r.Change(issue, func() { issue.Body += "!" })
			r.pass(30 * time.Second)
		}

		r.Do(func() {
			if asked["events"] > 20 || asked["pullsall"] > 0 {
				t.Errorf("an hour took these requests: %v", asked)
			}
		})
		r.SetLabel(issue, "ada")
		r.expect("Greet")
	})
}

func TestTooManyPullRequests(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		_, pull, _ := r.inReview()
		for range 70 {
			r.Add(forgetest.Issue{By: "eve", Branch: "spam", Fork: true})
		}
		r.expect()
		r.Comment(pull, "ada", "more")
		r.expect("more")
	})
}

func TestChangesThatMoveNoStamp(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.labelled("ada", "ada")
		r.Comment(issue, "eve", "more")
		late := issue.Events
		r.Do(func() { issue.Events = nil })
		r.expect()
		r.Do(func() { issue.Events = late })
		r.expect("Greet")

		r.Do(func() { r.Rights["eve"] = "write" })
		r.pass(3 * time.Hour)
		r.expect("more")
	})
}
