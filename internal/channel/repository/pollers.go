package repository

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// Pollers is the part of each seat that reads its repository, if it has one.
type Pollers struct {
	Forges  *forge.Clients
	Company func() company.Company
	Records Records
	Send    func(context.Context, events.Mail) (uint64, error)
	Fence   func(handle string, epoch uint64) error
	Source  string // of the mail
	Log     *slog.Logger
	Health  health.Reporter
	// Unmatched returns the protected paths that match nothing on the base branch. It may be nil.
	Unmatched func(context.Context, events.RepositorySpec) ([]string, error)
	// EndQuestion and CallOff are those of jobhost.Host, and Post is that of channel.Router. Each may be nil.
	EndQuestion func(ctx context.Context, handle string, epoch uint64, key string) error
	CallOff     func(ctx context.Context, epoch uint64, seen job.Record, why string) error
	Post        func(context.Context, channel.Post) (again time.Time, failed error)
	Status      StatusDeps
	Revisions   channel.Revisions // it may be nil
	// LostUntil is that of the restore which the fleet comes from, if any. The mail of an earlier event is parked: a run may have
	// left no reply that would show it.
	LostUntil time.Time

	mu    sync.Mutex // guards seats, and their fields
	notes sync.Map   // of *string, by handle
	seats map[string]*heldSeat
}

// A heldSeat gets its poller when it first has a repository, and keeps it for the rest of its tenure.
type heldSeat struct {
	start   func() // nil once it was called, or the seat goes down
	stop    context.CancelFunc
	poller  *poller
	done    chan struct{} // closed when the poller has ended; nil without one
	revised chan struct{} // as the poller's, for watchProtect
}

// Name implements component.Part.
func (*Pollers) Name() string { return scheme }

// Warm implements component.Part.
func (*Pollers) Warm(context.Context, string) error { return nil }

// Up implements component.Part. It does not wait for the forge.
func (ps *Pollers) Up(ctx context.Context, held component.Held) error {
	handle := held.Tenure.Lease.ID
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	s := &heldSeat{stop: stop, revised: make(chan struct{}, 1)}
	s.start = func() {
		had := history{Records: ps.Records, seat: handle, learned: map[string]time.Time{}}
		s.poller = &poller{Pollers: ps, seat: handle, epoch: held.Tenure.Epoch, had: had, revised: make(chan struct{}, 1)}
		s.done = make(chan struct{})
		go func() {
			defer close(s.done)
			select {
			case <-held.Established:
				var beside sync.WaitGroup // a first clone can take minutes, and must not hold up the polls
				beside.Go(func() { ps.watchProtect(ctx, handle, s.revised) })
				s.poller.run(ctx)
				beside.Wait()
			case <-ctx.Done():
			}
		}()
	}

	ps.mu.Lock()
	defer ps.mu.Unlock()
	if ps.seats == nil {
		ps.seats = map[string]*heldSeat{}
	}
	ps.seats[handle] = s
	ps.follow(handle, s)

	return nil
}

// Applied is told that the node has a new revision of the company. It does not block.
func (ps *Pollers) Applied() {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for handle, s := range ps.seats {
		ps.follow(handle, s)
	}
}

func (ps *Pollers) follow(handle string, s *heldSeat) {
	switch {
	case s.poller != nil:
		for _, revised := range []chan struct{}{s.poller.revised, s.revised} {
			select {
			case revised <- struct{}{}:
			default:
			}
		}
	case s.start != nil && ps.repository(handle) != nil:
		s.start()
		s.start = nil
	}
}

func (ps *Pollers) repository(handle string) *events.RepositorySpec {
	role, _ := ps.Company().Role(handle)
	return repositoryOf(role)
}

// Down implements component.Part.
func (ps *Pollers) Down(ctx context.Context, handle string, _ component.Mode) error {
	ps.mu.Lock()
	s := ps.seats[handle]
	if s != nil {
		s.start = nil
		s.stop()
	}
	ps.mu.Unlock()

	if s != nil && s.done != nil {
		select {
		case <-s.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	ps.mu.Lock()
	defer ps.mu.Unlock()
	delete(ps.seats, handle)

	return nil
}

// Unread says, for each seat here that cannot read its repository or one of its issues, why not.
func (ps *Pollers) Unread() map[string]string {
	ps.mu.Lock()
	defer ps.mu.Unlock()

	why := map[string]string{}
	for handle, s := range ps.seats {
		if s.poller == nil {
			continue
		}
		if unread := s.poller.unread.Load(); unread != nil {
			why[handle] = *unread
		}
	}

	return why
}
