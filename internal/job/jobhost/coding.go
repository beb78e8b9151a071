package jobhost

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// erasures implements coding.Erasures. The seat need not be up.
type erasures struct{ d *Deps }

func (e erasures) Erased(m events.Mail) bool { return e.d.erased(m) }

func (e erasures) SendersOf(ctx context.Context, j job.Record) ([]string, error) {
	return e.d.sendersOf(ctx, j)
}

// launcherSeat implements coding.Seat. It is all that a seat's launcher sees of the seat.
type launcherSeat struct {
	erasures
	s *seat
}

func (l launcherSeat) Erasing(chain string) bool      { return l.s.erasing(chain) }
func (l launcherSeat) Jobs() []*job.Record            { return l.s.jobs() }
func (l launcherSeat) Get(key string) job.Record      { return l.s.get(key) }
func (l launcherSeat) Taken(conversation string) bool { return taking(l.s.jobs(), conversation) != nil }
func (l launcherSeat) Occupy(key string) func()       { return l.s.occupy(key) }
func (l launcherSeat) Occupied(key string) bool       { return l.s.occupied(key) }
func (l launcherSeat) Spawn(fn func(context.Context)) { l.s.spawn(fn) }

func (l launcherSeat) WhyCancelled(chain string) (string, error) {
	return l.s.Worker.WhyCancelled(chain)
}

func (l launcherSeat) Update(ctx context.Context, key string, decide func(job.Record) (job.Record, bool, error)) error {
	_, err := l.s.update(ctx, key, decide)
	return err
}

func (l launcherSeat) Replace(ctx context.Context, j job.Record, over string) error {
	_, err := l.s.store(ctx, j, over)
	return err
}

func (l launcherSeat) WithFloor(ctx context.Context, conversation string, fn func() error) error {
	return l.s.floors.with(ctx, conversation, 1, fn)
}
