package sim_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/test/sim"
)

// failoverMargin is how long after its TTL a dead node's seat may still be unserved, if all else is well.
const failoverMargin = 2 * time.Second

// leaseKeys gives a seat its lease_ttl.
func (w *world) leaseKeys(seat string) string {
	if w.leaseTTLs[seat] == 0 || !w.upgraded() {
		return ""
	}
	return fmt.Sprint(", lease_ttl: ", w.leaseTTLs[seat])
}

// model is an agent that the node treats as a model: it continues its turns after a move or a lost lease. It ignores
// the recorded steps and asks for its calls again, so only the node keeps them from being made twice.
type model struct{ agent }

func (model) Traits() runner.Traits { return runner.Traits{Resumes: true} }

// runner returns the agent of a role. Every second seat that ever has a lease_ttl runs a model.
func (p *process) runner(role company.Role) runner.Runner {
	if p.w.has(sim.Lease, role.Handle) && slices.Index(p.w.script.Seats, role.Handle)%2 == 0 {
		return model{agent{p}}
	}
	return agent{p}
}

const serverToolName = "shop__order"

// serverTool is orderTool on an MCP server. Some of its calls take longer than a short lease, and go on if the node dies.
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
		takes := 150 * time.Millisecond
		// Slow calls end with the script, as all other faults do.
		if draw := drawFor(p.w.script.Seed, "server", order.Mail); draw.IntN(4) == 0 && time.Since(p.w.began) < p.w.script.For {
			takes = time.Duration(draw.IntN(12_000)) * time.Millisecond
		}

		p.checkAttested(d.Seat, serverToolName, order.Mail)
		p.w.called(d.Seat, order.Mail)
		err := pass(ctx, takes)
		if errors.Is(err, runner.ErrFenced) && !p.dead.Load() && p.w.judge.Short(d) {
			p.w.fault("%v, and that outside call was cut short: %v", d, err)
		}
		p.gate.wait()
		if err != nil {
			return nil, &tool.UnheardError{Err: err} // as package toolserver has it
		}
		return json.RawMessage(`"ordered"`), nil
	})
}

// checkFailover kills a node of a fleet at rest. The others have to serve its seats with short leases soon after
// those lapse, while its presence is still live.
func (w *world) checkFailover() {
	ids := slices.Sorted(maps.Keys(w.nodes))
	i := slices.IndexFunc(ids, func(id string) bool { return len(w.shortSeats(w.nodes[id])) > 0 })
	if i < 0 || len(ids) == 1 {
		return
	}
	victim := w.nodes[ids[i]]
	for seat, ttl := range w.shortSeats(victim) {
		w.after(ttl+failoverMargin, func() {
			if slices.ContainsFunc(w.all, func(p *process) bool { return p.running() && slices.Contains(p.Held(), seat) }) {
				w.answered(sim.Lease, nil)
				return
			}
			w.fault("nobody serves %s %v after %s was killed, although its TTL is %v", seat, ttl+failoverMargin, victim.Self, ttl)
		})
	}
	w.note(string(victim.Self) + " is killed")
	victim.kill()
	w.until(w.due[len(w.due)-1].at.Add(tick))
}

// shortSeats returns the TTLs of a process's seats that are short both in the tenure, which has to lapse, and in
// the role, which gives the survivors room.
func (w *world) shortSeats(p *process) map[string]time.Duration {
	short := map[string]time.Duration{}
	for _, seat := range p.Held() {
		if ttl := max(w.judge.TTL(seat), cmp.Or(w.leaseTTLs[seat], w.script.TTL)); ttl < w.script.TTL {
			short[seat] = ttl
		}
	}
	return short
}
