package job_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestPartiesGetTheirShareOfJobs(t *testing.T) {
	var open []events.Baggage
	// fill opens jobs until one is refused, and returns how many.
	fill := func(work func(i int) events.Baggage) int {
		for i := 0; ; i++ {
			load := job.LoadFor(work(i))
			for _, b := range open {
				load.Add(b)
			}
			if who, _ := load.Full(); who != "" || (allowance.Policy{}).Check(load.Request()) != nil {
				return i
			}
			open = append(open, work(i))
		}
	}
	for _, c := range []struct {
		who, replyTo, party string // %s differs for each job, and %.0s does not
		want                int
	}{
		{"one address with many ids", "web:desk:visitor:a%s", "address:desk:a%.0s", 20},
		{"many addresses", "web:desk:visitor:b%s", "address:desk:b%s", 80},
		{"a signed-in user", "web:desk:user:42%.0s", "user:desk:42%.0s", 5},
		{"one sender", "email:a%s", "sender:desk:a%.0s", 20},
		{"many senders", "email:b%s", "sender:desk:b%s", 275},
		{"many users", "web:desk:user:u%s", "user:desk:u%s", 50},
		{"operators", "%.0s", "%.0s", 50},
	} {
		got := fill(func(i int) events.Baggage {
			return events.Baggage{ReplyTo: fmt.Sprintf(c.replyTo, fmt.Sprint(i)), Party: fmt.Sprintf(c.party, fmt.Sprint(i))}
		})
		if got != c.want {
			t.Errorf("%s opened %d jobs, want %d", c.who, got, c.want)
		}
	}
}
