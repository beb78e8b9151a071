package integration

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Duty is the name of the duty that calls Tick.
const Duty = "integration-reconcile"

// pollFor is how long one request between nodes waits for a pass, which may outlast the bus's limit.
const pollFor = 20 * time.Second

// Request asks for a manual pass. Repeating it waits for the same pass.
type Request struct {
	Kind string `json:"kind"`
	ID   string `json:"id"`
}

// Service answers the API, on any node.
type Service struct {
	*Reconciler
	worker bool
	method peer.Method[Request, bool]
}

// NewService registers r with the bus. worker says whether this node may run passes itself.
func NewService(r *Reconciler, bus peer.Bus, worker bool) *Service {
	s := &Service{Reconciler: r, worker: worker}
	s.method = peer.Method[Request, bool]{Name: "integration-run", Bus: bus, Self: r.Shell.Self(), Handle: s.await}
	s.method.Serve()
	return s
}

func (s *Service) await(ctx context.Context, req Request) (done bool, err error) {
	p, err := s.request(req)
	if err != nil {
		return false, err
	}
	select {
	case <-p.done:
		return true, p.err
	case <-time.After(pollFor):
		return false, nil
	case <-ctx.Done():
		return false, context.Cause(ctx)
	}
}

// Result returns an integration's newest result, and when that was recorded.
func (s *Service) Result(ctx context.Context, kind string) (events.IntegrationJudged, time.Time, error) {
	r, found, err := s.Shell.Integration(ctx, kind)
	if err != nil || !found {
		return events.IntegrationJudged{Kind: kind, State: events.IntegrationUnknown}, time.Time{}, err
	}
	return r.Event.(events.IntegrationJudged), r.At, nil
}

// RunPass runs a pass now, here or else on the duty's node, and waits until its
// result is recorded. The pass goes on if the caller leaves.
func (s *Service) RunPass(ctx context.Context, kind string) error {
	c, revision := s.Company()
	if err := s.Confirm(ctx, revision); err != nil {
		return err
	}
	var kinds []string
	for _, spec := range c.Integrations {
		kinds = append(kinds, spec.Kind)
	}
	if !slices.Contains(kinds, kind) {
		return errcode.New(errcode.UnknownIntegration, "the company has no integration %q%s", kind, display.DidYouMean(strictyaml.Nearest(kind, kinds, 3), "`tenure integration ls` lists them"))
	}
	node, err := s.node(ctx)
	for req, done := (Request{Kind: kind, ID: uuid.NewString()}), false; err == nil && !done; {
		done, err = s.method.Call(ctx, node, req)
	}
	return err
}

// node returns where manual passes run.
func (s *Service) node(ctx context.Context) (string, error) {
	if s.worker {
		return s.Shell.Self().NodeID(), nil
	}
	lease, err := s.Shell.Lease(ctx, events.Lease{Kind: events.KindWorker, ID: Duty})
	if err == nil && lease.Status != aggregates.LeaseHeld {
		err = fmt.Errorf("%w: no node has the duty %s; start one with the role workers, or try again in %v", events.ErrUnavailable, Duty, TickInterval)
	}
	return lease.Owner.NodeID(), err
}
