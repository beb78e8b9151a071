package job_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestCheckReply(t *testing.T) {
	longest := strings.Repeat("x", job.MaxText)
	for text, refused := range map[string]bool{"Grüße": false, longest: false, "": true, " \n": true, "\xff": true, longest + "x": true} {
		if err := job.CheckReply(text); errcode.Is(err, errcode.BadArguments) != refused {
			t.Errorf("%.10q, of %d bytes: got %v", text, len(text), err)
		}
	}
}

func TestOnlyItsWriterRepeatsAReply(t *testing.T) {
	first := job.Intervention{By: "ada", ID: "1"}
	j, _ := job.AddReply(takenBy("ada"), events.JobMessage{Token: first.Token()}, 0)
	for _, in := range []job.Intervention{first, {By: "bob", ID: "1"}, {By: "ada", ID: "2"}, {By: "ada1"}} {
		if got := job.HasReply([]*job.Record{new(takenBy("ada")), &j}, in.Token()); got != (in == first) {
			t.Errorf("%+v is a repeat: %t", in, got)
		}
	}
}

func TestUnderWayOf(t *testing.T) {
	question, approval, running := fresh()
	approved, _, _ := job.Decide(approval, job.Decision{Verb: job.Approve, By: "ada"}, false, now)
	spent, _ := job.Resume(approved, 1, 1, true, now)
	for name, c := range map[string]struct {
		j    job.Record
		want string
	}{
		"a colleague's work": {job.Record{Kind: events.JobContinuation}, "COLLEAGUE"},
		"a sandbox":          {running, "SANDBOX"},
		"an open approval":   {approval, "APPROVAL"},
		"an approved call":   {approved, "APPROVAL"},
		"a cancelled one":    {j: job.End(approved, events.JobCancelled, "", now)},
		"one that was made":  {j: spent},
		"a question":         {j: question},
		"the taking itself":  {j: takenBy("ada")},
	} {
		if u, is := job.UnderWayOf(c.j); u.Kind != c.want || is != (c.want != "") {
			t.Errorf("%s: got %+v, want %q", name, u, c.want)
		}
	}
}
