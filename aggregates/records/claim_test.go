package records_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func claimFor(seat, op string) records.Request {
	return records.Request{Method: records.Claim, Kind: events.EstateTask, ID: someTask, Owner: &seat, By: records.BySeat(seat), Op: op}
}

func openTask() records.Record {
	return records.Record{Kind: events.EstateTask, ID: someTask, Version: 1, Task: events.TaskFields{State: records.Open}}
}

func update(by string, q records.Request) records.Request {
	q.Method, q.Kind, q.ID, q.By = records.Update, events.EstateTask, someTask, by
	return q
}

func TestRepeatedClaim(t *testing.T) {
	const ada, ann = "person:ada", "seat:ann"
	type request = records.Request
	note := update(ada, request{Note: new(records.LongText("Thanks."))})
	toBen := update(ada, request{Owner: new("ben")})
	for name, c := range map[string]struct {
		since []request
		want  string
	}{
		"edited":              {[]request{update(ada, request{Priority: new(0)}), note}, "doing ann 4"},
		"closed by its owner": {[]request{update(ann, request{State: records.Done}), note}, "done ann 4"},
		"dropped by a person": {[]request{update(ada, request{State: records.Dropped}), note}, "TASK_CLOSED"},
		"reopened":            {[]request{update(ada, request{State: records.Open})}, "TASK_TAKEN"},
		"handed over":         {[]request{toBen}, "TASK_TAKEN"},
		"claimed by another":  {[]request{toBen, claimFor("ben", "")}, "TASK_TAKEN"},
		"done by another":     {[]request{toBen, update("seat:ben", request{State: records.Done})}, "TASK_CLOSED"},
		"handed back":         {[]request{toBen, update(ada, request{Owner: new("ann")})}, "doing ann 5"},
	} {
		claim := claimFor("ann", "claim")
		r, _, _ := records.Decide(openTask(), claim, records.Situation{})
		for i, q := range c.since {
			q.Op = fmt.Sprint(i)
			r, _, _ = records.Decide(r, q, records.Situation{})
		}
		r, _, err := records.Decide(r, claim, records.Situation{})
		got := fmt.Sprintf("%s %s %d", r.Task.State, r.Task.Owner, r.Version)
		if err != nil {
			got = string(errcode.Of(err).Code)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// Earlier builds kept the claiming operation when a task changed hands.
func TestRepeatedClaimOfATaskThatAnEarlierBuildStored(t *testing.T) {
	claim := claimFor("ann", "claim")
	for _, state := range []string{records.Open, records.Done} {
		r, c := openTask(), records.NewCatalog()
		r.Task.State, r.Task.Owner, r.Task.ClaimOp = state, "ben", claim.Op
		c.Put(r, 1)
		if _, _, err := records.Decide(r, claim, records.Situation{}); err == nil || c.ClaimedBy(claim.Op, "ann") != "" {
			t.Errorf("ann's claim holds a task that is %s for ben", state)
		}
		if res := records.OwnClaim(claim, records.Show(r, true)); res.Task != nil {
			t.Errorf("got %+v, want no task", res.Task)
		}
	}
}

// Whatever happened since, a claim that succeeds gives a task that the seat is doing or has closed itself.
func TestClaimGivesOnlyOwnTasks(t *testing.T) {
	seats, states := []string{"ann", "ben"}, []string{"", "", "", records.Open, records.Open, records.Done}
	for seed := range uint64(200) {
		draw, r, closedBy := rand.New(rand.NewPCG(seed, 0)), openTask(), ""
		for step := range 20 {
			seat := seats[draw.IntN(2)]
			q := claimFor(seat, fmt.Sprint(seat, draw.IntN(2)))
			if draw.IntN(2) == 0 {
				q = update([]string{"person:ada", q.By}[draw.IntN(2)], records.Request{Op: fmt.Sprint(step), State: states[draw.IntN(len(states))]})
				if q.State == "" {
					q.Owner = &seats[draw.IntN(2)]
				}
			}
			next, changed, err := records.Decide(r, q, records.Situation{})
			if r = next; changed && q.State == records.Done {
				closedBy = q.By
			}
			if q.Method == records.Claim && err == nil && (r.Task.Owner != seat || r.Task.State != records.Doing && closedBy != q.By) {
				t.Fatalf("seed %d, step %d: %s got %+v, closed by %q", seed, step, seat, r.Task, closedBy)
			}
		}
	}
}
