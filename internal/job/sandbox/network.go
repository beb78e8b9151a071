package sandbox

import (
	"context"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/egress"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// connect gives the command the network of its spec. The proxy runs in the keeper and has no fence, because a sandbox
// outlives its node and its seat's tenure.
func (k *keeper) connect(ctx context.Context, dir string, program *subprocess.Program) error {
	network := k.Ref.Spec.Network
	if network == nil {
		return nil
	}
	refusals := &egress.Refusals{Hide: subprocess.Hide{k.hide}, Report: func(target, why string) {
		fmt.Fprintf(k.refusals, "tenure: refused a connection to %s: %s\n", target, why)
	}}
	proxy, err := egress.New(network.Hosts, nil, refusals.Add)
	if err != nil {
		return err
	}

	if k.Model != nil {
		k.serveModel(ctx, dir, proxy, program)
	}
	if k.Checkout != nil {
		if err := k.serveRepository(ctx, dir, proxy, program); err != nil {
			return err
		}
	}

	proxy.BypassLoopback(program)
	proxy.Connect(ctx, program)

	return nil
}

// withRefusals puts the proxy's refusals at the end of the command's log. In between they could split a secret, which
// would then not be recognized, and further output could push them out.
func (k *keeper) withRefusals(log string) string {
	refusals := k.refusals.String()
	if refusals != "" && log != "" && !strings.HasSuffix(log, "\n") {
		log += "\n"
	}
	return log + refusals
}
