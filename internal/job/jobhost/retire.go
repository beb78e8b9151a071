package jobhost

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/prune"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// maxRetiring bounds how many jobs of a seat are wound up at once.
const maxRetiring = 16

// Retirer ends the jobs of removed seats (R7).
type Retirer struct {
	host  *Host
	shell *commands.Shell
	// A provider may take a minute to stop a sandbox, which is longer than a retirement may last. So Run makes
	// the stops, and a later attempt finds those that have succeeded.
	requests chan *stopping
	stops    sync.Map // of *stopping, by sandbox id
}

type stopping struct {
	ref  sandbox.Ref
	done chan struct{} // closed by Run when err is set
	err  error
}

// NewRetirer returns a Retirer. shell must write as the owner of the tenures that EndJobs is given.
func NewRetirer(host *Host, shell *commands.Shell) *Retirer {
	return &Retirer{host: host, shell: shell, requests: make(chan *stopping)}
}

// Run stops sandboxes for EndJobs until ctx ends.
func (r *Retirer) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	for {
		select {
		case <-ctx.Done():
			return nil
		case s := <-r.requests:
			wg.Go(func() {
				defer close(s.done)
				if s.err = r.host.Coding.Sandboxes.Stop(ctx, s.ref); s.err != nil {
					r.stops.Delete(s.ref.ID)
				}
			})
		}
	}
}

func (r *Retirer) stop(ctx context.Context, ref sandbox.Ref) error {
	v, begun := r.stops.LoadOrStore(ref.ID, &stopping{ref: ref, done: make(chan struct{})})
	s := v.(*stopping)
	if !begun {
		select {
		case r.requests <- s:
		case <-ctx.Done():
			r.stops.Delete(ref.ID)
		}
	}
	select {
	case <-s.done:
		r.stops.Delete(ref.ID)
		return s.err
	case <-ctx.Done():
		return fmt.Errorf("sandbox %s is not deleted yet", ref.ID)
	}
}

// retiring is one attempt to end a seat's jobs.
type retiring struct {
	*Retirer
	deps   Deps
	tenure commands.Tenure

	mu     sync.Mutex // guards memory
	memory *commands.MemoryFence
}

// EndJobs ends every job of the tenure's seat, does what each still owes, and erases its contents. After an error,
// the next call or the seat's next holder continues from the stored records.
func (r *Retirer) EndJobs(ctx context.Context, t commands.Tenure) error {
	x, err := r.open(ctx, t)
	if err != nil {
		return err
	}
	jobs, err := x.endAll(ctx)
	if err != nil {
		return err
	}
	var g errgroup.Group
	g.SetLimit(maxRetiring)
	for _, group := range job.InPostingOrder(slices.Collect(maps.Values(jobs))) {
		g.Go(func() error {
			for _, j := range group {
				if err := x.windUp(ctx, j); err != nil {
					return err
				}
			}
			return nil
		})
	}

	return g.Wait()
}

// open takes the seat's memory over, so that a former holder can add no job after a scan.
func (r *Retirer) open(ctx context.Context, t commands.Tenure) (*retiring, error) {
	opened := r.shell.OpenMemories(ctx, []commands.Tenure{t})[0]
	worker := *r.host.Worker
	worker.Ledger = r.shell
	worker.Memory, worker.Records = nil, nil // the seat is not up, so a person's turns get only their completions
	x := &retiring{Retirer: r, deps: r.host.Deps, tenure: t, memory: opened.Memory}
	x.deps.Worker = &worker
	return x, opened.Err
}

