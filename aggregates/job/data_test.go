package job_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestAJobHasThePartsOfAllItsValues(t *testing.T) {
	t.Parallel()
	long := func(s string) events.JobData { return job.Text(strings.Repeat(s, 2000)) }
	j, parts := job.Split(job.Record{
		Context: job.Text("first"), Mail: []events.JobMail{{Context: job.Text("joined")}},
		Brief: long("b"), Result: long("r"), Log: long("l"), Args: long("a"), Requested: long("e"), Reply: long("y"),
		Exchanges: []events.JobExchange{{Question: long("q"), Answer: long("n")}},
	})
	if len(parts) != 10 || job.HasPart(j, events.Digest("another")) {
		t.Errorf("%d parts are split from %+v", len(parts), j)
	}
	for _, p := range parts {
		if !job.HasPart(j, events.Digest(string(p.Data))) {
			t.Errorf("it lacks the part %.10q", p.Data)
		}
	}
}
