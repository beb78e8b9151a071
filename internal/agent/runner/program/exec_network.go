package program

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/lib/egress"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// Egress gives a confined program a network of its own, with an HTTP proxy as its only way out.
type Egress struct {
	Hosts []string // that the proxy allows, as a role's `network` lists them
	// Fence returns an error once the tenure may not act any more; nil: it always may. It is not the fence of a turn,
	// because a kept program has several turns, and an agent still asks its model after its turn's last call.
	Fence func(seat string, epoch uint64) error
}

// reaching returns e for a program that calls its tools through the gateway.
func (e Exec) reaching(g *gateway.Gateway) Exec {
	if e.Network != nil {
		e.tools = g.Addr()
		return e
	}
	direct := strings.TrimPrefix(cmp.Or(os.Getenv("NO_PROXY"), os.Getenv("no_proxy"))+",127.0.0.1", ",") // the gateway is on this machine
	e.env.Vars = append(slices.Clip(e.env.Vars), "NO_PROXY="+direct, "no_proxy="+direct)
	return e
}

// connect gives the program its Network, if it has one. A program never outlives the tenure of its first request.
func (e Exec) connect(ctx context.Context, program *subprocess.Program, req runner.Request, refused func(target, why string)) error {
	if e.Network == nil {
		return nil
	}
	hosts := e.Network.Hosts
	if e.tools != "" {
		hosts = append(slices.Clip(hosts), e.tools)
	}
	var fence func() error
	if seat, epoch := req.Seat, req.Epoch; e.Network.Fence != nil {
		fence = func() error { return e.Network.Fence(seat, epoch) }
	}
	proxy, err := egress.New(hosts, fence, refused)
	if err != nil {
		return err
	}
	proxy.Connect(ctx, program)
	return nil
}

// refusals returns what reports the proxy's refusals during one turn. record may be nil.
func (e Exec) refusals(req runner.Request, record *steps.Recorder) *egress.Refusals {
	return &egress.Refusals{Hide: subprocess.Hide{e.env.Hide, e.token}, Report: func(target, why string) {
		input, _ := json.Marshal(map[string]string{"host": target}) // texts always encode
		record.Add(events.TurnStep{Kind: events.StepOwnTool, Tool: "network", Input: input, Outcome: string(events.CallRefused), Error: why})
		e.wrote(req)("refused a connection to "+target+": "+why, false)
		if e.Log != nil {
			e.Log.Warn("network_refused", keySeat, req.Seat, keyEpoch, req.Epoch, "host", target, "why", why)
		}
	}}
}
