package e2e_test

import (
	"bytes"
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// startLimit is how long a node takes at most for what it does by itself.
const startLimit = 30 * time.Second

// The verbs against a real node: what each asks for is what the API and /events
// give, from the first mail to the audit of all that it caused.
func TestCLIAgainstARealNode(t *testing.T) {
	node := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--company", quietTeam(t))
	node.awaitHeld(0, 5, startLimit)

	var sent sendResult
	node.must(&sent, "send", "writer", "--data", `{"text":"hello","n":12345678901234567890}`, "--id", "order-1", "--conversation", "launch", "--wait", "-o", "json")
	if c := sent.Completion; c == nil || c.Outcome != "done" || !strings.Contains(string(c.Reply), "12345678901234567890") {
		t.Errorf("send: got %+v, want a completion whose reply has the number whole", sent.Completion)
	}
	if _, errs, code := node.tenure("send", "writr"); code != exitcode.Failed || !strings.Contains(errs, "did you mean writer?") {
		t.Errorf("send to nobody: got code %d and %q", code, errs)
	}

	// The view has a seat after its log line, a turn ends after its completion, and a node reports its revision
	// after all mailboxes are registered.
	for verb, want := range map[string]string{
		"fleet":            `(?s)seats +5 of 5 held\nturns +0\nwaiting +0 conversations\nfailing +0\nunplaceable +-\nlease +45s\n\nNODE +STATE +SEATS +TURNS +WAITING +REVISION +ROLES +LABELS\ndev +READY +5 +0 +0 +1 `,
		"node ls":          `(?m)^dev +READY +5 .* in \d+m?s +dev:[0-9a-f]{8}$`,
		"seat ls":          `(?m)^writer +HELD +dev +1 +\d+m?s ago +0/1 +0 `,
		"seat show writer": `(?s)expires +in \d+m?s.*in force`,
		"seat who writer":  `(?s)node +dev\nepoch +1\n.*ended +not yet`,
	} {
		node.awaitOutput(t, exitcode.Fine, want, strings.Fields(verb)...)
	}
	var fleet apiFleet
	node.must(&fleet, "fleet", "-o", "json")
	if fleet.SeatCount != 5 || fleet.HeldCount != 5 || len(fleet.Nodes) != 1 || fleet.Nodes[0].State != "READY" || fleet.LeaseTTL != "PT45S" {
		t.Errorf("fleet: got %+v", fleet)
	}
	if got := node.must(nil, "seat", "ls", "--state", "unowned", "-o", "jsonl"); got != "" {
		t.Errorf("seats that nobody holds: got %s, want none", got)
	}

	tailUntil(t, node, "WORK", "turn-completed", []string{"event", "tail", "--stream", "work", "--after", "0", "--seat", "writer"})
	tailUntil(t, node, "FLEET", "seat-established", []string{"event", "tail", "--after", "0", "--seat", "lead"})

	file := filepath.Join(t.TempDir(), "history.jsonl")
	node.must(nil, "event", "export", "--file", file)
	var offline, live audit.Report
	node.must(&offline, "audit", "--file", file, "-o", "json")
	node.must(&live, "audit", "-o", "json")
	for name, r := range map[string]audit.Report{"of the export": offline, "of the node": live} {
		if !r.OK() || r.Seats != 5 || r.Tenures < 5 || r.Chain == "" {
			t.Errorf("audit %s: got %+v", name, r)
		}
	}
}

// tailUntil follows until an event of that type was shown.
func tailUntil(t *testing.T, node *running, stream, kind string, args []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), fleettest.Patiently(startLimit))
	defer cancel()
	seen := false
	stdout := writerFunc(func(b []byte) (int, error) {
		if bytes.Contains(b, []byte(kind)) {
			seen = true
			cancel()
		}
		return len(b), nil
	})
	var stderr bytes.Buffer
	code := cli.Run(ctx, append([]string{"--addr", node.url}, args...), nil, stdout, &stderr)
	if code != exitcode.Fine || !seen || stderr.Len() > 0 {
		t.Errorf("tail of %s: got code %d, saw %s: %v, stderr %q", stream, code, kind, seen, stderr.String())
	}
}
