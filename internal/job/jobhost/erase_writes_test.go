package jobhost_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/turn"
)

// retrying is a holder at epoch 2. The holder before it died after it had stored the context of job, so a write of job
// finds its part stored.
type retrying struct {
	*jobhost.Host
	jobhost.Records
	t     *testing.T
	fleet *seattest.Fleet
	job   job.Record
	write func(job.Record) error // stands for the memory
}

func newRetrying(t *testing.T) *retrying {
	t.Helper()
	r := &retrying{t: t, fleet: seattest.New(t, 15*time.Second)}
	r.job = job.Record{Handle: "dev", Key: events.RowKey("j"), Kind: events.JobApproval, State: events.JobWaiting, Context: job.Text("his")}
	leveltest.Raise(t, r.fleet.Conn)
	storeAt(t, r.fleet, 1, events.JobPartStored{Handle: "dev", Key: r.job.Key, Data: r.job.Context.Bytes})
	r.Host = jobhost.New(jobhost.Deps{Store: r.fleet.Conn, Shell: r.fleet.Op, Records: r, Company: func() company.Company { return company.Company{} }})
	if err := r.Up(t.Context(), component.Held{Tenure: commands.Tenure{Lease: events.SeatLease("dev"), Epoch: 2, Owner: "a:00000000"}}); err != nil {
		t.Fatal(err)
	}
	return r
}

func (*retrying) Jobs(string) []*job.Record { return nil }

func (r *retrying) StoreJob(_ context.Context, j job.Record, _ string) (uint64, error) {
	return 0, r.write(j)
}

// eraseAnother carries out an erasure that has nothing to do with the job, and gives it a second.
func (r *retrying) eraseAnother() error {
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Second)
	defer cancel()
	return r.Erase(ctx, "dev", 2, func(string) bool { return false })
}

func (r *retrying) hasPart() bool {
	j, _ := job.Split(r.job)
	_, err := jobstore.Reader{Store: r.fleet.Conn}.Load(r.t.Context(), j, j.Context)
	return err == nil
}

func TestErasureWaitsForAWriteThatReusesAPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRetrying(t)
		r.write = func(j job.Record) error {
			if err := r.eraseAnother(); !errors.Is(err, events.ErrBusy) {
				t.Errorf("during the write, the erasure gives %v", err)
			}
			storeAt(t, r.fleet, 2, j)
			return nil
		}
		if err := errors.Join(r.StoreNew(t.Context(), r.job), r.eraseAnother()); err != nil || !r.hasPart() {
			t.Errorf("the job has its part: %t; the error is %v", r.hasPart(), err)
		}
	})
}

type slowToErase struct{ broker.Store }

func (s slowToErase) Stream(st events.Stream) broker.Stream { return slowStream{s.Store.Stream(st)} }

type slowStream struct{ broker.Stream }

func (s slowStream) Erase(ctx context.Context, seq uint64) error {
	<-time.After(10 * time.Millisecond)
	return s.Stream.Erase(ctx, seq)
}

func TestAWriteWaitsOnlyWhileAnErasureDropsParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, erased := newRetrying(t), make(chan error)
		r.write = func(job.Record) error { return nil }
		short := r.job
		short.Context = events.JobData{}
		stopped, stop := context.WithCancel(t.Context())
		stop()
		if err := r.StoreNew(stopped, short); err != nil {
			t.Errorf("the write of a stopped turn has not reached the memory: %v", err)
		}

		r.Store = slowToErase{r.Store}
		go func() { erased <- r.eraseAnother() }()
		synctest.Wait()
		if err := r.StoreNew(stopped, short); !errors.Is(err, events.ErrBusy) {
			t.Errorf("during the erasure, it gives %v", err)
		}
		if err := errors.Join(r.StoreNew(t.Context(), r.job), <-erased); err != nil || !r.hasPart() {
			t.Errorf("the job has its part: %t; the error is %v", r.hasPart(), err)
		}
	})
}

