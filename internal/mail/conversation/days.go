package conversation

import (
	"context"
	"slices"
	"sort"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
)

// recordedWithin is how long after a turn's completion its record may be stored.
const recordedWithin = time.Minute

// Day is what the seats did on one day.
type Day struct {
	Conversations Set // in which a turn was completed
	PullRequests  int // that runs opened
	FailedRuns    int

	// Recorded says that the records reach back to the day's first turn. If not, what follows is incomplete.
	Recorded    bool
	Escalated   Set
	FailedCalls int
}

// Days returns the days that begin at some times, which ascend. The last one lasts until now. It needs the fleet's jobs,
// because no turn runs when a visitor asks for a person.
func (x *Index) Days(ctx context.Context, starts []time.Time, jobs []*job.Summary) ([]Day, error) {
	days := make([]Day, len(starts))
	dayOf := func(at int64) *Day {
		if i := sort.Search(len(starts), func(i int) bool { return starts[i].UnixNano() > at }); i > 0 {
			return &days[i-1]
		}
		return nil
	}

	err := x.read(ctx, func() error {
		for i, start := range starts {
			days[i] = Day{Conversations: Set{}, Escalated: Set{}, Recorded: x.records.prefix != "" && x.records.since <= start.UnixNano()}
		}

		return x.count(dayOf)
	})
	if err != nil {
		return nil, err
	}

	for _, j := range jobs {
		id := IDOf(j.Handle, j.Thread.Conversation, "")
		ofVisitor := j.Taking != nil && j.Taking.Escalated && channelOf(id, "", "", "") == "web"
		if d := dayOf(j.Created.UnixNano()); d != nil && ofVisitor {
			d.Escalated.Add(id)
		}
	}

	return days, nil
}

// count adds each entry to its day, which is nil for an older one.
func (x *Index) count(dayOf func(at int64) *Day) error {
	recordsBegin := time.Now().UnixNano()
	for _, j := range []*journal{&x.records, &x.completions} { // in this order, for recordsBegin
		recent := *j
		recent.files = slices.DeleteFunc(slices.Clone(j.files), func(f *file) bool { return dayOf(f.newest.at) == nil })
		if j == &x.records && len(recent.files) < len(j.files) {
			recordsBegin = 0
		}

		err := recent.scan(0, 1, func(s stored) {
			f := s.facts()
			if j == &x.records {
				recordsBegin = min(recordsBegin, f.at)
			}
			if d := dayOf(f.at); d != nil {
				d.add(f, j == &x.completions)
				d.Recorded = d.Recorded && f.at > recordsBegin-int64(recordedWithin)
			}
		})
		if err != nil {
			return err
		}
	}

	return nil
}

func (d *Day) add(f facts, completion bool) {
	d.FailedCalls += int(f.failedCalls)
	if completion {
		d.Conversations[f.digest] = true
	}
	if f.flags&openedPull != 0 {
		d.PullRequests++
	}
	if f.flags&runFailed != 0 {
		d.FailedRuns++
	}
	if f.escalations > 0 {
		d.Escalated[f.digest] = true
	}
}
