package jobhost

import (
	"fmt"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// A reservation is the room for a job that an attempt has asked for. It lasts until the attempt is over, which is after the
// job was stored. So whoever holds the seat's lock finds each job among the reservations, the records, or both.
type reservation struct {
	baggage  events.Baggage
	replaces string // the key of the job that the attempt resumes, which ends once the new one is stored; "" for none
}

// reserve takes room for the job with that key, or returns why there is none. An attempt reserves only one key.
func (a *attempt) reserve(key string) (full string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.reserved != "" {
		return ""
	}

	wanted := reservation{baggage: a.turn.Baggage}
	if a.due != nil {
		wanted.replaces = a.due.j.Key
	}

	open := loadBeside(wanted, a.jobs(), a.asking)
	if who, limit := open.Full(); who != "" {
		return fmt.Sprintf("%s has %d open jobs, which is the limit", who, limit)
	}
	if a.Allowance != nil {
		if refused := a.Allowance(open.Request()); refused != nil {
			return refused.Error() + "; tell the customer that this has to wait until earlier requests are decided"
		}
	}

	if a.asking == nil {
		a.asking = map[string]reservation{}
	}
	a.reserved = key
	a.asking[key] = wanted
	a.releases = append(a.releases, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.asking, key)
	})

	return ""
}

// loadBeside counts the jobs beside which the wanted one would be open. A reservation counts only until its job has a
// record, and a job that is being replaced shares its room with the new one.
func loadBeside(wanted reservation, records []*job.Record, reserved map[string]reservation) job.Load {
	replaced := map[string]bool{wanted.replaces: true}
	for _, r := range reserved {
		replaced[r.replaces] = true
	}

	open := job.LoadFor(wanted.baggage)
	stored := map[string]bool{}
	for _, j := range records {
		if _, is := reserved[j.Key]; is {
			stored[j.Key] = true
		}
		if job.Counts(*j) && !replaced[j.Key] {
			open.Add(j.Baggage)
		}
	}

	for key, r := range reserved {
		if !stored[key] {
			open.Add(r.baggage)
		}
	}

	return open
}
