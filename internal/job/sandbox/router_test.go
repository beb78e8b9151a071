package sandbox_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// fakeBus is one node's end of a bus without a broker.
type fakeBus struct {
	node     string
	handlers map[[2]string]bus.Handler // of all nodes, by node and name
}

func (b fakeBus) Answer(name string, fn bus.Handler) { b.handlers[[2]string{b.node, name}] = fn }

func (b fakeBus) Inquire(ctx context.Context, node, name string, args, answer any) error {
	handle := b.handlers[[2]string{node, name}]
	if handle == nil {
		return events.ErrUnavailable
	}
	raw, _ := json.Marshal(args)
	raw, err := handle(ctx, bus.Request{Args: raw})
	if err != nil {
		return errors.New(err.Error())
	}
	return json.Unmarshal(raw, answer)
}

func TestLocalSandboxOfAnotherNode(t *testing.T) {
	t.Parallel()
	var gone time.Duration
	b := map[[2]string]bus.Handler{}
	holder := &sandbox.Router{Gone: func(context.Context, string) (time.Duration, error) { return gone, nil }}
	holder.Serve(fakeBus{"holder", b}, "holder:00000001")
	(&sandbox.Router{Local: startNode(t, t.TempDir(), true)}).Serve(fakeBus{"host", b}, "host:00000001")
	onHost := func(script string) sandbox.Ref { ref := shell(script); ref.Node = "host"; return ref }
	testProvider(t, holder, onHost)

	clear(b)
	holder.LeaseTTL = time.Minute // raises lost_after to three minutes
	for _, gone = range []time.Duration{2 * time.Minute, 3 * time.Minute} {
		if err := holder.Stop(t.Context(), onHost("")); (err == nil) != (gone == 3*time.Minute) {
			t.Errorf("stop after the host has been gone for %v: %v", gone, err)
		}
	}
}
