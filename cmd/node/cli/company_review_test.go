package cli

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
)

func TestApplyWaitsForTheNextHolder(t *testing.T) {
	stop := func(why string) []*model.Problem { return []*model.Problem{{Message: why}} }
	reviews := map[string]*model.ApplyReview{
		"silent": {Stops: stop("silent"), AskAgain: true},
		"typo":   {Stops: stop("typo")},
		"idle":   {AskAgain: true},
		"fine":   {},
	}

	unavailable := &client.APIError{}
	unavailable.Extensions.Code = client.CodeUnavailable
	failures := map[string]error{"election": unavailable, "stale": errors.New("stale")}

	// The last answer is repeated for ever.
	for answers, c := range map[string]struct {
		refusal string
		took    time.Duration
	}{
		"fine":                 {},
		"idle":                 {},
		"typo":                 {"typo", 0},
		"silent fine":          {"", reviewPause},
		"silent typo":          {"typo", reviewPause},
		"silent stale":         {"stale", reviewPause},
		"silent election fine": {"", 2 * reviewPause},
		"silent":               {"--force", reviewWait},
		"silent idle":          {"--force", reviewWait},
	} {
		synctest.Test(t, func(t *testing.T) {
			left := strings.Fields(answers)
			dryRun := func(context.Context) (r applyResult, _ error) {
				answer := left[0]
				left = left[min(1, len(left)-1):]
				r.Review = reviews[answer]

				return r, failures[answer]
			}

			began := time.Now()
			first, _ := dryRun(t.Context())
			last, err := awaitReview(t.Context(), io.Discard, began.Add(reviewWait), first, dryRun)
			if err == nil {
				err = last.refusal(false)
			}

			if (err == nil) != (c.refusal == "") || (err != nil && !strings.Contains(err.Error(), c.refusal)) {
				t.Errorf("%s: got %v, want %q", answers, err, c.refusal)
			}
			if took := time.Since(began); took != c.took {
				t.Errorf("%s: it waited %v, want %v", answers, took, c.took)
			}
		})
	}
}
