package sandbox_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// limitedBus connects two nodes, with the size limits of the real bus.
type limitedBus struct {
	fakeBus
}

func (b limitedBus) Inquire(ctx context.Context, node, name string, args, answer any) error {
	if raw, _ := json.Marshal(args); len(raw) > bus.MaxPayload {
		return fmt.Errorf("a request of %d bytes", len(raw))
	}
	err := b.fakeBus.Inquire(ctx, node, name, args, answer)
	if raw, _ := json.Marshal(answer); len(raw) > bus.MaxReply {
		return fmt.Errorf("a reply of %d bytes", len(raw))
	}
	return err
}

func TestLargeInputReachesAnotherNode(t *testing.T) {
	t.Parallel()
	handlers := map[[2]string]bus.Handler{}
	holder := &sandbox.Router{Gone: func(context.Context, string) (time.Duration, error) { return 0, nil }}
	holder.Serve(limitedBus{fakeBus{"holder", handlers}}, "holder:00000001")
	(&sandbox.Router{Local: startNode(t, t.TempDir(), true)}).Serve(limitedBus{fakeBus{"host", handlers}}, "host:00000001")
	for name, stdin := range map[string]string{
		"large only as JSON": strings.Repeat("<", 60<<10),
		"exactly one chunk":  strings.Repeat("x", 512<<10-len(`{"stdin":""}`)),
		"several chunks":     strings.Repeat("é€\n", 200<<10),
	} {
		ref := shell("sha256sum")
		ref.Node = "host"
		start(t, holder, ref, sandbox.Input{Stdin: stdin})
		if s := pollUntil(t, holder, ref, ended); !strings.HasPrefix(s.Stdout, fmt.Sprintf("%x", sha256.Sum256([]byte(stdin)))) {
			t.Errorf("%s: the command read something else: %+v", name, s)
		}
	}
}
