package jobhost_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// countingStore counts the records that are read through it.
type countingStore struct {
	broker.Store
	read *int
}

func (s countingStore) Stream(st events.Stream) broker.Stream {
	return countingStream{s.Store.Stream(st), s.read}
}

type countingStream struct {
	broker.Stream
	read *int
}

func (s countingStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	*s.read++
	return s.Stream.Next(ctx, filter, from)
}

func (s countingStream) Newest(ctx context.Context, subjects ...string) ([]events.Message, uint64, error) {
	*s.read += len(subjects)
	return s.Stream.Newest(ctx, subjects...)
}

func TestIndexReadsOnlyWhatChanged(t *testing.T) {
	onOneNode(t, func(r *rig) {
		var ids []string
		for i := range 20 {
			ids = append(ids, r.request(events.Mail{ID: fmt.Sprint(i)}, callAsk))
			r.Advance(time.Millisecond)
		}
		read := 0
		index := jobstore.NewIndex(jobstore.Reader{Store: countingStore{r.Conn, &read}})
		list := func() []*job.Summary {
			read = 0
			all, err := index.Summaries(r.t.Context())
			r.must(nil, err)
			return all
		}
		if all := list(); len(all) != 20 || all[0].ID() != ids[0] || read < 20 {
			r.t.Fatalf("the first list has %d jobs after %d reads", len(all), read)
		}
		r.must(r.decide(ids[3], job.Cancel))
		r.Advance(time.Second)
		if all := list(); all[3].State != events.JobEnded || read > 5 {
			r.t.Errorf("after one change the job is %s, and %d records were read", all[3].State, read)
		}
		last, err := r.Conn.Stream(events.StreamMemories).Last(r.t.Context(), r.Subjects.Job("dev", r.job(ids[3]).Key))
		r.must(nil, err)
		for err == nil {
			r.must(nil, r.Conn.Stream(events.StreamMemories).Erase(r.t.Context(), last.Seq))
			last, err = r.Conn.Stream(events.StreamMemories).Last(r.t.Context(), last.Subject)
		}
		r.Advance(r.TTL)
		if all := list(); len(all) != 19 {
			r.t.Errorf("%d jobs are listed after one was erased", len(all))
		}
	})
}

func TestReadersStartOverInARecreatedStream(t *testing.T) {
	onOneNode(t, func(r *rig) {
		ctx := r.t.Context()
		id := r.suspend("q", callSandbox)
		r.until("the job runs", func() bool { return r.job(id).State == events.JobRunning })
		record, err := r.Conn.Stream(events.StreamMemories).Last(ctx, r.Subjects.Job("dev", r.job(id).Key))
		r.must(nil, err)

		other := seattest.New(r.t, r.TTL).Conn
		stream := other.Stream(events.StreamMemories)
		reader := jobstore.Reader{Store: other}
		grow := func() {
			for range 5 {
				r.must(stream.Append(ctx, events.Write{Subject: r.Subjects.Job("dev", "foreign")}))
			}
		}
		var polls atomic.Int32
		index := jobstore.NewIndex(reader)
		waiter := coding.NewWaiter(coding.WaiterDeps{Reader: reader, Sandboxes: &r.boxes, Polled: func(sandbox.State) { polls.Add(1) }})
		go waiter.Run(ctx)
		read := func() []*job.Summary {
			r.must(nil, waiter.Tick(ctx))
			synctest.Wait()
			all, err := index.Summaries(ctx)
			r.must(nil, err)
			return all
		}
		grow()
		read()
		other.Recreate(events.StreamMemories)
		r.must(stream.Append(ctx, events.Write{Subject: record.Subject, Header: record.Header, Data: record.Data}))
		grow() // beyond the readers' position
		grow()
		if all := read(); len(all) != 1 || polls.Load() != 1 {
			r.t.Errorf("%d jobs are listed and %d sandboxes polled, want 1 of each", len(all), polls.Load())
		}
		other.Recreate(events.StreamMemories)
		if all := read(); len(all) != 0 {
			r.t.Errorf("%d jobs of the former stream are listed", len(all))
		}
	})
}
