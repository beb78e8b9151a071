package model_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/config/company"
)

var longList = strings.Repeat("part,count ", 20_000)

// modelBehind returns a model whose provider takes one request at a time.
func modelBehind(respond func(ctx context.Context, request string) *http.Response) model.Model {
	pool := &provider.Pool{Transport: runnertest.Endpoint(func(r *http.Request) (*http.Response, error) {
		body, _ := io.ReadAll(r.Body)
		if answer := respond(r.Context(), string(body)); answer != nil {
			return answer, nil
		}
		return runnertest.Response(http.StatusOK, `{"choices":[{"message":{"content":"Done."}}]}`), nil
	})}
	p := company.Provider{Name: "p", API: company.APIChat, URL: "http://m.example/v1", Concurrency: 1}
	return model.Model{Models: pool.Chain([]company.ModelChoice{{Name: "m", Provider: p}}), Timeout: time.Minute}
}

func TestOnlyALargeRequestAtARateLimitIsShortened(t *testing.T) {
	for name, c := range map[string]struct {
		status, size         int
		shortened, ofAccount bool
	}{
		"a rate limit":    {status: http.StatusTooManyRequests, size: len(longList), shortened: true},
		"a small request": {status: http.StatusTooManyRequests, size: provider.Large * 3 / 4},
		"no credit":       {status: http.StatusPaymentRequired, size: len(longList), ofAccount: true},
		"an outage":       {status: http.StatusServiceUnavailable, size: len(longList)},
	} {
		synctest.Test(t, func(t *testing.T) {
			shortened := false
			req := runnertest.Request()
			req.Sizing = &runner.Sizing{Shorten: true} // its mail alone keeps meeting a limit
			req.Events[0].Data, _ = json.Marshal(longList[:c.size])
			_, err := modelBehind(func(_ context.Context, request string) *http.Response {
				shortened = shortened || strings.Contains(request, "shortened")
				return runnertest.Response(c.status, `{"error":{"message":"No."}}`)
			}).Run(t.Context(), req, runnertest.Calls{})
			if shortened != c.shortened || isLimitOfAccount(err) != c.ofAccount {
				t.Errorf("%s: it is shortened: %t; the error is %v", name, shortened, err)
			}
		})
	}
}

func TestAQueueForAProviderIsNoFaultOfTheRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := modelBehind(func(ctx context.Context, _ string) *http.Response {
			<-ctx.Done()
			return nil
		})
		go m.Run(t.Context(), runnertest.Request(), runnertest.Calls{})
		synctest.Wait()
		if _, err := m.Run(t.Context(), runnertest.Request(), runnertest.Calls{}); !isLimitOfAccount(err) {
			t.Errorf("got %v", err)
		}
	})
}

func TestASmallRequestWaitsForALimitIfItsTurnHasTheTime(t *testing.T) {
	for seconds, waits := range map[string]bool{"10": true, "40": false} {
		synctest.Test(t, func(t *testing.T) {
			req := runnertest.Request()
			asked := 0
			req.Attempt = 3 // earlier ones do not wait
			once := func(context.Context, string) *http.Response {
				asked++
				if asked > 1 {
					return nil
				}
				return runnertest.Response(http.StatusTooManyRequests, `{"error":{"message":"No."}}`, "Retry-After", seconds)
			}
			if _, err := modelBehind(once).Run(t.Context(), req, runnertest.Calls{}); (err == nil) != waits || runnertest.IsLimit(err) == waits {
				t.Errorf("asked to wait %s s, it ends with %v", seconds, err)
			}
		})
	}
}

// isLimitOfAccount reports whether a run ended at a limit that holds whatever the size of a request.
func isLimitOfAccount(err error) bool {
	limit, is := errors.AsType[*runner.RateLimitError](err)
	return is && limit.OfAccount
}
