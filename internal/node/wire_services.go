package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/service"
	"github.com/seat-tenure/tenure/internal/config/company"
	kinds "github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
)

// wireServices connects seats to the agents that their teams deploy themselves.
func (n *Node) wireServices(secrets secretReader, report health.Reporter) (*service.Pool, module) {
	endpoint := func(ctx context.Context, handle string) (service.Endpoint, error) {
		role, _ := n.company().Role(handle)
		return serviceEndpoint(ctx, role, secrets)
	}
	pool := service.NewPool(service.Deps{Endpoint: endpoint, Dial: n.ServiceDial, Health: report, Log: n.Log})

	preflight := func(ctx context.Context, role company.Role) error {
		_, err := serviceEndpoint(ctx, role, n.secret)
		if errors.Is(err, service.ErrNoService) {
			return nil
		}
		return err
	}

	// One conversation is enough to renew the seat's wait. Each further one would only read the ledger.
	narrow := turn.Limit{Name: "runner.service", Reserve: func(handle string, running int) (func(), bool) {
		return nil, running == 0 || pool.Outage(handle) == nil
	}}

	return pool, module{
		parts: []component.Part{pool}, preflight: preflight, close: pool.Close,
		worker: workerHooks{outage: pool.Outage, limits: []turn.Limit{narrow}},
	}
}

func serviceEndpoint(ctx context.Context, role company.Role, secrets secretReader) (service.Endpoint, error) {
	spec, ok := role.Runner.Settings().(kinds.ServiceSpec)
	if !ok {
		return service.Endpoint{}, service.ErrNoService
	}

	headers, hide, err := expandSecrets(ctx, role, spec.Headers, secrets)
	if err != nil {
		return service.Endpoint{}, fmt.Errorf("the headers of the service: %w", err)
	}

	return service.Endpoint{URL: spec.URL, Headers: headers, Hide: subprocess.Hide{hide}.Replace, KeepAlive: spec.KeepAlive}, nil
}

// quickServiceTTL is how long the service of a quick seat goes on without a sign of its node. Nothing can pause a service, so
// the pulse's own TTL would cancel its turns at each stall.
const quickServiceTTL = 5 * time.Second

func (r runners) serviceRunner(role company.Role) runner.Runner {
	spec, _ := role.Runner.Settings().(kinds.ServiceSpec)
	ttl := r.n.Store.LeaseTTL()
	if role.Quick {
		ttl = min(ttl, quickServiceTTL)
	}

	return program.Service{
		Pool: r.services, Timeout: spec.Timeout, LeaseTTL: ttl,
		Scoped: role.MemoryScope != events.ScopeSeat,
	}
}
