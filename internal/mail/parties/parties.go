// Package parties is a node's side of allowances: it names the parties with the fleet's key, and records which
// allowances were reached, so that people can be alerted. Package allowance has the rules.
package parties

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// recentFor is how long a refusal counts as recent, so that a flood with pauses is one alert.
	recentFor = time.Hour
	// reportEvery is how often a node logs and stores the same refusal.
	reportEvery = 10 * time.Minute
	retryPause  = 2 * time.Second
	maxReached  = 400 // keeps the record within one message of the broker
)

// reached has the time of the last refusal, by what was refused.
type reached map[string]time.Time

// Registry is safe for concurrent use. Reports are stored while
// Run runs.
type Registry struct {
	key    *fleetstate.Key
	record fleetstate.Cell[reached]
	log    *slog.Logger
	wake   chan struct{} // one slot

	mu       sync.Mutex
	reported reached // by this node
}

// New returns a registry. gate, unless nil, delays a write while a backup marks its instant.
func New(store broker.Store, gate func(context.Context, func() error) error, log *slog.Logger) *Registry {
	return &Registry{
		key:    &fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: store, Name: "party-key", Gate: gate}},
		record: fleetstate.Cell[reached]{Broker: store, Name: "allowances", Gate: gate},
		log:    log, wake: make(chan struct{}, 1), reported: reached{},
	}
}

// Of returns the party that writes to a seat under that name. Every node of a fleet returns the same.
func (r *Registry) Of(ctx context.Context, kind allowance.Kind, seat, name string) (allowance.Party, error) {
	key, err := r.key.Get(ctx)
	if err != nil {
		return allowance.Party{}, fmt.Errorf("read the key of the parties: %w", err)
	}
	return allowance.Keyed(key, kind, seat, name), nil
}

// Report notes that a request was refused. It does not block.
func (r *Registry) Report(f *allowance.Refusal) {
	subject := fmt.Sprintf("%s of one %s at %s", f.Resource, f.Kind, f.Seat)
	if f.Pooled {
		subject = fmt.Sprintf("%s of all outside parties at %s", f.Resource, f.Seat)
	}
	now := time.Now().UTC()
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.reported[subject]) < reportEvery {
		return
	}
	r.reported = r.reported.merge(reached{subject: now}, now)
	r.log.Warn("allowance_reached", "seat", f.Seat, "resource", f.Resource, "party", f.Kind, "pooled", f.Pooled,
		"do", "nothing if it is abuse; otherwise raise the role's allowance, and replay its parked mail")
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// merge returns the recent entries of both, each with its later time. It changes neither.
func (a reached) merge(b reached, now time.Time) reached {
	all := reached{}
	for _, from := range []reached{a, b} {
		for subject, at := range from {
			before, listed := all[subject]
			if now.Sub(at) < recentFor && at.After(before) && (listed || len(all) < maxReached) {
				all[subject] = at
			}
		}
	}
	return all
}

// Run stores this node's reports until ctx ends.
func (r *Registry) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.wake:
		}
		for r.store(ctx) != nil && retry.Sleep(ctx, retryPause) {
		}
	}
}

func (r *Registry) store(ctx context.Context) error {
	r.mu.Lock()
	own := r.reported // it is replaced, never changed
	r.mu.Unlock()
	before, version, err := r.record.Load(ctx)
	if err != nil {
		return err
	}
	after := before.merge(own, time.Now())
	if maps.EqualFunc(before, after, time.Time.Equal) {
		return nil
	}
	return r.record.Swap(ctx, after, version)
}

// Recent describes the allowances that were reached on any node within the last hour, such as "jobs of one address
// at support".
func (r *Registry) Recent(ctx context.Context) ([]string, error) {
	all, _, err := r.record.Load(ctx)
	return slices.Sorted(maps.Keys(all.merge(nil, time.Now()))), err
}
