package node

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/fleet/review"
)

// wireReviews lets the API say what a company file would do, and answers whether this node could run the file's seats.
func (n *Node) wireReviews(servers *toolserver.Servers, runnerOf func(company.Role) runner.Runner, pages *estate.Service) module {
	local := review.Local{
		Company: n.company,
		Secret:  n.secret,
		Check: func(ctx context.Context, role company.Role) error {
			if err := n.checkRole(ctx, role, runnerOf); err != nil {
				return err
			}

			return n.checkServers(ctx, role)
		},
		Listed: func(ctx context.Context, handle string) (names []string) {
			for _, t := range servers.Relist(ctx, handle) {
				names = append(names, t.Name)
			}

			return names
		},
	}
	method := peer.Method[review.Question, review.Answer]{Name: "company-review", Bus: n.bus, Self: n.self, Handle: local.Answer}

	reviewer := review.Reviewer{
		View: n.view, Document: answers{n}.Document, Lapsed: answers{n}.lapsed, Ask: method.Call, MaxQuestion: bus.MaxPayload,
		HasPages: func(ctx context.Context, prefix string) (bool, error) {
			if !pages.On() { // the file is the first to have an estate
				return false, nil
			}
			found, err := pages.Do(ctx, records.Request{Method: records.ListPaths, Kind: events.EstatePage, Within: []string{prefix}, Limit: new(1)})

			return len(found.Paths) > 0, err
		},
		CatchUp: func(ctx context.Context) error {
			newest, _, err := n.shell.Company(ctx) // not the stream's end, which the views of a quiet fleet do not reach
			if err != nil {
				return err
			}

			return n.Views.AwaitPosition(ctx, events.StreamFleet, newest.Seq)
		},
	}

	return module{peers: []func(){method.Serve}, api: func(d *graph.Deps) { d.ReviewCompany = reviewer.Review }}
}
