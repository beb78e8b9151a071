package graph_test

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
)

func TestSlowReadEndsOnlyIfANodeDoesNotAnswer(t *testing.T) {
	answers := func(context.Context) error { return nil }
	gone := func(context.Context) error { return events.ErrUnavailable }
	frozen := func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
	const slow, brief = 2 * time.Second, 250 * time.Millisecond
	for name, tc := range map[string]struct {
		ping     func(context.Context) error
		liveness events.Liveness
		waits    time.Duration
	}{
		"busy":              {answers, events.Live, slow},
		"no node runs":      {nil, events.Live, slow},
		"frozen":            {frozen, events.Live, brief},
		"frozen and lapsed": {frozen, events.Lapsed, brief},
		"killed":            {gone, events.Live, brief},
		"killed and lapsed": {gone, events.Lapsed, slow},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := acme(t)
			w.lives[nodeB] = tc.liveness
			deps := w.deps(t)
			deps.Ping = func(ctx context.Context, node string) error {
				if node != nodeB.NodeID() {
					return nil
				}
				return tc.ping(ctx)
			}
			if tc.ping == nil {
				deps.Ping = nil
			}
			deps.Duties = func(ctx context.Context) ([]*model.Duty, error) {
				select {
				case <-time.After(slow):
					return nil, nil
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			}
			began, got := time.Now(), httptest.NewRecorder()
			graph.New(deps).ServeHTTP(got, request("{ duties { name } }", nil))
			named := strings.Contains(got.Body.String(), "node node-b does not answer")
			if waited := time.Since(began); waited != tc.waits || named != (tc.waits == brief) {
				t.Errorf("%s: got %s after %v; want to wait %v", name, got.Body, waited, tc.waits)
			}
		})
	}
}

// frozenLeader is an event log whose leader does not answer.
type frozenLeader struct {
	graph.Inboxes
	graph.Leases
}

func neverAnswer[T any](ctx context.Context) (none T, _ error) {
	<-ctx.Done()
	return none, ctx.Err()
}

func (frozenLeader) Failing(ctx context.Context) ([]string, error) {
	return neverAnswer[[]string](ctx)
}

func (frozenLeader) Cursors(ctx context.Context, _ []string) (map[string]inbox.Cursor, error) {
	return neverAnswer[map[string]inbox.Cursor](ctx)
}

func (frozenLeader) Expires(ctx context.Context, _ events.Lease, _ uint64) (time.Time, error) {
	return neverAnswer[time.Time](ctx)
}

func TestOverviewsDoNotWaitForAFrozenLeader(t *testing.T) {
	for query, want := range map[string]string{
		"{ seats(filter: {failing: true}) { edges { cursor } } }":        "UNAVAILABLE",
		"{ seats(first: 1) { edges { node { lastError { state } } } } }": "UNKNOWN",
		"{ fleet { nodes { presenceExpiresAt } } }":                      `"presenceExpiresAt":null`,
	} {
		synctest.Test(t, func(t *testing.T) {
			deps := acme(t).deps(t)
			deps.Inboxes, deps.Leases = frozenLeader{Inboxes: deps.Inboxes}, frozenLeader{Leases: deps.Leases}
			deps.Ping = func(ctx context.Context, _ string) error {
				_, err := neverAnswer[bool](ctx)
				return err
			}
			began, got := time.Now(), httptest.NewRecorder()
			graph.New(deps).ServeHTTP(got, request(query, nil))
			if waited := time.Since(began); waited > 250*time.Millisecond || !strings.Contains(got.Body.String(), want) {
				t.Errorf("%s: got %s after %v; want %s", query, got.Body, waited, want)
			}
		})
	}
}
