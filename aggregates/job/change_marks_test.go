package job_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestAChangedCallMarksBothOfItsVersionsOnce(t *testing.T) {
	for name, c := range map[string]struct {
		call, requested string // of the job that has made its call
		same            bool   // else it is only similar
	}{
		"changed from this call": {"lower", "this", true},
		"changed to this call":   {"this", "higher", true},
		"only respelled":         {"this", "this", true},
		"changed from another":   {"lower", "higher", false},
	} {
		old := &job.Summary{Key: "old", Call: c.call, Requested: c.requested, State: events.JobEnded, Spent: true}
		asked := &job.Summary{Key: "new", Call: "this", State: events.JobWaiting}
		made, waiting, similar := job.NewApprovals([]*job.Summary{old, asked}).Like(asked)
		if !slices.Equal(slices.Concat(made, waiting, similar), []*job.Summary{old}) || (len(made) == 1) != c.same {
			t.Errorf("%s: %d made, %d waiting and %d similar", name, len(made), len(waiting), len(similar))
		}
	}
}

func TestABlankJobIsChangedOnlyIfItsOriginalWas(t *testing.T) {
	for requested, want := range map[string]string{"": "", `{"eur":120}`: `"first"`} {
		_, j, _ := fresh()
		j.Requested = job.Text(requested)
		if got := job.Blank(j, "digest", "first", now).Requested; string(got.Bytes) != want {
			t.Errorf("%q became %q", requested, got.Bytes)
		}
	}
}
