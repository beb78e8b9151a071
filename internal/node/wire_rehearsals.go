package node

import (
	"context"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// wireRehearsals lets the API have a seat's holder run turns under a draft.
func (n *Node) wireRehearsals(
	providers *provider.Pool, channels *channel.Router, memories *memory.Memories, meter *meter.Meter,
	files *attach.Store, servers *toolserver.Servers, estate *estate.Service, erasures turn.Erasures,
) module {
	aside := providers.Aside(n.company)
	service := rehearsal.New(rehearsal.Deps{
		Company: n.company, Holds: n.holds, Log: n.Log,
		Seat: func(c company.Company, role company.Role) rehearsal.Seat {
			return rehearsedSeat(c, role, aside, channels)
		},
		Records: n.turnRecords(), Memories: memories, Store: n.Store, Meter: meter, Erasures: erasures,
		Files: files.Peek, Passages: passagesFrom(estate), Servers: servers.Listed, Given: n.Given.Tools,
		BuiltIn: func() []tool.Tool { return append(estate.Tools(), tool.SeatStatus(agents{n}.seatStatus)) },
	})
	method := peer.Method[rehearsal.Request, rehearsal.Report]{
		Name: "rehearse", Bus: n.bus, Self: n.self,
		Handle: func(ctx context.Context, q rehearsal.Request) (rehearsal.Report, error) {
			if err := n.awake(ctx, q.Handle); err != nil {
				return rehearsal.Report{}, err
			}

			return service.Ask(ctx, q)
		},
	}
	ofHolder := func(ctx context.Context, handle string) (func(context.Context, rehearsal.Request) (rehearsal.Report, error), error) {
		node, err := n.leaseHolder(ctx, handle)
		return func(ctx context.Context, q rehearsal.Request) (rehearsal.Report, error) {
			return method.Call(ctx, node, q)
		}, err
	}
	return module{loops: []task{service.Run}, peers: []func(){method.Serve}, api: func(d *graph.Deps) { d.Rehearsals = ofHolder }}
}

// RehearsedSeat returns a model seat as a node would run it, for conversations in its web chat that need no fleet.
func RehearsedSeat(c company.Company, role company.Role, providers *provider.Pool) rehearsal.Seat {
	channels := &channel.Router{}
	channels.Add(webchat.Channel{})
	return rehearsedSeat(c, role, providers, channels)
}

func rehearsedSeat(c company.Company, role company.Role, providers *provider.Pool, channels *channel.Router) rehearsal.Seat {
	place, _ := placeIn(c, role.Handle)
	return rehearsal.Seat{
		Company: c, Role: role, Place: place, Model: modelOf(c, role, providers),
		Brief: briefing(func() company.Company { return c }, channels),
	}
}
