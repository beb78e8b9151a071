package posture

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
)

const (
	checkInterval = time.Second
	retryInterval = 15 * time.Second
	alarmInterval = 5 * time.Minute
)

// Monitor keeps a node's posture up to date, and retries a revision that failed.
type Monitor struct {
	Revisions func() Revisions                      // all but Newest; must not block
	Newest    func(context.Context) (uint64, error) // asks the log's leader
	Retry     func()                                // applies the failed revision again
	Changed   func(State)                           // must not block
	Log       *slog.Logger

	state  atomic.Value // State
	newest atomic.Uint64
}

// State returns the posture. A node starts only if it can apply the newest revision.
func (m *Monitor) State() State {
	if s, ok := m.state.Load().(State); ok {
		return s
	}
	return Current
}

// Confirm returns nil if the log's leader has no revision newer than this one.
func (m *Monitor) Confirm(ctx context.Context, revision uint64) error {
	newest, err := m.Newest(ctx)
	if err != nil || newest <= revision {
		return err
	}
	m.newest.Store(newest)
	return fmt.Errorf("%w: this node runs revision %d of the company, and the newest is %d; try again, or ask another node", events.ErrUnavailable, revision, newest)
}

// Run monitors until ctx ends.
func (m *Monitor) Run(ctx context.Context) error {
	check := time.NewTicker(checkInterval)
	defer check.Stop()
	var tried, logged time.Time
	for tries := 0; ; {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-check.C:
		}
		prev := m.State()
		if prev.Failed() && time.Since(tried) >= retryInterval {
			m.Retry()
			tries, tried = tries+1, time.Now()
		}
		r := m.Revisions()
		r.Newest = m.newest.Load()
		next := Next(prev, r, tries)
		if next != prev || next.Failed() && time.Since(logged) >= alarmInterval {
			m.log(next, r)
			logged = time.Now()
		}
		if next == prev {
			continue
		}
		if !prev.Withdrawn() {
			tries, tried = 1, time.Now()
		}
		m.state.Store(next)
		m.Changed(next)
	}
}

func (m *Monitor) log(s State, r Revisions) {
	log := m.Log.With("posture", string(s), "revision", r.Applied)
	if !s.Failed() {
		log.Info("config_posture")
		return
	}
	log.Error("config_posture", "failed", r.Failed, "do", "company_unreadable has the cause; upgrade this node, or apply a company that it can read")
}
