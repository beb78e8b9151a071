package job_test

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func FuzzDecodeCheckpoint(f *testing.F) {
	f.Add(job.Checkpoint{Launch: 2, Number: 3, At: time.Unix(5, 0).UTC(), Afresh: "two\nlines", Work: []byte("\n{}\n")}.Encode())
	f.Add([]byte("{}"))
	f.Fuzz(func(t *testing.T, data []byte) {
		c := job.DecodeCheckpoint(data)
		if !bytes.HasSuffix(data, c.Work) {
			t.Errorf("%q is not the end of %q", c.Work, data)
		}

		c.Work = data
		if again := job.DecodeCheckpoint(c.Encode()); !bytes.Equal(again.Work, data) || again.After(c) || c.After(again) {
			t.Errorf("%+v became %+v", c, again)
		}
	})
}

// The placer repeats a handover for as long as the job finds no slot.
func TestHandOverIsFinalAndCanBeRepeated(t *testing.T) {
	spec := events.SandboxSpec{Checkpoint: 5000}
	start := events.JobPush{Ref: "issue", Start: "main"}
	j := job.Record{Sandbox: events.JobLaunch{Launch: 2}}
	lateWrite := job.Checkpoint{Launch: 2, Number: 1 << 30}

	for _, stored := range []job.Checkpoint{{}, {Launch: 1, Work: []byte("old"), Push: start}, {Launch: 2, Number: 7, Work: []byte("work"), Push: start}} {
		for _, now := range []events.JobPush{start, {Ref: "issue", Start: "later"}, {Ref: "issue", Old: "hers", Start: "hers"}} {
			first := job.HandOver(j, stored, spec, now)
			if again := job.HandOver(j, first, spec, now); !reflect.DeepEqual(first, again) || lateWrite.After(first) {
				t.Errorf("%+v became %+v, and then %+v", stored, first, again)
			}

			continues := stored.Launch == 2 && now.Old == ""
			if (len(first.Work) > 0) != continues || (first.Afresh == "") != continues {
				t.Errorf("at %+v, %+v became %+v", now, stored, first)
			}
		}
	}
}
