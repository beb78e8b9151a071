package coding

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

const (
	minBackoff = 250 * time.Millisecond
	// writeTimeout bounds a write to the event log.
	writeTimeout = 30 * time.Second
	// lastPollTimeout is by how much a silent provider can delay a stop.
	lastPollTimeout = 3 * time.Second
)

// Deps are what launches depend on.
type Deps struct {
	Store     broker.Store
	Shell     *commands.Shell
	Sandboxes sandbox.Provider
	Company   func() company.Company
	// InForce returns Company with its revision, which the attestation of a push records.
	InForce func() (company.Company, uint64)
	Log     *slog.Logger

	// Fleet finds slots, and MayLaunch says why a seat may launch nothing now, or nil. Only queued jobs need them.
	Fleet     *sandbox.Fleet
	MayLaunch func(ctx context.Context, handle string) error
	// Repositories may be zero if no role has a repository.
	Repositories Repositories
	// Hosts is nil if running launches are not followed. Steps and Blobs keep what is read there.
	Hosts Hosts
	// NodeEndedFor, if not nil, is the method of seat.Host.
	NodeEndedFor func(node string) (age time.Duration, ended bool)
	Steps        StepDeps
	Blobs        *blob.Store

	// Launched, if not nil, is called before a launch starts.
	Launched func(ctx context.Context, t commands.Tenure, j job.Record)
	// Room returns what the launch of j may use through its model proxy. Only sandboxes with a model provider need it.
	Room func(ctx context.Context, j job.Record) (budget.Headroom, error)
	// Parts divides the room among the running launches. It is nil if no Room is Divided.
	Parts Parts
	// Counted, if not nil, is that of WaiterDeps.
	Counted sandbox.Charge
	// Exited, if not nil, is called at least once with the usage that a launch reports.
	Exited func(ctx context.Context, t commands.Tenure, j job.Record, usage json.RawMessage)
	// Broke, if not nil, is called for a launch without a model proxy that has ended early, and is not known to have reported.
	Broke func(ctx context.Context, j job.Record)
}

func (d *Deps) reader() jobstore.Reader { return jobstore.Reader{Store: d.Store} }

func utcNow() time.Time { return time.Now().UTC() }

// Erasures says what an erasure of a customer forbids, and how it will find what a launch has stored.
type Erasures interface {
	// Erased reports whether an erasure has named the mail or its chain.
	Erased(events.Mail) bool
	// SendersOf lists the customers who have written the mail that a job keeps.
	SendersOf(context.Context, job.Record) ([]string, error)
}

// Seat is what a Launcher needs of the holder of its seat. All writes are behind the fence of the seat's memory.
type Seat interface {
	Erasures
	// Erasing reports whether an erasure that is under way has named a chain.
	Erasing(chain string) bool
	// WhyCancelled returns "" unless a chain is cancelled.
	WhyCancelled(chain string) (string, error)

	Jobs() []*job.Record
	// Get returns the record of a job, or the zero value.
	Get(key string) job.Record
	// Update stores what decide makes of a job, and starts what the job then owes. decide may be called several times.
	Update(ctx context.Context, key string, decide func(job.Record) (_ job.Record, changed bool, _ error)) error
	// Replace stores j if the job's Change is still over. It starts nothing.
	Replace(ctx context.Context, j job.Record, over string) error

	// Taken reports whether a person has a conversation. Nobody takes it while WithFloor calls fn.
	Taken(conversation string) bool
	WithFloor(ctx context.Context, conversation string, fn func() error) error

	// Occupy keeps a job's effects from starting until release is called. So a stop never overtakes a start.
	Occupy(key string) (release func())
	Occupied(key string) bool

	// Spawn runs fn once the seat is established, or never if the tenure ends first. That end cancels fn and waits for it.
	Spawn(fn func(context.Context))
}

// A Launcher starts, follows and publishes the launches of one seat for one tenure. It is safe for concurrent use.
type Launcher struct {
	*Deps
	seat   Seat
	tenure commands.Tenure
	life   context.Context // ends with the tenure
	began  time.Time

	startPlacer sync.Once
	placing     chan struct{}                   // wakes the placer
	demand      atomic.Pointer[map[string]bool] // see demandOf

	pushing *semaphore.Weighted
	copying sync.Map // of *semaphore.Weighted, by host; see storeInTurn

	mu     sync.Mutex
	states map[string]*launchState // by job key; guarded by mu
}

// launchState is what a tenure knows of a job's launches beyond its record.
type launchState struct {
	setbacks  setbacks
	following *following
	started   events.JobLaunch // the newest that this tenure has started
}

// NewLauncher returns the Launcher of a tenure. life must end when the tenure does.
func NewLauncher(life context.Context, d *Deps, t commands.Tenure, seat Seat) *Launcher {
	return &Launcher{
		Deps: d, seat: seat, tenure: t, life: life, began: time.Now(),
		placing: make(chan struct{}, 1), pushing: semaphore.NewWeighted(maxPushing), states: map[string]*launchState{},
	}
}

// Forget releases what the Launcher knows of a job whose record was dropped.
func (l *Launcher) Forget(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.states, key)
}

// track calls fn under the Launcher's lock.
func (l *Launcher) track(key string, fn func(*launchState)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.states[key] == nil {
		l.states[key] = &launchState{}
	}
	fn(l.states[key])
}

func (l *Launcher) handle() string { return l.tenure.Lease.ID }

func (l *Launcher) log(j job.Record) *slog.Logger {
	return l.Log.With("seat", l.handle(), "epoch", l.tenure.Epoch, "job", j.ID())
}
