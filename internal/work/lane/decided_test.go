package lane_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/work/lane"
)

func TestDecidedJobGoesBeforeWaitingMail(t *testing.T) {
	now, gate := time.Unix(1e9, 0), lane.Gate{Concurrency: 1, Mail: true, Turns: true}
	for name, c := range map[string]struct {
		job   events.OpenMail
		first string
	}{
		"new":         {events.OpenMail{Seq: 9}, "kim"},
		"cut off":     {events.OpenMail{Seq: 9, Attempts: 1, Running: true}, "kim"},
		"failed":      {events.OpenMail{Seq: 9, Attempts: 1}, "backlog"},
		"interrupted": {events.OpenMail{Seq: 9, Interrupted: true}, "backlog"},
	} {
		var table lane.Table
		table.Add(lane.KeyOf("backlog", 1), &lane.Mail{OpenMail: events.OpenMail{Seq: 1}, Due: now.Add(-time.Hour)})
		table.Add(lane.KeyOf("kim", 2), &lane.Mail{OpenMail: events.OpenMail{Seq: 2}, Due: now.Add(-time.Minute)})
		table.Add(lane.KeyOf("kim", 9), &lane.Mail{OpenMail: c.job, Job: "job", Due: now})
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
