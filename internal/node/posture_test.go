package node_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// rejectWhile makes revisions fail to apply while broken is set.
func rejectWhile(broken *atomic.Bool) func(*node.Given) {
	return func(g *node.Given) {
		g.AcceptRevision = func(uint64) error {
			if broken.Load() {
				return errors.New("unknown key")
			}
			return nil
		}
	}
}

// wantAnswer checks the API's answer to a path or a query.
func (h *hosted) wantAnswer(t *testing.T, request string, status int, want string) {
	t.Helper()
	const token = "0123456789abcdef"
	r := httptest.NewRequest("POST", "/graphql", strings.NewReader(`{"query":"`+strings.ReplaceAll(request, `"`, `\"`)+`"}`))
	if request[0] == '/' {
		r = httptest.NewRequest("GET", request, nil)
	}
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
	deps, got := h.Deps(), httptest.NewRecorder()
	tokens, _ := graph.ParseTokens("", "ops:"+token+" admin")
	deps.Tokens = func() *graph.Tokens { return tokens }
	graph.New(deps).ServeHTTP(got, r)
	if got.Code != status || !strings.Contains(got.Body.String(), want) {
		t.Errorf("%s: got %d %s, want %d with %s", request, got.Code, got.Body, status, want)
	}
}

// TestNodeThatCannotApplySheds proves H5, D2 and P8 for the config posture.
func TestNodeThatCannotApplySheds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var broken atomic.Bool
		a := boot(t, f, "a", fleettest.Echoes(4, ""), func(g *node.Given) {
			rejectWhile(&broken)(g)
			g.Hooks = newMemoryListener()
			g.Runner = func(company.Role) runner.Runner { return runner.Echo{Delay: time.Hour} }
		})
		b := boot(t, f, "b", nil, nil)
		both := []*hosted{a, b}
		awaitShares(t, time.Minute, both, 2, 2)
		busy := a.Host().Held()[0]
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: busy, Mailbox: events.Inbox, ID: "m", Type: events.TaskAssigned, Data: []byte("1")}); err != nil {
			t.Fatal(err)
		}
		broken.Store(true)
		b.apply(t, fleettest.Echoes(6, ""))
		awaitShares(t, 20*time.Second, both, 0, 6)
		a.wantAnswer(t, "/health", 200, `"posture":"shed"`)
		a.wantAnswer(t, "/ready", 503, "posture is shed")
		for _, line := range []string{"GET /ready", "POST /hooks/added-by-the-revision", "POST /slack/s000"} {
			if got := a.Hooks.(*memoryListener).request(line, "", http.Header{}); !strings.HasPrefix(got, "503") {
				t.Errorf("%s on the hooks listener: got %s, want 503", line, got)
			}
		}
		if got := f.Reasons(busy); !slices.Contains(got, events.ReasonPosture) {
			t.Errorf("the busy seat was released for %v", got)
		}
		time.Sleep(40 * time.Second)
		if done, _, err := f.Op.Completed(t.Context(), busy, "m"); done.Outcome != events.OutcomeDone || done.Owner.NodeID() != "b" {
			t.Errorf("the abandoned turn: got %+v, %v; want it done on b", done, err)
		}
		b.wantAnswer(t, "{fleet{nodes{state posture}}}", 200, `[{"state":"WITHDRAWN","posture":"stuck"},{"state":"READY","posture":"current"}]`)

		broken.Store(false)
		awaitShares(t, 2*time.Minute, both, 3, 3)
		a.wantAnswer(t, "/ready", 200, "")
		for _, posture := range []string{"shed", "stuck", "current"} {
			if n := a.logs.Count("msg=config_posture posture=" + posture); n != 1 {
				t.Errorf("%s was logged %d times", posture, n)
			}
		}
	})
}

func TestNoNodeShedsIfNoneCanApply(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var broken atomic.Bool
		both := []*hosted{boot(t, f, "a", fleettest.Echoes(4, ""), rejectWhile(&broken)), boot(t, f, "b", nil, rejectWhile(&broken))}
		awaitShares(t, time.Minute, both, 2, 2)
		broken.Store(true)
		both[0].apply(t, fleettest.Echoes(6, ""))
		time.Sleep(2 * time.Minute)
		awaitShares(t, time.Second, both, 2, 2)
		for _, h := range both {
			h.wantAnswer(t, "/health", 200, `"posture":"isolated"`)
			h.wantAnswer(t, "/ready", 200, "")
		}
	})
}

// A node that lags keeps its seats (C1), but runs no pass on its old company.
func TestLagShedsTheDutyButNoSeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var passes [3]atomic.Int32 // by revision
		count := integrateWith(func(_ context.Context, revision uint64) ([]events.PassFinding, error) {
			passes[revision].Add(1)
			return nil, nil
		})
		a := boot(t, f, "a", withAccounts("15s"), func(g *node.Given) { count(g); g.Config.Seat.SweepInterval = time.Hour })
		awaitShares(t, 2*time.Hour, []*hosted{a}, 1)
		b := boot(t, f, "b", nil, count)
		time.Sleep(7 * time.Second)
		a.twin.Conn.Faults.Deafen(true)
		defer a.twin.Conn.Faults.Deafen(false)
		before := passes[1].Load()
		b.apply(t, withAccounts("1h"))
		time.Sleep(2 * time.Minute)
		if a.Posture() != "behind" || a.held() != 1 || passes[1].Load() != before || passes[2].Load() != 1 {
			t.Errorf("a is %s with %d seats; %d stale passes, %d new ones", a.Posture(), a.held(), passes[1].Load()-before, passes[2].Load())
		}
	})
}

// While the broker refuses every write, a node does not spin, and tells operators why it holds nothing.
func TestNodeBacksOffFromABrokerThatRefuses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, time.Minute, []*hosted{h}, 1)
		h.twin.Conn.Faults.Refuse(events.StreamFleet, f.Subjects.Prefix()+".>", 100_000, errors.New("the account is full"))
		time.Sleep(2 * time.Minute)
		if n := h.logs.Count("msg=seat_sweep_failed"); n == 0 || n > 24 {
			t.Errorf("%d passes failed, want at most one per interval", n)
		}
		h.wantAnswer(t, `mutation{releaseSeat(handle:"s000",reason:"r"){... on Refused{message}}}`, 200, "the account is full")
	})
}

// TestIsolatedNodeWaitsForNoChannel: a reply that cannot be posted must not block its conversation for good.
func TestIsolatedNodeWaitsForNoChannel(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var broken atomic.Bool
		a := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) {
			rejectWhile(&broken)(g)
			g.Runner = func(company.Role) runner.Runner { return &frontDesk{} }
		})
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		broken.Store(true)
		a.apply(t, fleettest.Echoes(2, ""))
		m := events.Mail{Handle: "s000", Mailbox: events.Inbox, ID: "m", Type: events.TaskAssigned, Data: []byte("1")}
		m.Baggage.ReplyTo = slack.Address{Channel: "C1"}.String()
		if _, err := f.Op.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		f.Advance(20 * time.Second)
		if done, _, err := f.Op.Completed(t.Context(), "s000", "m"); string(done.Reply) != `"in stock"` {
			t.Errorf("the turn ended with %+v, %v", done, err)
		}
		a.wantAnswer(t, "/health", 200, `"posture":"isolated"`)
		a.wantAnswer(t, `{waitingMail(handle: "s000") {edges {node {position}}}}`, 200, `"edges":[]`)
	})
}
