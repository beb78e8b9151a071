package node

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/internal/turn"
)

// wireMemory gives each seat its memory, and the tools that every agent has. The Asker reaches the memories of any node.
func (n *Node) wireMemory(ctx context.Context, meter *meter.Meter, providers *provider.Pool) (*memory.Memories, *memory.Asker, module) {
	rows := broker.NewMemories(n.Store)
	rows.Foreign = n.foreign.passed
	a := agents{n}
	r := &reflecting{agents: a, providers: providers}
	memories := memory.New(memory.Deps{
		Subjects: n.Store.Subjects(), Shell: n.shell, Rows: rows, Embeddings: n.Embeddings, Chat: n.Chat, Models: r.ownModels, Meter: meter, Now: n.Now, Log: n.Log,
		Place: a.place, Revision: n.roster.Applied, Reflects: r.reflects, ScopeMode: a.scopeMode, Served: answers{n}.served,
		IsRole: a.isRole, NoReflection: r.off,
		GiveBack: func(handle string) { _ = n.host.GiveBackUnprepared(ctx, handle) }, // it may be leaving already
	})
	r.memories = memories
	asker := &memory.Asker{Here: memories, Self: n.self, Bus: n.bus, Seen: answers{n}.holding, Holds: n.holds, Awake: n.awake}
	tools := append(memories.Tools(), tool.Send(meter.Guard(a.send)), tool.Ask(meter.Guard(a.send)), tool.SeatStatus(a.seatStatus))
	return memories, asker, module{
		loops:    []task{memories.Run},
		parts:    []component.Part{memories},
		preload:  memories.Preload,
		sleeps:   true,
		worker:   workerHooks{memory: memories, reflecting: r},
		tools:    func() []tool.Tool { return tools },
		api:      func(d *graph.Deps) { d.Memories = asker },
		operator: func(d *admin.Deps) { d.Memories = memories },
		peers:    []func(){asker.Serve},
		close:    func(context.Context) { memories.Close() },
	}
}

// scopeMode returns how a seat's memory is divided.
func (a agents) scopeMode(handle string) (mode events.ScopeMode, known bool) {
	c, _ := a.n.roster.Current()
	role, known := c.Role(handle)
	return role.MemoryScope, known && role.Kind == company.Agent
}

func (a agents) isRole(handle string) bool {
	c, _ := a.n.roster.Current()
	_, known := c.Role(handle)
	return known
}

// reflecting says who reflects on the turns of a seat.
type reflecting struct {
	agents
	providers *provider.Pool
	memories  *memory.Memories
}

// Agent implements turn.Agents.
func (r *reflecting) Agent(handle string) (turn.Agent, error) {
	agent, err := r.agents.Agent(handle)
	role, _ := r.n.company().Role(handle)
	agent.Acts = agent.Acts && role.Reflects // the node's model acts nowhere outside
	agent.Runner = r.memories.Reflection(r.thinker(handle))
	return agent, err
}

// thinker returns the runner of a seat's reflections: its own agent if the company says so, else the models of its
// provider, else the node's model. It returns nil if the seat does not reflect.
func (r *reflecting) thinker(handle string) runner.Runner {
	role, ok := r.n.company().Role(handle)
	switch {
	case !ok || role.Kind != company.Agent || !role.Runner.Traits().Tools || role.NoReflection:
		return nil
	case role.Reflects:
		return r.memories.Thinking(r.n.Runner(role))
	}
	if models := r.ownModels(handle); models != nil {
		return r.memories.Thinking(model.Model{Models: models})
	}
	return r.memories.Thinker()
}

func (r *reflecting) reflects(handle string) bool { return r.thinker(handle) != nil }

func (r *reflecting) off(handle string) bool {
	role, _ := r.n.company().Role(handle)
	return role.NoReflection
}

// ownModels returns the models of a seat that learns with them, or nil if it learns with the node's chat. So what a
// role says to a provider goes to no other model, unless the role asks for that.
func (r *reflecting) ownModels(handle string) *provider.Chain {
	role, _ := r.n.company().Role(handle)
	if !role.Runner.HasProvider() || role.ReflectsOnChat {
		return nil
	}
	return r.providers.Chain(role.Runner.Models())
}
