package jobhost_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
)

// storedJobs are the records of one seat.
type storedJobs struct {
	jobhost.Records
	mu  sync.Mutex
	all []*job.Record
}

func (s *storedJobs) Jobs(string) []*job.Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.all)
}

func (s *storedJobs) add(key string, b events.Baggage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, &job.Record{Key: key, Kind: events.JobQuestion, State: events.JobWaiting, Baggage: b})
}

const partyJobs = 7

// atEachLimit runs a test for each limit on open jobs, with baggage that meets it.
func atEachLimit(t *testing.T, test func(t *testing.T, d *jobhost.Deps, stored *storedJobs, b events.Baggage, limit int)) {
	t.Helper()
	for limit, b := range map[int]events.Baggage{
		job.MaxOpen:        {},
		job.MaxOpenVisitor: {ReplyTo: "web:dev:visitor:1"},
		partyJobs:          {Party: "sender:dev:kim"},
	} {
		allows := func(r allowance.Request) *allowance.Refusal {
			if b.Party != "" && r.Own >= partyJobs {
				return &allowance.Refusal{}
			}
			return nil
		}

		stored := &storedJobs{}
		t.Run(fmt.Sprint(limit), func(t *testing.T) { test(t, &jobhost.Deps{Records: stored, Allowance: allows}, stored, b, limit) })
	}
}

func TestAStoredJobCountsOnceWhileItsTurnEnds(t *testing.T) {
	atEachLimit(t, func(t *testing.T, d *jobhost.Deps, stored *storedJobs, b events.Baggage, limit int) {
		reserve := jobhost.Reserver(d)
		for i := range limit {
			if full, _ := reserve(fmt.Sprint(i), "", b); full != "" {
				t.Fatalf("beside %d jobs: %s", i, full)
			}
			stored.add(fmt.Sprint(i), b)
		}

		if full, _ := reserve("another", "", b); full == "" {
			t.Error("the limit was exceeded")
		}
	})
}

func TestAJobSharesItsRoomWithTheOneThatReplacesIt(t *testing.T) {
	atEachLimit(t, func(t *testing.T, d *jobhost.Deps, stored *storedJobs, b events.Baggage, limit int) {
		for i := range limit - 1 {
			stored.add(fmt.Sprint(i), b)
		}

		reserve := jobhost.Reserver(d)
		_, giveUp := reserve("next", "0", b)
		if full, _ := reserve("last", "", b); full != "" {
			t.Error(full)
		}

		during, _ := reserve("another", "", b)
		giveUp()
		if after, _ := reserve("another", "", b); during == "" || after == "" {
			t.Errorf("the limit was exceeded: %q, %q", during, after)
		}
	})
}

func TestTurnsAtOnceGetExactlyTheLimit(t *testing.T) {
	atEachLimit(t, func(t *testing.T, d *jobhost.Deps, stored *storedJobs, b events.Baggage, limit int) {
		reserve := jobhost.Reserver(d)
		var turns sync.WaitGroup
		for i := range limit + 50 {
			turns.Go(func() {
				full, release := reserve(fmt.Sprint(i), "", b)
				defer release()
				if full == "" {
					stored.add(fmt.Sprint(i), b)
				}
			})
		}

		turns.Wait()
		if n := len(stored.Jobs("")); n != limit {
			t.Errorf("%d jobs are open", n)
		}
	})
}
