package node_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/node"
)

// stuckPart never comes up. It reports how long it was given.
type stuckPart chan time.Duration

func (stuckPart) Name() string                                       { return "stuck" }
func (stuckPart) Warm(context.Context, string) error                 { return nil }
func (stuckPart) Down(context.Context, string, component.Mode) error { return nil }

func (p stuckPart) Up(ctx context.Context, _ component.Held) error {
	began := time.Now()
	<-ctx.Done()
	p <- time.Since(began)
	return ctx.Err()
}

// TestStartTimeoutExtendsTheSeatsStart: else the host's own limit would cut a slow server off after a minute.
func TestStartTimeoutExtendsTheSeatsStart(t *testing.T) {
	t.Parallel()
	const doc = `company: {name: Acme}
servers: {kb: {command: [kb], start_timeout: 3m}}
roles: [{handle: clerk, servers: [kb], runner: {exec: [cat]}}]
`
	synctest.Test(t, func(t *testing.T) {
		stuck := make(stuckPart, 9)
		boot(t, newFleet(t), "a", []byte(doc), func(g *node.Given) { g.Parts = []component.Part{stuck} })
		if got := <-stuck; got != 4*time.Minute {
			t.Errorf("the seat had %v to start, want 4m", got)
		}
	})
}

// Without its audience, a token may be one for another API than the operator has meant.
func TestAServerGetsItsTokenParams(t *testing.T) {
	t.Parallel()
	const doc = `company: {name: Acme}
servers:
  shop:
    url: https://shop.example
    oauth: {token_url: "https://login.example", client_id: a, client_secret: "${secret:k}", params: {audience: trial}}
    operations: {order: {method: GET, path: /order}}
roles: [{handle: clerk, servers: [shop], secrets: {k: k}, runner: {exec: [cat]}}]
`
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "k"), []byte("tulip-garden"), 0o600); err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		n := boot(t, f, "a", []byte(doc), func(g *node.Given) { g.Secrets.Dir = dir })
		f.Until(n.Converged)

		specs, err := n.ServerSpecs(t.Context(), "clerk")
		if err != nil || len(specs) != 1 || specs[0].OAuth.Params["audience"] != "trial" {
			t.Errorf("got %+v, %v", specs, err)
		}
	})
}
