package lane_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
)

func TestDecidedJobGoesBeforeWaitingMail(t *testing.T) {
	now, gate := time.Unix(1e9, 0), lane.Gate{Concurrency: 1, Mail: true, Turns: true}
	for name, c := range map[string]struct {
		job   lane.Mail
		first string
	}{
		"new":            {lane.Mail{Due: now}, "kim"},
		"cut off":        {lane.Mail{OpenMail: events.OpenMail{Attempts: 1, Running: true}, Due: now}, "kim"},
		"failed":         {lane.Mail{OpenMail: events.OpenMail{Attempts: 1}, Due: now}, "kim"},
		"in its backoff": {lane.Mail{OpenMail: events.OpenMail{Attempts: 1}, Due: now.Add(time.Second)}, "backlog"},
		"interrupted":    {lane.Mail{OpenMail: events.OpenMail{Interrupted: true}, Due: now}, "kim"},
		"yielding":       {lane.Mail{OpenMail: events.OpenMail{Interrupted: true}, Yields: true, Due: now}, "backlog"},
	} {
		var table lane.Table
		table.Add(lane.KeyOf("backlog", 1), &lane.Mail{OpenMail: events.OpenMail{Seq: 1}, Due: now.Add(-time.Hour)})
		table.Add(lane.KeyOf("kim", 2), &lane.Mail{OpenMail: events.OpenMail{Seq: 2}, Due: now.Add(-time.Minute)})
		c.job.Seq, c.job.Job = 9, "job"
		table.Add(lane.KeyOf("kim", 9), &c.job)
		if waiting := table.Count(now, 1).Waiting; waiting != 2 {
			t.Errorf("%s: %d wait", name, waiting)
		}
		r := table.Next(now, gate)
		if r.Key.Conversation != c.first || len(r.Mail) != 1 || (r.Mail[0].Job != "") != (c.first == "kim") {
			t.Errorf("%s: %+v starts with %+v", name, r.Key, r.Mail[0])
		}
		table.Start(r)
		if r := table.Next(now, gate); r != nil {
			t.Errorf("%s: %+v starts without a place", name, r.Key)
		}
	}
}

// TestJobKeepsItsOwnTime: a job does not wait for the inbox mail of its lane, and goes first again after its own backoff.
func TestJobKeepsItsOwnTime(t *testing.T) {
	var table lane.Table
	now, gate := time.Unix(1e9, 0), lane.Gate{Concurrency: 1, Mail: true, Turns: true}
	run := func(want uint64, wait time.Duration, attempts int) {
		t.Helper()
		r := table.Next(now, gate)
		if r == nil || r.Mail[0].Seq != want {
			t.Fatalf("got %+v, want the mail at %d", r, want)
		}
		table.Start(r)
		table.Finish(r, now.Add(wait), func(m *lane.Mail) bool { m.Attempts = attempts; return true })
	}
	table.Add(lane.KeyOf("kim", 1), &lane.Mail{OpenMail: events.OpenMail{Seq: 1}, Due: now})
	run(1, time.Hour, 0)
	table.Add(lane.KeyOf("kim", 2), &lane.Mail{OpenMail: events.OpenMail{Seq: 2}, Job: "job", Due: now})
	table.Add(lane.KeyOf("backlog", 3), &lane.Mail{OpenMail: events.OpenMail{Seq: 3}, Due: now})
	run(2, time.Second, 1)
	run(3, 0, 0)
	now = now.Add(time.Second)
	run(2, 0, 1)
}

// TestMailBehindASandboxIsExaminedOnceAndAlone: each message may answer another job's question.
func TestMailBehindASandboxIsExaminedOnceAndAlone(t *testing.T) {
	var table lane.Table
	now := time.Unix(1e9, 0)
	table.SetHolds(map[string]string{"kim": "job"})
	for _, o := range []events.OpenMail{{Seq: 1, Run: "job"}, {Seq: 2}, {Seq: 3}} {
		table.Add(lane.KeyOf("kim", o.Seq), &lane.Mail{OpenMail: o, Due: now})
	}
	r := table.Next(now, lane.Gate{Concurrency: 2, Mail: true, Turns: true})
	if r.Kind != lane.Examine || len(r.Mail) != 1 || r.Mail[0].Seq != 2 {
		t.Errorf("%+v begins with %+v", r, r.Mail[0])
	}
}
