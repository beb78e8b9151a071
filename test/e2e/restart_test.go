package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// completionJSON is what `send --wait -o json` and the like print.
type completionJSON struct {
	ID         string `json:"id"`
	Completion *struct {
		Epoch    string `json:"epoch"`
		Outcome  string `json:"outcome"`
		Attempts int    `json:"attempts"`
	} `json:"completion"`
}

// TestSameIDRunsOnce: a message sent twice under one id is worked on once, and
// both senders see the same completion, whose epoch is the seat's (K1, K2).
func TestSameIDRunsOnce(t *testing.T) {
	t.Parallel()
	p := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0")
	var first, second completionJSON
	p.must(&first, "send", "writer", "--data", `{"text":"hi"}`, "--id", "order-1", "--wait", "-o", "json")
	p.must(&second, "send", "writer", "--data", `{"text":"hi"}`, "--id", "order-1", "--wait", "-o", "json")
	if first.Completion == nil || second.Completion == nil || *first.Completion != *second.Completion {
		t.Fatalf("completions differ: %+v and %+v", first.Completion, second.Completion)
	}
	var shown struct{ Seat struct{ Epoch string } }
	p.must(&shown, "seat", "show", "writer", "-o", "json")
	if seat := shown.Seat; seat.Epoch != first.Completion.Epoch {
		t.Errorf("completion has epoch %s, the seat %s", first.Completion.Epoch, seat.Epoch)
	}
	p.await(30*time.Second, `msg=turn_trigger_skipped .*event=order-1`)
	if n := p.Log.Count(`msg=turn_started .*event=order-1`); n != 1 {
		t.Errorf("%d turns were started on order-1, want 1", n)
	}
}

// TestCase15KilledInATurn: a node killed in the middle of a turn, before any
// effect, and started again: its seats are held again under higher epochs, at once
// and not after a TTL, the turn runs again once and says so, and the history audits
// clean, live and exported (a restart in the same directory, L2, K1, case 15, case
// 13).
func TestCase15KilledInATurn(t *testing.T) {
	t.Parallel()
	dir, data := fleettest.AgentDir(t), t.TempDir()
	args := []string{"dev", "--data-dir", data, "--listen", "127.0.0.1:0", "--company", fleettest.Gated(t, "gate", dir)}
	p := startNode(t, args...)
	p.awaitHeld(0, 2, 30*time.Second)
	p.must(nil, "send", "worker", "--id", "job-1")
	p.await(30*time.Second, `msg=turn_started .*event=job-1`)
	p.Kill()

	p = startNode(t, args...)
	served := time.Now()
	p.awaitHeld(0, 2, 30*time.Second)
	t.Logf("seats held again %v after the restarted node served; 3 s are promised, on a machine that is not busy", time.Since(served))
	p.await(30*time.Second, `msg=turn_rerun_after_unfinished_attempt .*event=job-1`)
	fleettest.OpenGate(t, dir, 2)
	var got completionJSON
	p.must(&got, "send", "worker", "--id", "job-1", "--wait", "-o", "json")
	if c := got.Completion; c == nil || c.Epoch != "2" || c.Attempts != 2 {
		t.Errorf("completion = %+v, want epoch 2 and 2 attempts", c)
	}
	if n := strings.Count(fleettest.Notes(t, dir), "worker done"); n != 1 {
		t.Errorf("the work was done %d times, want once:\n%s", n, fleettest.Notes(t, dir))
	}
	p.must(nil, "audit")
	export := filepath.Join(t.TempDir(), "history.jsonl")
	p.must(nil, "event", "export", "--file", export)
	p.must(nil, "audit", "--file", export)
	if code := p.stop(); code != 0 {
		t.Errorf("the node stopped with exit code %d", code)
	}
}
