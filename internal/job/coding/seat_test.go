package coding_test

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/coding"
)

// oneJob is a seat with one job, whose writes all fail. An erasure has named the chain "hers".
type oneJob struct {
	coding.Seat
	j    job.Record
	last job.Record // that was to be stored
}

func (s *oneJob) launcher(ctx context.Context, d *coding.Deps, epoch uint64) *coding.Launcher {
	return coding.NewLauncher(ctx, d, commands.Tenure{Lease: events.SeatLease("dev"), Epoch: epoch}, s)
}

func (s *oneJob) Jobs() []*job.Record   { return []*job.Record{&s.j} }
func (s *oneJob) Get(string) job.Record { return s.j }

func (*oneJob) WhyCancelled(string) (string, error) { return "", nil }

func (*oneJob) Erasing(chain string) bool { return chain == "hers" }
func (*oneJob) Erased(events.Mail) bool   { return false }
func (*oneJob) Taken(string) bool         { return false }
func (*oneJob) Occupied(string) bool      { return false }
func (*oneJob) Occupy(string) func()      { return func() {} }

func (*oneJob) SendersOf(context.Context, job.Record) ([]string, error) { return nil, nil }

func (*oneJob) WithFloor(_ context.Context, _ string, fn func() error) error { return fn() }

func (s *oneJob) Update(_ context.Context, _ string, decide func(job.Record) (job.Record, bool, error)) error {
	j, changed, err := decide(s.j)
	if err != nil || !changed {
		return err
	}
	s.last = j

	return events.ErrBusy
}
