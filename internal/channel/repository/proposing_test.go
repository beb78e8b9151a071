package repository_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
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
			r.repo.Protect = []string{".github"}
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

func TestAnAppAsksForWorkflowsOnlyWhileTheyAreProtected(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.useApp()
		for i, c := range []struct{ protect, want string }{{".GitHub/workflows", "write"}, {"deploy", ""}} {
			r.repo.Protect = []string{c.protect}
			_, err := r.issues.Forges.Token(t.Context(), r.repo)
			r.must(err)
			if len(r.Minted) != i+1 || r.Minted[i].Permissions["workflows"] != c.want {
				t.Fatalf("with %s: got %v", c.protect, r.Minted)
			}
		}
	})
}

func TestOnlyWorkOnWhatIsClosedComesTooLate(t *testing.T) {
	const late = "the work came too late, because "
	for want, change := range map[string]func(issue, pull *forgetest.Issue){
		late + "the issue is closed": func(i, _ *forgetest.Issue) { i.Closed = true },
		late + "the pull request #2 is closed and merged. To take this work up again, open a new issue": func(_, p *forgetest.Issue) { p.Closed = true },
		`the issue no longer has the label "` + forgetest.Label + `"`:                                   func(i, _ *forgetest.Issue) { i.Labels = nil },
	} {
		play(t, func(t *testing.T, r *rig) {
			r.transport = roundTripper(func(req *http.Request) (*http.Response, error) {
				response, err := r.RoundTrip(req)
				if err != nil {
					return nil, err
				}
				body, err := io.ReadAll(response.Body)
				body = bytes.ReplaceAll(body, []byte(`"merged_at":null`), []byte(`"merged_at":"2000-01-01T00:00:00Z"`))
				response.Body = io.NopCloser(bytes.NewReader(body))

				return response, err
			})
			r.restart()

			issue, pull, _ := r.inReview()
			r.Comment(issue, "ada", "more")
			j := jobOf(r.expect("more")...)
			r.Change(issue, func() { change(issue, pull) })

			r.unassignable(j, strings.TrimPrefix(want, late))
			if err := r.issues.Wanted(t.Context(), r.repo, j); err == nil || !strings.HasPrefix(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}
