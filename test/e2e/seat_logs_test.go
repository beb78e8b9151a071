package e2e_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestSeatLogs: an agent writes to stderr and waits. It is seen from another node at once, and after the
// turn has ended, and after the seat has moved; who follows sees the next turn on the next node.
func TestSeatLogs(t *testing.T) {
	t.Parallel()
	gate := fleettest.AgentDir(t)
	dir, document := t.TempDir(), scripted(t, `read -r turn
echo "reads the mail" >&2
true < `+gate+`/gate-1
echo "has read it" >&2
echo '{"type":"done","reply":1}'
`)
	p := startFleet(t, dir, 3, "--company", document, "--confine-except", "writer") // for its gate
	from := attachedTo.FindStringSubmatch(p.await(fleetLimit, `msg=seat_attached .*seat=writer`))[1]
	to := map[string]string{"1": "2", "2": "3", "3": "1"}[from]
	p.url = nodeAddr(t, dir, int(to[0]-'0'))
	p.awaitReady()

	out, in := io.Pipe()
	defer out.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan int, 1)
	go func() {
		var errs bytes.Buffer
		code := cli.Run(ctx, []string{"--addr", p.url, "seat", "logs", "writer", "-f"}, strings.NewReader(""), in, &errs)
		_ = in.CloseWithError(fmt.Errorf("the follower has ended: %s", errs.String()))
		ended <- code
	}()
	lines := bufio.NewScanner(out)
	sees := func(node string, texts ...string) {
		t.Helper()
		for _, text := range texts {
			if !lines.Scan() || !strings.HasSuffix(lines.Text(), "  node-"+node+"  "+text) {
				t.Fatalf("the follower sees %q, %v, want %q of node-%s", lines.Text(), lines.Err(), text, node)
			}
		}
	}
	p.must(nil, "send", "writer", "--id", "mail-1")
	sees(from, "--- a turn begins, attempt 1 (epoch 1, event mail-1)", "reads the mail")
	if got := p.must(nil, "seat", "logs", "writer"); !strings.HasSuffix(got, "  reads the mail\n") {
		t.Errorf("during the turn: %s", got)
	}
	fleettest.OpenGate(t, gate, 1)
	sees(from, "has read it", "--- the turn ended: done")

	p.must(nil, "seat", "move", "writer", "--to", "node-"+to, "--yes", "--reason", "a test", "--wait")
	p.must(nil, "send", "writer", "--id", "mail-2", "--wait")
	sees(to, "--- a turn begins, attempt 1 (epoch 2, event mail-2)", "reads the mail", "has read it", "--- the turn ended: done")
	if got := p.must(nil, "seat", "logs", "writer"); strings.Count(got, "\n") != 8 || !strings.Contains(got, "node-"+from+"  has read it\n") {
		t.Errorf("after the move: %s", got)
	}
	cancel()
	if code := <-ended; code != 0 {
		t.Errorf("the follower ended with %d", code)
	}
}
