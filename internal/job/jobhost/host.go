package jobhost

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
)

// Records keeps the job records of the seats that this node holds; *memory.Memories does.
type Records interface {
	Jobs(handle string) []*job.Record
	StoreJob(ctx context.Context, j job.Record, over string) (position uint64, err error)
	// Settle returns once no copy of a record that was sent can still reach the log.
	Settle(ctx context.Context, handle string) error
	JobDropped(handle, key string)
	// Total returns the newest record of one of the seat's totals, which is zero if there is none.
	Total(handle, key string) events.TotalCounted
}

// Deps are what a Host depends on.
type Deps struct {
	Store   broker.Store
	Shell   *commands.Shell
	Records Records
	Turns   Turns
	Company func() company.Company
	// Worker runs the seats' turns. Jobs share its tools, its ledger, and how it sends answers and delivers replies.
	Worker *turn.Worker
	// Ask sends a job's question to a seat, within the loop limit.
	Ask func(context.Context, events.Mail) error
	// CanRun says why the fleet cannot run such a sandbox now, or nil.
	CanRun func(events.SandboxSpec) error
	// Coding is what the launches of sandbox jobs depend on.
	Coding coding.Deps
	// Changed tells a seat's loop that it has control mail, or that another job holds it. It must not block.
	Changed func(handle string)
	Log     *slog.Logger

	// InForce, if not nil, returns Company with its revision, which decisions then record.
	InForce func() (company.Company, uint64)
	// DigestKey returns the fleet's secret for the digests in attestations, and Hider what removes secrets from a text. A company
	// with an archive needs both, and InForce.
	DigestKey func(context.Context) ([]byte, error)
	Hider     func() func(string) string
	// Allowance, if not nil, decides whether a party may have another open job.
	Allowance func(allowance.Request) *allowance.Refusal
	// Reaches, if not nil, reports whether a role has a channel for a reply address.
	Reaches func(role company.Role, to string) bool
	// Undelivered, if not nil, is told of a post that was given up. It must not block.
	Undelivered func(handle string, failed error)
}

func (d *Deps) reader() jobstore.Reader { return jobstore.Reader{Store: d.Store} }

// Host is the part of a seat that keeps its jobs. It comes up after the memory and before the inbox.
type Host struct {
	Deps
	sweeps chan struct{} // one slot, see Sweep

	mu    sync.Mutex
	seats map[string]*seat // guarded by mu
}

// New returns the Host of a node that holds no seat yet.
func New(d Deps) *Host {
	return &Host{Deps: d, seats: map[string]*seat{}, sweeps: make(chan struct{}, 1)}
}

// seat has the jobs of one seat for one tenure.
type seat struct {
	*Deps
	tenure      commands.Tenure
	established <-chan struct{}
	life        context.Context // of effects, which outlive the call that started them
	end         context.CancelFunc
	effects     sync.WaitGroup // of the goroutines that spawn starts

	// writes is shared by the writes of records, and held whole while parts without one are dropped: a write
	// that finds its part stored relies on it.
	writes *semaphore.Weighted
	floors floors
	lost   lostcalls.Reader

	lapsing atomic.Bool // see lapseAll

	posts    *postOrder
	launcher *coding.Launcher

	mu      sync.Mutex // guards what follows
	tracked map[string]*tracked
	holds   map[string]string      // of which the seat's loop was told
	asking  map[string]reservation // by the key of the job
	slots   chan struct{}          // bounds the stops under way
}

// tracked is what a tenure knows of a job beyond its record.
type tracked struct {
	busy    int          // turns that are working on it; no effect starts meanwhile
	resumes bool         // one of them resumes it
	started []job.Effect // those that are owed, and under way or done

	cancelling bool // see endContinuation

	promised map[string]bool // digests of the parts of writes that may still land
}

// Name implements component.Part.
func (h *Host) Name() string { return "jobs" }

// Warm implements component.Part. The memory reads the records.
func (h *Host) Warm(context.Context, string) error { return nil }

