package repository_test

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

func TestFindInAFloodedThread(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		issue := r.labelled("eve", "ada")
		mail := r.expect("Greet")[0]
		onIssue := r.reply(mail, "first")
		pull := r.Add(forgetest.Issue{By: "bot", Branch: "tenure/dev/1", SHA: "c0"})
		mail.ID = "second"
		onPull := r.reply(mail, "second")
		for range 70 {
			r.Comment(issue, "eve", "spam")
			r.Comment(pull, "eve", "spam")
		}

		for _, p := range []channel.Post{onIssue, onPull} {
			if found, err := r.channel.Find(t.Context(), p); found == "" {
				t.Errorf("the %s reply is not found: %v", p.Text, err)
			}
		}
	})
}

func TestAnUnsearchableThreadGetsItsReply(t *testing.T) {
	for _, flooded := range []bool{true, false} {
		play(t, func(t *testing.T, r *rig) {
			issue := r.labelled("eve", "ada")
			mail := r.expect("Greet")[0]
			if flooded {
				for range 70 {
					r.Comment(issue, "eve", "spam")
				}
			} else {
				r.Do(func() { r.Fail["/issues/1/comments GET"] = 504 })
			}
			before := len(issue.Comments)

			r.Do(func() { r.Fail["/issues/1/comments POST"] = 502 })
			time.AfterFunc(time.Minute, func() { r.Do(func() { delete(r.Fail, "/issues/1/comments POST") }) })
			r.reply(mail, "done")

			if got := len(issue.Comments) - before; got != 1 {
				t.Errorf("flooded %v: %d replies, want 1", flooded, got)
			}
		})
	}
}

func TestAnOutageDoublesNoReply(t *testing.T) {
	for _, c := range []struct {
		fails  string
		status int
		lasts  time.Duration
		want   int
	}{
		{"/comments GET", 502, 25 * time.Minute, 1},
		{"/comments GET", 429, 3 * time.Hour, 1},
		{"/comments GET", 403, 3 * time.Hour, 1},
		{"/issues/1", 502, 3 * time.Hour, 1},
		{"/comments GET", 502, 3 * time.Hour, 2}, // which looks like a flood
	} {
		play(t, func(t *testing.T, r *rig) {
			var first sync.Once
			r.transport = roundTripper(func(req *http.Request) (*http.Response, error) {
				response, err := r.RoundTrip(req)
				if req.Method == http.MethodPost {
					first.Do(func() {
						r.Do(func() { r.Fail[c.fails] = c.status })
						time.AfterFunc(c.lasts, func() { r.Do(func() { clear(r.Fail) }) })
						err = io.ErrUnexpectedEOF
					})
				}
				return response, err
			})
			r.restart()

			issue := r.labelled("ada", "ada")
			r.reply(r.expect("Greet")[0], "done")

			if len(issue.Comments) != c.want {
				t.Errorf("%+v: %d replies", c, len(issue.Comments))
			}
		})
	}
}

func TestASlowHistoryLeavesTimeToPropose(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.labelled("eve", "ada")
		j := jobOf(r.expect("Greet")...)

		r.transport = roundTripper(func(req *http.Request) (*http.Response, error) {
			if strings.HasSuffix(req.URL.Path, "/events") {
				<-req.Context().Done()
				return nil, req.Context().Err()
			}
			return r.RoundTrip(req)
		})
		r.restart()

		url, err := r.propose(j)
		r.must(err)
		r.has(url, "/2")
	})
}

func TestAFailedHistoryVouchesForNoLabel(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.labelled("eve", "ada")
		j := jobOf(r.expect("Greet")...)
		r.Do(func() { r.Fail["/events"] = http.StatusBadGateway })

		if err := r.issues.Wanted(t.Context(), r.repo, j); err == nil {
			t.Error("the work is wanted, although nobody knows who set the label")
		}
	})
}

func TestClosedPullRequestsHideNoOpenOne(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.labelled("ada", "ada")
		mail := r.expect("Greet")[0]
		for range 70 {
			r.Add(forgetest.Issue{By: "eve", Branch: "tenure/dev/1", SHA: "c0", Closed: true})
		}
		pull := r.Add(forgetest.Issue{By: "bot", Branch: "tenure/dev/1", SHA: "c0"})

		r.must(r.issues.Wanted(t.Context(), r.repo, jobOf(mail)))
		r.reply(mail, "done")

		if len(pull.Comments) != 1 {
			t.Errorf("the pull request has %d replies", len(pull.Comments))
		}
	})
}

func TestTheIssueGetsAReplyWhosePullRequestStaysUnknown(t *testing.T) {
	for lasts, want := range map[time.Duration]int{10 * time.Minute: 0, 10 * time.Hour: 1} {
		play(t, func(t *testing.T, r *rig) {
			issue := r.labelled("ada", "ada")
			mail := r.expect("Greet")[0]
			pull := r.Add(forgetest.Issue{By: "bot", Branch: "tenure/dev/1", SHA: "c0"})
			r.Do(func() { r.Fail["/pulls"] = http.StatusBadGateway })
			time.AfterFunc(lasts, func() { r.Do(func() { clear(r.Fail) }) })

			r.reply(mail, "done")

			if len(issue.Comments) != want || len(pull.Comments) != 1-want {
				t.Errorf("after %v: %d replies on the issue, %d on the pull request", lasts, len(issue.Comments), len(pull.Comments))
			}
		})
	}
}

func TestProposingWithoutTheListOfPullRequests(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.labelled("eve", "ada")
		j := jobOf(r.expect("Greet")...)

		var posts atomic.Int32
		oversized := strings.Repeat(" ", 17<<20)
		r.transport = roundTripper(func(req *http.Request) (*http.Response, error) {
			if req.URL.Query().Has("head") {
				return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(oversized))}, nil
			}
			if req.Method == http.MethodPost && strings.HasSuffix(req.URL.Path, "/pulls") && posts.Add(1) > 1 {
				refusal := strings.NewReader(`{"message":"A pull request already exists"}`)
				return &http.Response{StatusCode: http.StatusUnprocessableEntity, Body: io.NopCloser(refusal)}, nil
			}
			return r.RoundTrip(req)
		})
		r.restart()

		url, err := r.propose(j)
		r.must(err)
		r.has(url, "/2")

		began := time.Now()
		_, err = r.propose(j)
		r.declined(err, "already exists")
		if took := time.Since(began); took < 30*time.Minute || took > time.Hour {
			t.Errorf("the hidden pull request was sought for %v", took)
		}
	})
}
