package repository_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

const overTime = "The job has exceeded the maximum execution time of 15m0s"

// check adds checks to the head of inReview, as of now.
func (r *rig) check(checks ...forgetest.Check) {
	r.Do(func() {
		for _, k := range checks {
			k.At = time.Now()
			r.Checks["c0"] = append(r.Checks["c0"], k)
		}
	})
}

func TestTheErrorIsNotLostInTheCleanup(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.inReview()
		log := "@want hello\n@##[error]Process completed with exit code 1.\n" + strings.Repeat("@git config --unset\n", 500)
		r.check(forgetest.Check{Name: "test", State: "failure", Log: strings.ReplaceAll(log, "@", "2026-10-01T12:00:00.1234567Z ")})
		r.expect("\nwant hello\n##[error]Process completed with exit code 1.\n\n\n```")
	})
}

func TestOnlyATimeLimitMakesACancelledJobFail(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.inReview()
		for n := range 30 {
			why := []string{"The run was canceled by @ada.", "The job has exceeded the maximum execution time while awaiting a runner for 24h0m0s"}
			r.check(forgetest.Check{Name: "other", State: "cancelled", Log: fmt.Sprint(n), Took: time.Minute, Annotations: why})
		}
		r.Do(func() { r.PageSize = 100 })
		before := 0
		r.Do(func() { before = r.Counted })
		r.expect()
		r.Do(func() {
			if r.Counted-before > 15 {
				t.Errorf("it made %d requests", r.Counted-before)
			}
		})

		// While the reason is unknown, a round waits for it.
		r.Do(func() { r.Fail["/annotations"] = http.StatusBadGateway })
		r.check(forgetest.Check{Name: "lint", State: "failure"},
			forgetest.Check{Name: "test", State: "cancelled", Log: "TestHangs", Took: 15 * time.Minute, Annotations: []string{overTime, "The operation was canceled."}})
		r.expect()
		r.has(r.pollers.Unread()["dev"], "annotations")

		r.Do(func() { clear(r.Fail) })
		r.has(textOf(r.expect("lint")[0]), "test: "+overTime, "TestHangs", "!other")
	})
}

func TestUnreadableAnnotationsDelayARoundOnlySoLong(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.inReview()
		r.Do(func() { r.Fail["/annotations"] = http.StatusBadGateway })
		r.check(forgetest.Check{Name: "lint", State: "failure"},
			forgetest.Check{Name: "one", State: "cancelled", Log: "1"}, forgetest.Check{Name: "two", State: "cancelled", Log: "2"})
		r.pass(10*time.Minute - time.Second)
		r.take()

		r.has(textOf(r.expect("lint")[0]), "will bring it: one, two")
	})
}

func TestAPendingCheckDelaysARoundOnlySoLong(t *testing.T) {
	for _, c := range []struct {
		pending forgetest.Check
		wait    time.Duration
	}{
		{forgetest.Check{Name: "policy", State: "pending"}, 10 * time.Minute},
		{forgetest.Check{Name: "deploy", State: "waiting", Log: "1"}, 10 * time.Minute},
		{forgetest.Check{Name: "circle", State: "pending", Log: "1", App: "circleci-checks"}, time.Hour},
		{forgetest.Check{Name: "slow", State: "pending", Log: "1"}, time.Hour},
	} {
		play(t, func(_ *testing.T, r *rig) {
			r.inReview()
			r.check(c.pending)
			r.pass(2 * time.Hour) // after which the checks are read least often

			for _, name := range []string{"first", "second"} {
				r.check(forgetest.Check{Name: name, State: "failure"})
				r.pass(c.wait - time.Second)
				r.take()
			}
			r.has(textOf(r.expect("first")[0]), "second", "!"+c.pending.Name+":", "will bring it: "+c.pending.Name)
		})
	}
}

// answering returns a client of a forge like Gitea that has only these answers, by the ends of their paths.
func answering(t *testing.T, answers map[string]string) *forge.Client {
	forges := forge.Clients{
		Secret: func(context.Context, string) (string, error) { return "token", nil },
		Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			body, known := answers[strings.TrimPrefix(r.URL.Path, "/api/v1/repos/team/shop")]
			if !known {
				return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody}, nil
			}
			if cmp.Or(r.FormValue("page"), "1") != "1" && body[0] == '{' {
				body = "{}"
			}

			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
		}),
	}
	c, err := forges.Of(t.Context(), events.RepositorySpec{URL: "https://git.example/team/shop", API: forge.Gitea})
	if err != nil {
		t.Fatal(err)
	}

	return c
}

func TestAJobOfGiteaActionsGetsTheLongWait(t *testing.T) {
	for page, want := range map[string]int{"/team/shop/actions/runs/3/jobs/0": 0, "https://policy.example/": 1} {
		failed := time.Now().Add(-30 * time.Minute).Format(time.RFC3339)
		statuses := fmt.Sprintf(`{"statuses": [{"status": "failure", "updated_at": %q}, {"status": "pending", "target_url": %q}]}`, failed, page)
		failures, _, err := answering(t, map[string]string{"/commits/c1/status": statuses}).Failures(t.Context(), "c1")
		if err != nil || len(failures) != want {
			t.Errorf("beside %s: got %v and %v, want %d", page, failures, err, want)
		}
	}
}

func TestLogsOfForgejo(t *testing.T) {
	r := newRig(t)
	answers := map[string]string{
		"/commits/c1/status":    `{"statuses": [{"status": "failure", "target_url": "/team/shop/actions/runs/3/jobs/1"}]}`,
		"/actions/runs":         `{"workflow_runs": [{"id": 40, "html_url": "https://git.example/team/shop/actions/runs/3"}]}`,
		"/actions/runs/40/jobs": `[{"id": 70, "name": "lint"}, {"id": 71, "name": "test"}]`,
		"/actions/jobs/71/logs": "want hello",
	}
	c := answering(t, answers)
	failures, _, err := c.Failures(t.Context(), "c1")
	r.must(err)
	r.has(fmt.Sprint(c.LogEnd(t.Context(), "c1", failures[0], 100)), "want hello")

	answers["/actions/runs/40/jobs"] = `[{"id": 71}]`
	r.has(fmt.Sprint(c.LogEnd(t.Context(), "c1", failures[0], 100)), "<nil>", "!hello")

	delete(answers, "/actions/runs/40/jobs") // as before version 16
	_, err = c.LogEnd(t.Context(), "c1", failures[0], 100)
	r.has(fmt.Sprint(err), "404")
}