// Up implements component.Part. It recovers the seat's jobs (S1). What they owe starts once the seat is established.
func (h *Host) Up(ctx context.Context, held component.Held) error {
	s := &seat{Deps: &h.Deps, tenure: held.Tenure, established: held.Established, writes: semaphore.NewWeighted(allWrites)}
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	s.life = life
	s.end = end
	s.posts = &postOrder{seat: s}
	s.launcher = coding.NewLauncher(life, &s.Coding, s.tenure, launcherSeat{erasures{s.Deps}, s})

	h.mu.Lock()
	h.seats[s.handle()] = s
	h.mu.Unlock()
	for _, j := range s.jobs() {
		err := s.endPrevious(ctx, *j)
		if err == nil {
			_, err = s.update(ctx, j.Key, func(j job.Record) (job.Record, bool, error) { return j, job.Runs(j), nil })
		}
		if err != nil {
			return fmt.Errorf("recover %s: %w", j.ID(), err)
		}
	}

	return s.endCancelled(ctx)
}

// Down implements component.Part. Sandboxes keep running (F3), and the next holder does what is still owed.
func (h *Host) Down(_ context.Context, handle string, _ component.Mode) error {
	h.mu.Lock()
	s := h.seats[handle]
	delete(h.seats, handle)
	h.mu.Unlock()
	if s != nil {
		s.close()
	}
	return nil
}

func (s *seat) close() {
	s.mu.Lock()
	s.end()
	s.mu.Unlock()
	s.effects.Wait()
}

func changingHands(handle string) error {
	return errcode.New(errcode.HolderUnavailable, "seat %q is changing hands; try again in a few seconds", handle)
}

func (h *Host) of(handle string) *seat {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.seats[handle]
}

// serving returns a seat that this node holds at epoch, and whose jobs are recovered, or nil.
func (h *Host) serving(handle string, epoch uint64) *seat {
	s := h.of(handle)
	if s == nil || s.tenure.Epoch != epoch {
		return nil
	}
	select {
	case <-s.established:
		return s
	default:
		return nil
	}
}

// Holding implements turn.Runs.
func (h *Host) Holding(handle string) string { return holding(h.Records.Jobs(handle)) }

func holding(jobs []*job.Record) string {
	for _, j := range jobs {
		if holdsNow(jobs, j) {
			return j.ID()
		}
	}
	return ""
}

// holdsNow is job.Holds, except that no work waits behind a push that waits for a person to return its conversation.
func holdsNow(jobs []*job.Record, j *job.Record) bool {
	return job.Holds(*j) && (!j.Push.Due || taking(jobs, j.Conversation) == nil)
}

// Holds implements turn.Runs.
func (h *Host) Holds(handle string) map[string]string { return holds(h.Records.Jobs(handle)) }

func holds(jobs []*job.Record) (byConversation map[string]string) {
	for _, j := range slices.Backward(jobs) { // the first wins, as in holding
		if holdsNow(jobs, j) {
			if byConversation == nil {
				byConversation = map[string]string{}
			}
			byConversation[j.Conversation] = j.ID()
		}
	}
	return byConversation
}

// Decide applies a person's decision to a job of a seat that this node holds at epoch. It returns the position of the
// new record, or 0 if the decision was made before.
func (h *Host) Decide(ctx context.Context, handle string, epoch uint64, d job.Decision) (position uint64, err error) {
	s := h.serving(handle, epoch)
	if s == nil {
		return 0, changingHands(handle)
	}
	key, _ := events.JobKey(d.ID)
	if !d.DryRun && !commands.DryRuns(ctx) && s.lapse(ctx, key) != nil { // the deadline may have passed while no node held the seat
		return 0, changingHands(handle)
	}
	position, err = s.update(ctx, key, func(j job.Record) (_ job.Record, changed bool, err error) {
		if j.ID() != d.ID || j.Kind == "" || job.TraitsOf(j.Kind).Hidden {
			return j, false, errcode.New(errcode.UnknownJob, "seat %q has no job %.80q; `tenure job ls --all` lists the jobs", handle, d.ID)
		}
		if err := s.refuseCancelled(j, d); err != nil {
			return j, false, err
		}
		c := s.Company()
		if s.InForce != nil {
			c, d.Revision = s.InForce()
		}

		d.Deputies = approval.Rights(c, j).Deputies
		if j.To = approval.Decider(c, j); j.Server == "" && j.State == events.JobWaiting { // earlier builds stored none
			j.Server = approval.ServerOf(c, j)
		}
		s.track(key, func(t *tracked) { j, changed, err = job.Decide(j, d, t.busy > 0, utcNow()) })
		if changed && d.Verb == job.Change {
			err = s.checkChange(c, j, d.Text)
		}
		if err == nil && (d.DryRun || commands.DryRuns(ctx)) {
			err = commands.ErrDryRun
		}
		return j, changed, err
	})
	if errors.Is(err, runner.ErrFenced) || (err != nil && h.of(handle) != s) {
		return 0, changingHands(handle)
	}
	return position, err
}

