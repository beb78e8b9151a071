package turn_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
)

// modelBehind returns a model whose provider takes one request at a time.
func modelBehind(respond responder) turn.Model {
	pool := &provider.Pool{Transport: limitedEndpoint(func(r *http.Request) (*http.Response, error) {
		body, _ := io.ReadAll(r.Body)
		if answer := respond(r.Context(), string(body)); answer != nil {
			return answer, nil
		}
		return response(http.StatusOK, `{"choices":[{"message":{"content":"Done."}}]}`), nil
	})}
	p := company.Provider{Name: "p", API: company.APIChat, URL: "http://m.example/v1", Concurrency: 1}
	return turn.Model{Models: pool.Chain([]company.ModelChoice{{Name: "m", Provider: p}}), Timeout: time.Minute}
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
			shortened, req := false, request().AfterAWindowOfLimits()
			req.Events[0].Data, _ = json.Marshal(longList[:c.size])
			_, err := modelBehind(func(_ context.Context, request string) *http.Response {
				shortened = shortened || strings.Contains(request, "shortened")
				return response(c.status, `{"error":{"message":"No."}}`)
			}).Run(t.Context(), req, &witness{t: t})
			if shortened != c.shortened || turn.IsLimitOfAccount(err) != c.ofAccount {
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
		go m.Run(t.Context(), request(), &witness{t: t})
		synctest.Wait()
		if _, err := m.Run(t.Context(), request(), &witness{t: t}); !turn.IsLimitOfAccount(err) {
			t.Errorf("got %v", err)
		}
	})
}

func TestASmallRequestWaitsForALimitIfItsTurnHasTheTime(t *testing.T) {
	for seconds, waits := range map[string]bool{"10": true, "40": false} {
		synctest.Test(t, func(t *testing.T) {
			req, asked := request(), 0
			req.Attempt = 3 // earlier ones do not wait
			once := limits(func(string) bool { asked++; return asked == 1 }, "Retry-After", seconds)
			if _, err := modelBehind(once).Run(t.Context(), req, &witness{t: t}); (err == nil) != waits || turn.IsLimit(err) == waits {
				t.Errorf("asked to wait %s s, it ends with %v", seconds, err)
			}
		})
	}
}