// endAll stores the end of every open job, and returns all records.
func (x *retiring) endAll(ctx context.Context) (map[string]job.Record, error) {
	jobs := map[string]job.Record{}
	next := map[string]string{}
	handle, unreadable := x.tenure.Lease.ID, map[string]error{}
	err := x.deps.reader().ScanAll(ctx, handle, func(key string, j job.Record, err error) {
		if err != nil {
			unreadable[key] = err
			return
		}
		delete(unreadable, key)
		jobs[j.Key], next[j.Previous] = j, j.ID()
	})
	if err != nil {
		return nil, err
	}
	if len(unreadable) > 0 { // its sandbox may run, and seats may wait for its answer
		key := slices.Min(slices.Collect(maps.Keys(unreadable)))
		id := job.Record{Key: key}.ID()
		return nil, fmt.Errorf("this node cannot read %s (%w): update the node if a newer build wrote it, or drop it with `tenure memory forget %s %s`", id, unreadable[key], handle, id)
	}
	for key, j := range jobs {
		if !job.Open(j) {
			continue
		}
		if id, ok := next[j.ID()]; ok { // a crash kept the holder from ending it
			j = job.Succeed(j, id, utcNow())
		}
		j = job.End(j, events.JobSeatRemoved, events.NoAnswerFrom(j.Handle), utcNow())
		if err := x.store(ctx, j); err != nil {
			return nil, err
		}
		if jobs[key] = j; j.End == events.JobSeatRemoved {
			x.deps.Log.Warn("sandbox_run_failed", "seat", j.Handle, "epoch", x.tenure.Epoch, "job", j.ID(), "kind", j.Kind, "reason", j.End)
		}
	}
	return jobs, nil
}

// windUp performs what an ended job owes, and then erases it. Of a job that the retirement ended, a record without
// contents stays, so that the loss can be seen.
func (x *retiring) windUp(ctx context.Context, j job.Record) (err error) {
	for len(job.Owed(j)) > 0 {
		e := job.Owed(j)[0]
		if e.Kind == job.Stop {
			if err = x.deps.Coding.BeforeStop(ctx, x.tenure, erasures{&x.deps}, j, e.Sandbox); err == nil {
				err = x.stop(ctx, coding.Ref(j, e.Sandbox))
			}
		} else {
			err = x.deps.Perform(ctx, x.tenure, j, e)
		}
		if j, _, err = x.deps.after(j, e, err); err == nil {
			err = x.store(ctx, j)
		}
		if err != nil {
			return fmt.Errorf("%s %s: %w", e.Kind, j.ID(), err)
		}
	}
	if err := x.deps.dropKept(ctx, j); err != nil {
		return err
	}

	// The parts go first, because a removed seat has no holder that would find abandoned ones.
	store := x.deps.Store
	if err := erase(ctx, store, store.Subjects().JobPart(j.Handle, j.Key, "*")); err != nil {
		return err
	}
	subject := store.Subjects().Job(j.Handle, j.Key)
	if j.End != events.JobSeatRemoved {
		return erase(ctx, store, subject)
	}
	if len(j.Mail) > 0 || j.Conversation != "" { // else an earlier attempt has done this
		if err := x.store(ctx, withoutContents(j)); err != nil {
			return err
		}
	}
	return eraseReplaced(ctx, store, subject)
}

// withoutContents returns what is kept of an ended job that owes nothing: no text of mail, agents or commands.
func withoutContents(j job.Record) job.Record {
	kept := job.Record{
		Handle: j.Handle, Key: j.Key, Kind: j.Kind, State: j.State, Outcome: j.Outcome, End: j.End, Failure: j.Failure, Closed: true,
		To: j.To, By: j.By, Created: j.Created, Since: j.Since, Tool: j.Tool, Approved: j.Approved, Spent: j.Spent, Authority: j.Authority,
		Decided: j.Decided, Unsent: j.Unsent,
	}
	if j.Spec != nil {
		kept.Spec = &events.SandboxSpec{} // a sandbox job is not valid without one
	}
	if j.Taking != nil {
		kept.Taking = &events.JobTaking{} // likewise
	}
	return kept
}

// eraseReplaced erases all messages under a subject but the newest.
func eraseReplaced(ctx context.Context, store broker.Store, subject string) error {
	newest, err := broker.FactsOf(store, events.StreamMemories).Last(ctx, subject)
	if err != nil {
		return err
	}
	_, err = prune.Erase(ctx, store.Stream(events.StreamMemories), subject, newest.Seq-1)
	return err
}

func (x *retiring) store(ctx context.Context, j job.Record) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	j.Change, j.Epoch, j.Owner = rand.Text(), x.tenure.Epoch, x.tenure.Owner
	if _, err := x.shell.ChangeRow(ctx, x.memory, j); err != nil {
		return err
	}
	return x.shell.Settle(ctx, x.memory) // a late copy of the write would bring an erased record back
}