func utcNow() time.Time { return time.Now().UTC() }

func (s *seat) handle() string { return s.tenure.Lease.ID }

func (s *seat) jobs() []*job.Record { return s.Records.Jobs(s.handle()) }

// get returns the record of a job, or the zero value.
func (s *seat) get(key string) job.Record {
	jobs := s.jobs()
	if i := slices.IndexFunc(jobs, func(j *job.Record) bool { return j.Key == key }); i >= 0 {
		return *jobs[i]
	}
	return job.Record{}
}

func (s *seat) log(j job.Record) *slog.Logger {
	return s.Log.With("seat", s.handle(), "epoch", s.tenure.Epoch, "job", j.ID())
}

// track calls fn under the seat's lock.
func (s *seat) track(key string, fn func(*tracked)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tracked == nil {
		s.tracked, s.slots = map[string]*tracked{}, make(chan struct{}, maxStops)
	}
	if s.tracked[key] == nil {
		s.tracked[key] = &tracked{promised: map[string]bool{}}
	}
	fn(s.tracked[key])
}

// maxConflicts bounds how often one update is decided again because another came first.
const maxConflicts = 20

// update stores what decide makes of a job, and starts what the job then owes. decide gets the zero value if there
// is no such job, and may be called several times. The position is 0 if nothing changed.
func (s *seat) update(ctx context.Context, key string, decide func(job.Record) (_ job.Record, changed bool, _ error)) (position uint64, err error) {
	defer s.reconcile(key)
	err = events.RetryOnConflict(maxConflicts, func() error {
		old := s.get(key)
		j, changed, err := decide(old)
		if err == nil && changed && j.Sandbox.Launch > old.Sandbox.Launch {
			j, err = s.unlessCancelled(j)
		}
		if err != nil || !changed {
			position = 0
			return err
		}
		// Since is when the post was written. A post that a successor has taken over keeps its place.
		if strings.HasPrefix(j.Post, j.ID()) && j.Post != old.Post {
			j.Since = s.posts.queue(j.Conversation).NextTime(j.Since)
		}

		position, err = s.store(ctx, s.noteRun(old, j), old.Change)
		if err == nil && j.State != old.State && !job.TraitsOf(j.Kind).Hidden {
			s.logState(j)
		}
		if err == nil && j.Lost > old.Lost {
			s.log(j).Warn("sandbox_retried", "launch", old.Sandbox.Launch, "host", old.Sandbox.Node)
		}

		return err
	})
	return position, err
}

func (s *seat) store(ctx context.Context, j job.Record, over string) (uint64, error) {
	// Acquire alone refuses a context that has ended, but a turn that was just stopped still hands in the result of its call.
	if !s.writes.TryAcquire(1) && s.writes.Acquire(ctx, 1) != nil {
		return 0, fmt.Errorf("%w: parts of jobs are being erased: %w", events.ErrBusy, context.Cause(ctx))
	}
	defer s.writes.Release(1)
	j.Change, j.Epoch, j.Owner = rand.Text(), s.tenure.Epoch, s.tenure.Owner
	j, parts := job.Split(j)
	for _, p := range parts {
		if err := s.Shell.StoreJobPart(ctx, s.tenure, p); err != nil {
			return 0, err
		}
	}
	position, err := s.Records.StoreJob(ctx, j, over)
	if errors.Is(err, events.ErrUnknown) {
		s.track(j.Key, func(t *tracked) {
			for _, p := range parts {
				t.promised[events.Digest(string(p.Data))] = true
			}
		})
	}
	return position, err
}

func (s *seat) logState(j job.Record) {
	if j.State == events.JobStuck {
		s.log(j).Error("job_stuck", "do", "fix what `tenure job show "+j.ID()+"` names, then run `tenure job retry "+j.ID()+"`")
		return
	}
	s.log(j).Info("job_changed", "kind", j.Kind, "state", j.State, "outcome", j.Outcome, "end", j.End)
}

// endPrevious ends the jobs whose resumes created or joined j. That takes a second write, which a crash may have prevented.
func (s *seat) endPrevious(ctx context.Context, j job.Record) error {
	for _, key := range job.Predecessors(j) {
		_, err := s.update(ctx, key, func(previous job.Record) (job.Record, bool, error) {
			return job.Succeed(previous, j.ID(), utcNow()), previous.Kind != "" && job.Open(previous) && job.SuspendedOn(previous, j), nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
