package sim_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/test/sim"
)

// failoverWithin is how soon a silent node's quick seats are served again, if all else is well.
const failoverWithin = 2500 * time.Millisecond

// withPulse lets a node expect peers, without which it keeps no pulse. Nothing listens on the address.
func withPulse(g *node.Given) { g.Config.Stream.Listen = "127.0.0.1:0" }

// withCompany gives a node its company. It keeps a pulse only if a role asks to be quick, since pulses cost time to simulate.
func withCompany(g *node.Given, document string, first bool) {
	g.Company = &roster.Document{Name: "company.yaml", Text: []byte(document), First: first}
	if strings.Contains(document, "failover: quick") {
		withPulse(g)
	}
}

// hasPulses reports whether the fleet has reached the feature level of pulses.
func (w *world) hasPulses() bool {
	now, err := broker.FleetLevel(w.ctx, w.f.Conn)
	return err == nil && now >= level.Seven
}

// failoverKeys gives a seat its lease_ttl and failover, as far as the fleet's level has them.
func (w *world) failoverKeys(seat string) (keys string) {
	s := w.failovers[seat]
	if s.For != 0 && w.upgraded() {
		keys += fmt.Sprint(", lease_ttl: ", s.For)
	}
	if s.How != "" && w.hasPulses() {
		keys += ", failover: " + s.How
	}

	return keys
}

// quick reports whether the seat's next tenure is to name a pulse.
func (w *world) quick(seat string) bool {
	s := w.failovers[seat]
	return (s.How == "quick" || (s.How == "" && s.For != 0)) && w.hasPulses()
}

// writesTo returns the writes that a step means by its stream.
func (w *world) writesTo(stream string) (st events.Stream, filter string) {
	anyPulse := events.PulseLease("*")
	switch stream {
	case sim.Pulses:
		return events.StreamFleet, w.f.Subjects.Renewal(anyPulse)
	case sim.Revocations:
		return events.StreamFleet, w.f.Subjects.Tenure(anyPulse)
	}

	return events.Stream(stream), ">"
}

// blackout takes the log away from all nodes. They do not find it again at the same moment.
func (w *world) blackout(d time.Duration) {
	draw := drawFor(w.script.Seed, "blackout", time.Since(w.began))
	for _, p := range w.all {
		p.cut(+1)
		w.after(d-time.Duration(draw.Int64N(int64(d/8))), func() { p.cut(-1) })
	}
}

// model is an agent that the node treats as a model: it continues its turns after a move or a lost lease. It ignores
// the recorded steps and asks for its calls again, so only the node keeps them from being made twice.
type model struct{ agent }

func (model) Traits() runner.Traits { return runner.Traits{Resumes: true} }

// runner returns the agent of a role. Every second seat that ever has a failover runs a model.
func (p *process) runner(role company.Role) runner.Runner {
	if sim.InTeam(role.Handle) {
		return member{agent{p}, role.Handle == sim.JournaledLead}
	}
	if p.w.has(sim.Failover, role.Handle) && slices.Index(p.w.script.Seats, role.Handle)%2 == 0 {
		return model{agent{p}}
	}
	return agent{p}
}

const serverToolName = "shop__order"

// serverTool is orderTool on an MCP server. Some of its calls take longer than a takeover, and go on if the node dies.
func (p *process) serverTool() tool.Tool {
	t := tool.Tool{
		Name: serverToolName, Does: "Orders something.", Args: json.RawMessage(`{"type":"object"}`), Hints: json.RawMessage(`{}`),
		Outside: true, Timeout: 20 * time.Second,
	}
	return tool.OfServer(t, func(ctx context.Context, args json.RawMessage) (json.RawMessage, error) {
		var order struct{ Mail string }
		if err := json.Unmarshal(args, &order); err != nil || p.dead.Load() {
			return nil, cmp.Or(err, errNobody)
		}
		d := ctx.Value(turnKey{}).(*deeds).Deed
		d.At = time.Now()
		p.did(d)
		takes := 150 * time.Millisecond
		// Slow calls end with the script, as all other faults do.
		if draw := drawFor(p.w.script.Seed, "server", order.Mail); draw.IntN(4) == 0 && time.Since(p.w.began) < p.w.script.For {
			takes = time.Duration(draw.IntN(12_000)) * time.Millisecond
		}

		p.checkAttested(d.Seat, serverToolName, order.Mail)
		p.w.called(d.Seat, order.Mail)
		err := pass(ctx, takes)
		if errors.Is(err, runner.ErrFenced) && !p.dead.Load() && p.w.judge.Quick(d.Seat, d.Epoch) {
			p.w.fault("%v, and that outside call was cut short: %v", d, err)
		}
		p.gate.wait()
		if err != nil {
			return nil, &tool.UnheardError{Err: err} // as package toolserver has it
		}

		return json.RawMessage(`"ordered"`), nil
	})
}

// checkPulses tries a fleet with quick seats that has come to rest. A stall and an outage that the leases outlast must
// end no tenure. Then a node falls silent, and the others have to serve its quick seats soon.
func (w *world) checkPulses() {
	ids := slices.Sorted(maps.Keys(w.nodes))
	i := slices.IndexFunc(ids, func(id string) bool { return slices.ContainsFunc(w.nodes[id].Held(), w.quick) })
	if i < 0 || len(ids) == 1 {
		return
	}

	victim := w.nodes[ids[i]]
	draw := drawFor(w.script.Seed, "pulses")
	outage := time.Second + time.Duration(draw.Int64N(int64(min(20*time.Second, w.script.TTL/2)-time.Second)))
	// Afterwards nodes grant each other as long again to come back, and state longer pulses for some rounds.
	calm := 3*time.Second + 2*outage + 8*time.Second
	silence := []sim.Verb{sim.Crash, sim.Stop, sim.Cut}[draw.IntN(3)]
	start := time.Now()
	w.plan(start,
		sim.Step{Do: sim.Calm, For: calm},
		sim.Step{Do: sim.Stop, Node: victim.ID, For: time.Second},
		sim.Step{At: 3 * time.Second, Do: sim.Blackout, For: outage},
		sim.Step{At: calm, Do: silence, Node: victim.ID, For: time.Hour})

	seats := slices.DeleteFunc(victim.Held(), func(seat string) bool { return !w.quick(seat) })
	if w.until(start.Add(calm + failoverWithin)) {
		for _, seat := range seats {
			if !slices.ContainsFunc(w.all, func(p *process) bool { return p != victim && p.running() && slices.Contains(p.Held(), seat) }) {
				w.fault("nobody serves the quick seat %s, %v after %s fell silent", seat, failoverWithin, victim.Self)
			}
		}
		w.answered(sim.Failover, nil)
	}
	victim.kill()
	for _, p := range w.all {
		p.heal()
	}
}
