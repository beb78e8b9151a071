package turn_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

// awayAfterACall has the model send mail, and then gives the result of that call no answer for a time.
func awayAfterACall(lasts time.Duration, hangs bool) func() responder {
	const call = `{"choices":[{"message":{"tool_calls":[{"id":"1","function":{"name":"send","arguments":"{\"to\":\"ops\"}"}}]},"finish_reason":"tool_calls"}]}`
	return func() responder {
		back := time.Now().Add(lasts)
		return func(ctx context.Context, request string) *http.Response {
			switch {
			case !strings.Contains(request, "an order") || time.Now().After(back):
				return nil
			case !strings.Contains(request, "tool_call_id"):
				return runnertest.Response(http.StatusOK, call)
			case hangs:
				<-ctx.Done()
			}
			return runnertest.Response(http.StatusServiceUnavailable, "")
		}
	}
}

func TestTurnOutlastsAnOutageAfterItsCall(t *testing.T) {
	for name, hangs := range map[string]bool{"down": false, "hung": true} {
		t.Run(name, func(t *testing.T) {
			atBothWidths(t, awayAfterACall(5*time.Minute, hangs), func(h *helpdesk) {
				h.write("kim.1", "an order")
				h.f.Advance(time.Second)
				h.write("kim.2", "Thanks")
				h.write("lee.1", "Hello")
				h.expect(2*time.Minute, events.OutcomeDone, "lee.1")
				h.expect(0, "", "kim.1", "kim.2")
				h.expect(5*time.Minute, events.OutcomeDone, "kim.1", "kim.2")
			})
		})
	}
}

func TestAWaitForAProviderReplacesAnEarlierCause(t *testing.T) {
	failsFirst := func() responder {
		later := awayAfterACall(time.Hour, false)()
		mended := time.Now().Add(10 * time.Second)

		return func(ctx context.Context, request string) *http.Response {
			if time.Now().Before(mended) {
				return runnertest.Response(http.StatusUnauthorized, "")
			}
			return later(ctx, request)
		}
	}

	atBothWidths(t, failsFirst, func(h *helpdesk) {
		h.write("kim.1", "an order")
		h.expect(2*time.Minute, "", "kim.1")
		if why := cursor(h.t, h.f).Failed.Why; !strings.Contains(why, "503") {
			h.t.Errorf("the last error is %q", why)
		}
	})
}

func TestAnotherMailsFailureLeavesAWaitAWait(t *testing.T) {
	failsLee := func() responder {
		others := awayAfterACall(time.Hour, false)()

		return func(ctx context.Context, request string) *http.Response {
			if strings.Contains(request, "broken") {
				return runnertest.Response(http.StatusBadRequest, "")
			}
			return others(ctx, request)
		}
	}

	atBothWidths(t, failsLee, func(h *helpdesk) {
		h.write("lee.1", "broken")
		h.f.Advance(time.Second)
		h.write("kim.1", "an order")

		for range 120 {
			h.expect(time.Second, "", "kim.1")
			if why := cursor(h.t, h.f).Failed.Why; !strings.Contains(why, "400") {
				h.t.Fatalf("the last error is %q", why)
			}
		}
	})
}

func TestWaitForAProviderIsBounded(t *testing.T) {
	atBothWidths(t, awayAfterACall(24*time.Hour, false), func(h *helpdesk) {
		h.write("kim.1", "an order")
		h.f.Advance(5 * time.Hour)
		early := len(parkedIn(h.f))
		h.f.Advance(3 * time.Hour)
		if p := parkedIn(h.f); early > 0 || len(p) != 1 {
			h.t.Errorf("%d parked after five hours, and after eight %+v", early, p)
		}
	})
}
