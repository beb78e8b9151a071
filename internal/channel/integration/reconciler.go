package integration

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Reconciler runs the passes of one node.
type Reconciler struct {
	Shell   *commands.Shell
	Leases  *duty.Runner
	Company func() (company.Company, uint64)
	// Confirm returns nil if the log's leader has no newer revision.
	Confirm func(ctx context.Context, revision uint64) error
	Check   func(context.Context, company.Company, company.IntegrationSpec, Input) ([]events.PassFinding, error)
	Log     *slog.Logger

	mu     sync.Mutex
	spawn  func(func(context.Context)) // nil unless Run is running
	passes map[string]*pass            // the newest of each kind
}

// pass is one run of an integration. The fields below done may be read once that is closed.
type pass struct {
	request string // id of the request for it; "" for the duty's
	done    chan struct{}
	history history
	err     error // why it has no recorded result
}

func (p *pass) running() bool {
	select {
	case <-p.done:
		return false
	default:
		return true
	}
}

// Run allows passes while it calls duties, which renews their leases. When ctx
// ends, it ends the passes and waits for them.
func (r *Reconciler) Run(ctx context.Context, duties func(context.Context) error) error {
	var all sync.WaitGroup
	r.mu.Lock()
	r.passes = map[string]*pass{}
	r.spawn = func(fn func(context.Context)) { all.Go(func() { fn(ctx) }) }
	r.mu.Unlock()
	err := duties(ctx)
	r.mu.Lock()
	r.spawn = nil
	r.mu.Unlock()
	all.Wait()
	return err
}

// Tick starts the passes that are due. It does not wait for them, so a slow kind delays no other.
func (r *Reconciler) Tick(context.Context) error {
	c, revision := r.Company()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, spec := range c.Integrations {
		if p := r.passes[spec.Kind]; r.spawn != nil && (p == nil || !p.running() && p.history.due(time.Now(), revision, spec.Every)) {
			r.start(c, revision, spec, "")
		}
	}
	return nil
}

// request starts a manual pass, or returns the one that the same request has started.
func (r *Reconciler) request(req Request) (*pass, error) {
	c, revision := r.Company()
	i := slices.IndexFunc(c.Integrations, func(spec company.IntegrationSpec) bool { return spec.Kind == req.Kind })
	r.mu.Lock()
	defer r.mu.Unlock()
	switch p := r.passes[req.Kind]; {
	case p != nil && p.request == req.ID:
		return p, nil
	case r.spawn == nil || i < 0:
		return nil, fmt.Errorf("%w: the node is starting or stopping, or runs another revision; try again", events.ErrUnavailable)
	case p != nil && p.running():
		return nil, held(req.Kind, r.Shell.Self())
	}
	return r.start(c, revision, c.Integrations[i], req.ID), nil
}

func held(kind string, by events.Incarnation) error {
	return errcode.New(errcode.Held, "the lease %s is held: a pass is under way on node %s; try again when it has ended", events.ProvisionLease(kind), by.NodeID())
}

// start begins a pass. The caller holds r.mu, and the kind's previous pass has ended.
func (r *Reconciler) start(c company.Company, revision uint64, spec company.IntegrationSpec, request string) *pass {
	p, began := &pass{request: request, done: make(chan struct{})}, time.Now()
	if previous := r.passes[spec.Kind]; previous != nil {
		p.history = previous.history
	}
	r.passes[spec.Kind] = p
	r.spawn(func(ctx context.Context) {
		defer close(p.done)
		var result events.IntegrationJudged
		err := r.Leases.Hold(ctx, events.ProvisionLease(spec.Kind).ID, func(ctx context.Context, t commands.Tenure) (err error) {
			result, err = r.reconcile(ctx, t, c, revision, spec)
			return err
		})
		switch other, isHeld := errors.AsType[*aggregates.HeldError](err); {
		case isHeld:
			p.err = held(spec.Kind, other.Owner)
		case err != nil:
			p.err = fmt.Errorf("%w: the pass has no result: %w", events.ErrUnavailable, err)
			r.Log.Warn("integration_pass_abandoned", "kind", spec.Kind, "err", err)
		default: // counted from the last tick before its end, or every wait would last a tick longer
			p.history = p.history.after(began.Add(time.Since(began).Truncate(TickInterval)), result, spec.Every)
		}
	})
	return p
}

var errTimeout = fmt.Errorf("timed out after %v", Timeout)

// reconcile is one pass, under its lease.
func (r *Reconciler) reconcile(ctx context.Context, t commands.Tenure, c company.Company, revision uint64, spec company.IntegrationSpec) (result events.IntegrationJudged, err error) {
	if err := r.Confirm(ctx, revision); err != nil {
		return result, err
	}
	in := Input{Kind: spec.Kind, Revision: revision, Epoch: t.Epoch, Seats: []string{}}
	for _, role := range c.AgentSeats() {
		in.Seats = append(in.Seats, role.Handle)
	}
	checking, cancel := context.WithTimeoutCause(ctx, Timeout, errTimeout)
	defer cancel()
	findings, err := r.Check(checking, c, spec, in)
	if ctx.Err() != nil || r.Leases.Lasts(t.Lease.ID) == 0 { // which says nothing about the integration
		return result, errors.New("the node lost the lease, or is stopping")
	}
	result = resultOf(in, findings, err)
	last, found, err := r.Shell.Integration(ctx, spec.Kind)
	if err != nil || found && same(last.Event.(events.IntegrationJudged), result) {
		return result, err
	}
	r.Log.Info("integration_judged", "kind", spec.Kind, "state", string(result.State), "findings", len(result.Findings))
	return result, r.Shell.RecordIntegration(ctx, t, result)
}
