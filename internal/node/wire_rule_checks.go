package node

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// ruleCheckTimeout is how long people wait for a seat's holder to answer about its rules.
const ruleCheckTimeout = 3 * time.Second

// wireRuleChecks lets the API ask a seat's holder which tools it withholds, and what it would do with a call.
func (n *Node) wireRuleChecks(jobs *jobhost.Host, servers *toolserver.Servers) module {
	method := peer.Method[rules.Question, rules.Answer]{
		Name: "seat-rules", Bus: n.bus, Self: n.self,
		Handle: func(ctx context.Context, q rules.Question) (rules.Answer, error) {
			if err := n.awake(ctx, q.Handle); err != nil {
				return rules.Answer{}, err
			}

			return jobs.AskRules(q, servers.Listed)
		},
	}
	ask := func(ctx context.Context, q rules.Question) (rules.Answer, error) {
		ctx, cancel := context.WithTimeout(ctx, ruleCheckTimeout)
		defer cancel()
		node, err := n.leaseHolder(ctx, q.Handle)
		if err != nil {
			return rules.Answer{}, err
		}
		return method.Call(ctx, node, q)
	}
	return module{peers: []func(){method.Serve}, api: func(d *graph.Deps) { d.Rules = ask }}
}

// leaseHolder returns the node that has the lease of a seat, as the log says now.
func (n *Node) leaseHolder(ctx context.Context, handle string) (node string, _ error) {
	lease, held, err := n.liveLease(ctx, events.SeatLease(handle))
	if err != nil {
		return "", err
	}
	if !held {
		return "", errcode.New(errcode.NoHolder, "no node holds seat %q", handle)
	}
	return lease.Owner.NodeID(), nil
}