func TestErasureSparesThePartOfAWriteThatMayStillLand(t *testing.T) {
	for failure, spared := range map[error]bool{events.ErrUnknown: true, events.ErrConflict: false} {
		synctest.Test(t, func(t *testing.T) {
			r := newRetrying(t)
			r.write = func(job.Record) error { return failure }
			if err := r.StoreNew(t.Context(), r.job); !errors.Is(err, failure) {
				t.Fatal(err)
			}
			if err := r.eraseAnother(); err != nil || r.hasPart() != spared {
				t.Errorf("after %q, the part is spared: %t; the error is %v", failure, r.hasPart(), err)
			}
		})
	}
}

func TestAWriteThatMayStillLandSparesNoOtherPartOfItsJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRetrying(t)
		r.write = func(job.Record) error { return events.ErrUnknown }
		other := r.job
		other.Context = job.Text("another's")
		if err := r.StoreNew(t.Context(), other); !errors.Is(err, events.ErrUnknown) {
			t.Fatal(err)
		}
		if err := r.eraseAnother(); err != nil || r.hasPart() {
			t.Errorf("the part that no write names is kept: %t; the error is %v", r.hasPart(), err)
		}
	})
}

func TestErasureSparesAPartThatAnUnreadableRecordMayName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRetrying(t)
		w, err := events.Encode(r.fleet.Subjects, events.Meta{ID: "newer", Time: time.Now(), Epoch: 1}, events.JobPartStored{Handle: "dev", Key: r.job.Key})
		if err == nil {
			w.Subject, w.Data = r.fleet.Subjects.Job("dev", r.job.Key), []byte("unreadable")
			_, err = r.fleet.Conn.Stream(events.StreamMemories).Append(t.Context(), w)
		}
		if err := errors.Join(err, r.eraseAnother()); err != nil || !r.hasPart() {
			t.Errorf("the part is spared: %t; the error is %v", r.hasPart(), err)
		}
	})
}

// lateCopy is a memory with one ended job. A copy of its record lands at the last moment at which that is possible.
type lateCopy struct {
	*retrying
	landed bool
	err    error // of Settle
}

func (c *lateCopy) Jobs(string) []*job.Record { return []*job.Record{&c.job} }

func (*lateCopy) JobDropped(_, _ string) {}

func (c *lateCopy) Settle(ctx context.Context, _ string) error {
	if _, bounded := ctx.Deadline(); !bounded {
		c.t.Error("the wait for the seat's writes has no limit")
	}
	c.land()
	return c.err
}

func (c *lateCopy) land() {
	if !c.landed {
		storeAt(c.t, c.fleet, 2, c.job)
	}
	c.landed = true
}

func TestAJobIsSettledBeforeItIsDroppedForGood(t *testing.T) {
	for name, drop := range map[string]func(*lateCopy) error{
		"Erase": func(c *lateCopy) error { return c.Erase(c.t.Context(), "dev", 2, func(string) bool { return true }) },
		"Forget": func(c *lateCopy) error {
			_, err := c.Forget(c.t.Context(), "dev", []string{"m"})
			return err
		},
	} {
		for _, failure := range []error{nil, events.ErrBusy} {
			synctest.Test(t, func(t *testing.T) {
				c := &lateCopy{retrying: newRetrying(t), err: failure}
				c.Deps.Records, c.Worker = c, &turn.Worker{}
				c.job.Epoch, c.job.Owner, c.job.Change = 2, "a:00000000", "1"
				c.job.State, c.job.Closed, c.job.Context = events.JobEnded, true, events.JobData{}
				c.job.Mail = []events.JobMail{{EventIDs: []string{"m"}, Completed: true}}
				if err := drop(c); !errors.Is(err, failure) {
					t.Fatalf("%s returned %v, want %v", name, err, failure)
				}
				c.land()
				j, err := c.fleet.Op.Job(t.Context(), "dev", c.job.Key)
				if gone := j.Kind == ""; err != nil || gone != (failure == nil) {
					t.Errorf("after %s returned %v, the log has %+v (%v)", name, failure, j, err)
				}
			})
		}
	}
}
