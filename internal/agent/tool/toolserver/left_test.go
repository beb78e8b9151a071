package toolserver_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestNothingIsLeft: ten agents call the servers of their seats a thousand times each (`make ci-full ONLY=cases`; else thirty).
// Some servers end meanwhile and are started again, and each has started something that resists. When the seats
// have moved, no process is left.
func TestNothingIsLeft(t *testing.T) {
	t.Parallel()
	const agents = 10
	calls := 30
	if os.Getenv("TENURE_CASES") == "full" {
		calls = 1000
	}
	started := &subprocess.Started{}
	shop := toolserver.New(t.Context(), func(context.Context, string) ([]toolserver.Spec, error) {
		return []toolserver.Spec{serves("shop", "orphan")}, nil
	}, subprocess.Mark{DataDir: "d", Incarnation: "n:1", Started: started}, slog.New(slog.DiscardHandler))
	defer shop.Close()
	var working sync.WaitGroup
	for i := range agents {
		seat := fmt.Sprint("seat-", i)
		if err := shop.Up(t.Context(), component.Held{Tenure: commands.Tenure{Lease: events.SeatLease(seat), Epoch: 3}}); err != nil {
			t.Fatal(err)
		}
		agent := agentOf(t, shop, seat)
		working.Go(func() {
			for n := range calls {
				name := "shop__stock"
				if n == calls/2 && i%3 == 0 {
					name = "shop__die"
				}
				if r, err := agent.CallTool(t.Context(), &mcp.CallToolParams{Name: name, Arguments: map[string]any{}}); err != nil || r.IsError != (name == "shop__die") {
					t.Errorf("%s, call %d: %v, %v", seat, n, r, err)
					return
				}
			}
		})
	}
	working.Wait()
	for i := range agents {
		seat := fmt.Sprint("seat-", i)
		if n := started.Count(seat + ":servers"); n == nil || *n == 0 {
			t.Errorf("%s: no server runs", seat)
		}
		if err := shop.Down(t.Context(), seat, component.Voluntary); err != nil {
			t.Errorf("%s: %v", seat, err)
		}
		if n := started.Count(seat + ":servers"); n == nil || *n != 0 {
			t.Errorf("%s: %v processes are left", seat, n)
		}
	}
}
