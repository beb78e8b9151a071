package e2e_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestRestartWithAnEditedFile: `tenure run` keeps a change that somebody has applied, and `tenure dev` follows its file.
func TestRestartWithAnEditedFile(t *testing.T) {
	t.Parallel()
	const first = "company: {name: Acme}\nroles:\n- {handle: desk, runner: {echo: {}}}\n"
	const applied = first + "- {handle: ada, kind: human}\n"
	const edited = first + "- {handle: bob, kind: human}\n"
	for command, want := range map[string]struct{ logged, company string }{
		"run --api-listen": {"company_file_conflicts", applied},
		"dev --listen":     {"company_changes_dropped", edited},
	} {
		file := fileOf(t, "company.yaml", first)
		args := append(strings.Fields(command), "127.0.0.1:0", "--data-dir", t.TempDir(), "--company", file)
		node := startNode(t, args...)
		node.must(nil, "company", "apply", fileOf(t, "applied.yaml", applied), "--reason", "Ada joins")
		node.stop()

		writeFile(t, file, edited)
		node = startNode(t, args...)
		node.await(startLimit, "msg="+want.logged)
		fleettest.Eventually(t, startLimit, command+" has the company\n"+want.company, func() bool {
			got, _, _ := node.tenure("company", "show")
			return got == want.company
		})
	}
}

func TestMailOverNATSNeedsTheSecret(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]error{"--stream-type=embedded": nats.ErrAuthorization, "--stream-require-secret=false": nil} {
		broker := natstest.FreePorts(t, 1)[0]
		startNode(t, "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", echoFile(t, 1), "--stream-listen", broker, flag)
		nc, err := nats.Connect("nats://"+broker, nats.Timeout(time.Minute))
		if err == nil {
			nc.Close()
		}
		if !errors.Is(err, want) {
			t.Errorf("%s: connecting gives %v, want %v", flag, err, want)
		}
	}
}

func TestRunRefusesAListenerWithoutTLS(t *testing.T) {
	t.Parallel()
	_, stderr, code := (&running{t: t}).tenure("run", "--data-dir", t.TempDir(), "--hooks-listen", "192.0.2.1:8430")
	if code != exitcode.BadConfig || !strings.Contains(stderr, "without TLS") {
		t.Errorf("ended with %d:\n%s", code, stderr)
	}
}
