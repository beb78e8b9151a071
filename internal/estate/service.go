// Package estate serves the company's shared tasks, pages and files.
//
// Every data node folds ESTATE into a copy. A copy that is behind still answers; one that is wrong answers nothing,
// and the router takes its node's calls to a peer. Writes are decided on the leader's newest event and appended with
// compare-and-set, so no copy needs to be current for a task to get exactly one owner.
//
// Start reading at aggregates/records, which has the pure rules, and then at service.go.
//
// A copy has its own follower, because its rules for gaps differ from those of the views. It searches with indexes
// in memory, since a search engine's files would be a second store to keep consistent. Files are read from the
// stream's leader: at a lagging replica, a new object looks lost and its chunks look abandoned. The tombstone of a
// promoted page is never purged, or the page would come back. Deleted files do not count towards max_size, or
// deleting one would free no room until it is collected.
//
// A page is indexed whole and in pieces, which finds more than either alone. A role's documents always confine what
// its seat reads, so that listing the tool search cannot open the whole estate to strangers.
package estate

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections"
)

// Timings are the node's settings.
type Timings struct {
	Sweep, Heartbeat                     time.Duration
	StallAfter, DeferralGrace, ViewBound time.Duration
	RemindAfter, ObjectGrace, Tombstones time.Duration
}

// Disk stores the rows of a copy; badgerstore.Table implements it.
type Disk interface {
	Get(key string) (row []byte, found bool, err error)
	Scan(prefix, after string, limit int) ([]projections.KeyRow, error)
	Write(rows []projections.KeyRow) error
	Clear() error
	Close() error
}

// Bus carries calls between nodes; *bus.Bus implements it.
type Bus interface {
	peer.Bus
	Running() <-chan struct{}
}

// Deps is what a Service works with.
type Deps struct {
	Timings
	Store      broker.Store
	Shell      *commands.Shell
	Embeddings *llm.Embeddings // may be nil
	Log        *slog.Logger

	// OpenDisk is nil on a node without the role data.
	OpenDisk func(context.Context) (Disk, error)
	// Dial opens a connection for file transfers, which must not delay lease renewals. If it is nil, they use Store.
	Dial func(context.Context) (broker.Store, error)

	Company func() company.Company
	// Confirm fails unless Company returns the newest revision.
	Confirm func(context.Context) error
	// Retired reports whether a handle that the company lacks has no mailbox left.
	Retired func(handle string) bool
	// RetiredAt, if not nil, returns when a retirement last deleted the handle's mail, or the zero time.
	RetiredAt func(handle string) time.Time
	// Peers lists the other live data nodes, with the state that their presence reports.
	Peers func() ([]records.CopyStatus, error)
	// AdmitMail counts mail towards the loop limit of its chain, or refuses it.
	AdmitMail func(context.Context, events.Mail) error
	// Changed is called when the state of the node's copy changes. It must not block.
	Changed func()
	// Backups says what backups need of retention; nil if there are none.
	Backups func(context.Context) (BackupTerms, error)
}

// Service is one node's end of the estate. Its methods are safe for concurrent use.
type Service struct {
	Deps
	node    string
	revised chan struct{}
	replica atomic.Pointer[replica] // nil while the node keeps no copy

	bus      Bus
	call     peer.Method[routed, records.Result]
	status   peer.Method[struct{}, records.CopyStatus]
	reanchor peer.Method[reanchoring, reanchored]

	files      fileStore
	claims     claimState
	retention  retentionState
	unnamed    map[string]bool // uploads that no record named in the collector's last pass
	blindSince time.Time       // see Unserviceable

	mu        sync.Mutex // guards what follows
	lastWrite point
	lastPeers []records.CopyStatus
}

// New returns a service that does nothing until Serve and Run.
func New(deps Deps) *Service {
	return &Service{
		Deps: deps, node: deps.Shell.Self().NodeID(), revised: make(chan struct{}, 1), files: fileStore{dialing: make(chan struct{}, 1)},
		claims: claimState{slots: make(chan struct{}, maxClaiming), trying: map[string]bool{}},
	}
}

// Serve registers the handlers for other nodes. Call it before the bus runs.
func (s *Service) Serve(nodes Bus) {
	s.bus = nodes
	self := s.Shell.Self()
	s.call = peer.Method[routed, records.Result]{Name: bus.EstateQuestion, Bus: nodes, Self: self, Handle: s.handleCall}
	s.status = peer.Method[struct{}, records.CopyStatus]{Name: "estate-status", Bus: nodes, Self: self, Handle: s.handleStatus}
	s.reanchor = peer.Method[reanchoring, reanchored]{Name: "estate-reanchor", Bus: nodes, Self: self, Handle: s.handleReanchor}
	s.call.Serve()
	s.status.Serve()
	s.reanchor.Serve()
}

// Revised tells the service that the company may have changed.
func (s *Service) Revised() { signal(s.revised) }

// Run keeps a copy whenever the company has an estate, until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	defer s.files.close()
	for ctx.Err() == nil {
		if s.keepsCopy() {
			r := newReplica(s)
			s.replica.Store(r)
			r.run(ctx)
			s.replica.Store(nil)
			s.Changed()
			continue
		}
		select {
		case <-ctx.Done():
		case <-s.revised:
		}
	}
	return context.Cause(ctx)
}

// On reports whether the company has an estate.
func (s *Service) On() bool { return s.Company().Estate != nil }

func (s *Service) keepsCopy() bool { return s.OpenDisk != nil && s.On() }

// requireOn waits briefly for a revision that was applied a moment ago before it refuses.
func (s *Service) requireOn(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	for !s.On() && s.Confirm(ctx) != nil && retry.Sleep(ctx, retryDelay) {
		continue
	}
	if !s.On() {
		return errcode.New(errcode.EstateOff, "the company has no estate; add `estate: {}` to the company file and apply it")
	}
	return nil
}

// State returns the state of the node's own copy, or "" if it keeps none.
func (s *Service) State() projections.CopyState {
	if !s.keepsCopy() {
		return ""
	}
	if r := s.replica.Load(); r != nil {
		state, _ := r.state()
		return state
	}
	return projections.CopyRebuilding
}

// Level reports whether the node's copy is sound and level with the log.
func (s *Service) Level() bool { return s.State() == projections.CopyCurrent }

// CatchingUp reports whether the node must claim no seats until its copy is level (C1). A wrong copy holds up
// nothing, since its node uses a peer's.
func (s *Service) CatchingUp() bool {
	state := s.State()
	return state == projections.CopyBehind || state == projections.CopyRebuilding
}

// AwaitStart gives the bus and the copy a moment to start, so that the node's first sweep and ticks are not wasted.
func (s *Service) AwaitStart(ctx context.Context) {
	if !s.On() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	select {
	case <-s.bus.Running():
	case <-ctx.Done():
	}
	for s.CatchingUp() && retry.Sleep(ctx, retryDelay) {
		continue
	}
}

// Unserviceable reports whether the node can neither answer its seats' calls nor tell who can (C4). Each sweep calls
// it, one at a time, with the state of the node's view of FLEET.
func (s *Service) Unserviceable(fleet projections.CopyState) bool {
	switch {
	case serves(fleet):
		s.blindSince = time.Time{}
	case s.blindSince.IsZero():
		s.blindSince = time.Now()
	}
	return s.On() && !serves(s.State()) && lasted(s.blindSince, time.Now(), s.ViewBound)
}

func signal(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}
