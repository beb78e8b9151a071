package repository_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

// A statusRig is a rig whose role has repository.status. Its mail waits in the inbox until the test settles it.
type statusRig struct {
	*rig

	// rig.mu guards these.
	settled               int // how much of sent
	paused, capped, blind bool
	ledger                *budget.Ledger
	charges               int
	usageErr              error
}

func newStatusRig(t *testing.T) *statusRig {
	r := &statusRig{rig: newRig(t), ledger: budget.NewLedger(time.UTC)}
	r.repo.Status = true
	r.status = func(router *channel.Router) repository.StatusDeps {
		return repository.StatusDeps{
			Router: router, Inbox: r.waiting, Gauges: r.gauges, Statements: r.statements,
			Paused: func(string) bool { return locked(r.rig, &r.paused) },
		}
	}

	return r
}

func playStatus(t *testing.T, test func(*testing.T, *statusRig)) {
	synctest.Test(t, func(t *testing.T) {
		r := newStatusRig(t)
		r.restart()
		synctest.Wait()
		test(t, r)
	})
}

func (r *statusRig) gauges(string) ([]budget.Gauge, error) {
	if locked(r.rig, &r.capped) {
		return []budget.Gauge{{}}, nil
	}
	return nil, nil
}

func (r *statusRig) waiting(_ context.Context, _ string, limit int) (oldest []events.Mail, complete bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.blind {
		return nil, false
	}

	oldest = slices.Clone(r.sent[r.settled:])

	return oldest[:min(limit, len(oldest))], len(oldest) <= limit
}

func (r *statusRig) statements(_ context.Context, q budget.Query) ([]budget.Statement, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.usageErr != nil {
		return nil, r.usageErr
	}

	return r.ledger.Answer(q, nil, time.Now())
}

// launch settles all mail, and returns a running job for m.
func (r *statusRig) launch(m events.Mail) job.Record {
	j := jobOf(m)
	j.Key = events.RowKey(m.ID)
	j.Created = time.Now()
	j.Spec = r.role().Sandbox
	j.Sandbox.Launch = 1

	r.put(j)
	r.with(func() { r.settled = len(r.sent) })

	return j
}

func (r *statusRig) put(j job.Record) {
	r.with(func() {
		r.jobs = append(slices.DeleteFunc(slices.Clone(r.jobs), func(old *job.Record) bool { return old.Key == j.Key }), &j)
	})
}

func (r *statusRig) end(j job.Record, outcome events.JobOutcome, end events.JobEnd) {
	j.State = events.JobEnded
	j.Outcome = outcome
	j.End = end
	r.put(j)
}

// charge records the final figures of a job's first launch.
func (r *statusRig) charge(j job.Record, microUSD int64) { r.count(j, microUSD, 0) }

// chargeSoFar records provisional figures, which have an odd number.
func (r *statusRig) chargeSoFar(j job.Record, microUSD int64) { r.count(j, microUSD, 1) }

func (r *statusRig) count(j job.Record, microUSD int64, odd int) {
	r.with(func() {
		r.charges += 2
		used := events.Usage{Input: 100, MicroUSD: microUSD}
		r.ledger.Apply(events.UsageCharged{Handle: r.seat, Attempt: j.ID() + ".1.sb-a.usage", Number: r.charges + odd, Total: used}, time.Now())
	})
}

// running returns ada's issue, whose status says that its job runs.
func (r *statusRig) running() (*forgetest.Issue, job.Record) {
	r.t.Helper()
	issue := r.labelled("ada", "ada")
	j := r.launch(r.expect("Greet")[0])
	r.shows(issue, "**running**")

	return issue, j
}

func (r *statusRig) statusComments(i *forgetest.Issue) (texts []string) {
	r.Do(func() {
		for _, c := range i.Comments {
			if repository.IsStatus(forge.Comment{User: forge.User{Login: c.By}, Body: c.Text}, "bot") {
				texts = append(texts, c.Text)
			}
		}
	})

	return texts
}

// shows waits for a while. The issue must then have one status comment, with these parts.
func (r *statusRig) shows(i *forgetest.Issue, parts ...string) {
	r.t.Helper()
	r.pass(3 * time.Minute)

	texts := r.statusComments(i)
	if len(texts) != 1 {
		r.t.Fatalf("the issue has the status comments %q, want one", texts)
	}
	r.has(texts[0], parts...)
}

func (r *statusRig) lacksStatus(i *forgetest.Issue) {
	r.t.Helper()
	r.pass(10 * time.Minute)
	if texts := r.statusComments(i); len(texts) != 0 {
		r.t.Errorf("issue %d has the status comments %q, want none", i.Number, texts)
	}
}

// counted returns how many requests use the hourly limit while a time passes, and how many of them are edits.
func (r *statusRig) counted(d time.Duration) (requests, edits int) {
	r.Do(func() {
		r.Counted = 0
		r.Edits = 0
	})
	r.pass(d)
	r.Do(func() { requests, edits = r.Counted, r.Edits })

	return requests, edits
}

func (r *statusRig) forgetPosts() {
	r.stop()
	r.journal = channeltest.Journal{}
	r.restart()
}
