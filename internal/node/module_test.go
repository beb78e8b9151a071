package node_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/metrics"
)

// TestOrderOfSeatParts pins what the order of the modules decides: a seat is checked before anything is started for it,
// jobs find their records in the memory, and the inbox comes last (H1). The meter counts a turn with what the briefing and
// Slack's thread have added, and no session is opened for a turn that the meter refuses.
func TestOrderOfSeatParts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		if got, want := n.PartNames(), []string{"agent", "servers", "service", "email", "rules", "memory", "jobs", "repository", "inbox"}; !slices.Equal(got, want) {
			t.Errorf("got the parts %q, want %q", got, want)
		}
		if got, want := n.TurnHooks(), []string{"around", "previews", "limits", "around", "meter", "limits", "sessions"}; !slices.Equal(got, want) {
			t.Errorf("got the hooks %q, want %q", got, want)
		}
	})
}

// A worker runs without each of these hooks, so one that got lost would be missed only in rare cases.
func TestHooksReachTheWorker(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil).Worker()
		for hook, set := range map[string]bool{
			"Ready": w.Ready != nil, "Deliver": w.Deliver != nil, "Memory": w.Memory != nil, "Jobs": w.Jobs != nil,
			"Records": w.Records != nil, "Files": w.Files != nil, "Refresh": w.Refresh != nil, "Erasures": w.Erasures != nil,
		} {
			if !set {
				t.Errorf("the worker lacks %s", hook)
			}
		}
		if got, want := len(w.Around), 6; got != want {
			t.Errorf("got %d wrappers, want %d: the briefing, previews, Slack's thread, two of the meter, and sessions", got, want)
		}
	})
}

func TestModulesAddMetrics(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		set := metrics.New("test")
		boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), func(g *node.Given) { g.Metrics = set })
		synctest.Wait()
		w := httptest.NewRecorder()
		set.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		if !strings.Contains(w.Body.String(), "tenure_usage_today") {
			t.Error("the metrics lack those of the meter")
		}
	})
}

func TestModulesCloseInReverse(t *testing.T) {
	var got []string
	closer := func(name string) func(context.Context) { return func(context.Context) { got = append(got, name) } }
	node.CloseModules(t.Context(), closer("servers"), nil, closer("memory"))
	if want := []string{"memory", "servers"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
