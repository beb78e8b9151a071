package repository_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestProposeWaitsUntilGitHubHasSeenThePush(t *testing.T) {
	for _, lag := range []time.Duration{55 * time.Second, time.Hour} {
		play(t, func(t *testing.T, r *rig) {
			r.labelled("ada", "ada")
			j := jobOf(r.expect("Greet")...)

			pushed := time.Now()
			r.transport = roundTripper(func(req *http.Request) (*http.Response, error) {
				if req.Method != http.MethodPost || time.Since(pushed) >= lag {
					return r.RoundTrip(req)
				}
				refusal := strings.NewReader(`{"message":"Validation Failed","errors":[{"resource":"PullRequest","field":"head","code":"invalid"}]}`)

				return &http.Response{StatusCode: http.StatusUnprocessableEntity, Body: io.NopCloser(refusal)}, nil
			})
			r.restart()

			url, err := r.propose(j)
			if lag < time.Minute {
				r.must(err)
				r.has(url, "/pull/2")
			} else {
				r.declined(err, "422 Validation Failed head invalid")
			}
			if took := time.Since(pushed); took > 3*time.Minute {
				t.Errorf("it took %v", took)
			}
		})
	}
}

func TestAnAppAsksForWorkflowsOnlyIfTheyAreGranted(t *testing.T) {
	for _, granted := range []string{"", "write"} {
		play(t, func(t *testing.T, r *rig) {
			r.useApp()
			if granted == "" {
				delete(r.Granted, "workflows")
			}

			_, err := r.issues.Forges.Token(t.Context(), r.repo)
			r.must(err)
			if got := r.Minted[0].Permissions["workflows"]; got != granted {
				t.Errorf("got %q, want %q", got, granted)
			}
		})
	}
}
