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
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
)

var errUnerasable = errors.New("the disk fails")

type unerasable struct{ broker.Store }

func (s unerasable) Stream(st events.Stream) broker.Stream {
	return unerasableStream{s.Store.Stream(st)}
}

type unerasableStream struct{ broker.Stream }

func (unerasableStream) Erase(context.Context, uint64) error { return errUnerasable }

func TestErasureSparesThePartsOfAJobThatIsBeingStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, 15*time.Second)
		leveltest.Raise(t, f.Conn)
		storeAt(t, f, 1, events.JobPartStored{Handle: "dev", Key: events.RowKey("abandoned"), Data: []byte("1")})
		storeAt(t, f, 2, events.JobPartStored{Handle: "dev", Key: events.RowKey("new"), Data: []byte("2")})
		drop := func(store broker.Store) error {
			held := commands.Tenure{Lease: events.SeatLease("dev"), Epoch: 2}
			return jobhost.DropUnfinished(&jobhost.Deps{Store: store}, t.Context(), held, func(_, _ string) bool { return false })
		}
		if err := drop(unerasable{f.Conn}); !errors.Is(err, errUnerasable) {
			t.Errorf("a part is left, and the error is %v", err)
		}
		if err := drop(f.Conn); err != nil {
			t.Fatal(err)
		}
		left, err := f.Conn.Stream(events.StreamMemories).Subjects(t.Context(), f.Subjects.JobPart("dev", "*", "*"))
		if _, spared := left[f.Subjects.JobPart("dev", events.RowKey("new"), events.Digest("2"))]; err != nil || len(left) != 1 || !spared {
			t.Errorf("left: %v, %v", left, err)
		}
	})
}

// A holder can die between storing the context of mail that joins a job and the record that names it.
func TestErasureDropsAPartThatNoVersionOfItsJobNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, key := seattest.New(t, 15*time.Second), events.RowKey("j")
		leveltest.Raise(t, f.Conn)
		for _, text := range []string{"earlier", "current", "abandoned"} {
			storeAt(t, f, 1, events.JobPartStored{Handle: "dev", Key: key, Data: []byte(text)})
		}
		for _, text := range []string{"earlier", "current"} {
			storeAt(t, f, 1, job.Record{
				Handle: "dev", Key: key, Change: text, Epoch: 1, Owner: "a:00000000", Kind: events.JobApproval, State: events.JobWaiting,
				Context: events.JobData{Parts: []string{events.Digest(text)}},
			})
		}
		held := commands.Tenure{Lease: events.SeatLease("dev"), Epoch: 2}
		if err := jobhost.DropUnfinished(&jobhost.Deps{Store: f.Conn}, t.Context(), held, func(_, _ string) bool { return false }); err != nil {
			t.Fatal(err)
		}
		left, err := f.Conn.Stream(events.StreamMemories).Subjects(t.Context(), f.Subjects.JobPart("dev", key, "*"))
		if _, kept := left[f.Subjects.JobPart("dev", key, events.Digest("abandoned"))]; err != nil || len(left) != 2 || kept {
			t.Errorf("left: %v, %v", left, err)
		}
	})
}
