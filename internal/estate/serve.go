package estate

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const catchUpTimeout = time.Second

// Refusals between nodes, after which the router asks the next one.
const (
	codeOutOfService errcode.Code = "out_of_service"
	codeRebuilding   errcode.Code = "rebuilding"
)

var errRebuilding = errcode.New(codeRebuilding, "rebuilding")

func outOfService(reason string) error { return errcode.New(codeOutOfService, "%s", reason) }

// point is a position in one generation of ESTATE.
type point struct {
	Generation uint64 `json:"generation"`
	Position   uint64 `json:"position"`
}

func (p point) before(q point) bool {
	return p.Generation < q.Generation || p.Generation == q.Generation && p.Position < q.Position
}

// routed is a request on its way to a copy.
type routed struct {
	records.Request
	LastWrite point `json:"last_write"` // of the asking node
}

func (s *Service) handleCall(ctx context.Context, q routed) (res records.Result, err error) {
	r := s.replica.Load()
	if r == nil {
		return res, errRebuilding
	}
	if err := q.Validate(); err != nil {
		return res, err
	}
	var info broker.StreamInfo
	if q.Method != records.Claim { // a claim takes nothing from the copy that lag could make wrong
		info = r.catchUp(ctx, q.LastWrite)
	}
	cp, _ := r.position()
	if err := r.sound(); err != nil {
		return res, err
	}
	if q.Method.Writes() {
		return r.write(ctx, q.Request, info)
	}
	res, err = r.read(ctx, q.Request)
	if err := r.sound(); err != nil { // the rows may have been discarded meanwhile
		return records.Result{}, err
	}
	if res.Generation, res.Position = cp.Generation, cp.Position; info.Last > 0 {
		res.Lag = lagOf(cp.Position, info.Last)
	}
	return res, err
}

// sound refuses if the copy must not answer.
func (r *replica) sound() error {
	state, reason := r.state()
	switch {
	case serves(state):
		return nil
	case reason == "":
		return errRebuilding
	}
	return outOfService(reason)
}

// catchUp waits briefly until the copy has the leader's head and the asker's last write. Last in its result is the
// later of the two, or 0 if the leader did not answer.
func (r *replica) catchUp(ctx context.Context, lastWrite point) broker.StreamInfo {
	if state, reason := r.state(); !serves(state) && reason != reasonEvicted { // its readmission may be on the way
		return broker.StreamInfo{}
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	cp, _ := r.position()
	info, err := r.heads.get(ctx, r.stream().Info)
	if err != nil {
		signal(r.recheck)
		return broker.StreamInfo{}
	}
	if createdAt(info) != cp.CreatedAt || info.Messages == 0 {
		r.update(func() { r.health.wrongStream = true })
		signal(r.recheck)
		return broker.StreamInfo{}
	}
	if lastWrite.Generation == cp.Generation {
		info.Last = max(info.Last, lastWrite.Position)
	}
	if !r.await(ctx, info.Last) {
		signal(r.recheck) // the follower may need a restart
	}
	return info
}

// await reports whether the copy reached a position before ctx ended.
func (r *replica) await(ctx context.Context, position uint64) bool {
	for {
		var reached bool
		var moved chan struct{}
		if r.view(func() { reached, moved = r.cp.Position >= position, r.moved }); reached {
			return true
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return false
		}
	}
}

func (r *replica) read(ctx context.Context, q records.Request) (res records.Result, err error) {
	switch q.Method {
	case records.Get:
		return r.get(ctx, q.Key(), q.Version)
	case records.ListTasks:
		r.view(func() { res = r.catalog.ListTasks(q) })
	case records.ListPaths:
		r.view(func() { res = r.catalog.ListPaths(q) })
	case records.Search:
		return r.search(ctx, q)
	case records.Passages:
		return r.passages(ctx, q)
	case records.Candidates:
		return r.candidates(ctx, q)
	case records.Chores:
		return r.chores(ctx)
	default:
		err = errcode.New(errcode.UnknownCommand, "this build has no method %q", q.Method)
	}
	return res, err
}

// get returns an empty result for a record or version that the copy lacks: a copy that is further may have it.
func (r *replica) get(ctx context.Context, k records.Key, version int) (records.Result, error) {
	w, err := r.stored(k)
	switch {
	case err != nil || !records.Exists(w.Record) || version > w.Record.Version:
		return records.Result{}, err
	case version != 0 && version < w.Record.Version:
		old, err := r.earlier(ctx, w, version)
		return records.Show(old, false), err
	}
	var ready bool
	r.view(func() { ready = r.catalog.Ready(&w.Record.Task) })
	return records.Show(w.Record, ready), nil
}

// earlier finds a replaced version of a page by bisecting the log.
func (r *replica) earlier(ctx context.Context, newest row, version int) (records.Record, error) {
	k := records.KeyOf(newest.Record)
	_, a := r.position()
	for low, high := uint64(1), newest.Position; k.Kind == events.EstatePage && low < high; {
		mid := low + (high-low)/2
		old, position, err := r.nextVersion(ctx, a, k, mid)
		switch {
		case err != nil:
			return old, err
		case position == 0 || old.Version > version:
			high = mid
		case old.Version == version && old.CreateOp == newest.Record.CreateOp && !old.Deleted:
			return old, nil
		default:
			low = position + 1
		}
	}
	return records.Record{}, errcode.New(errcode.BeforeHistory, "version %d of %s is no longer kept; the newest is %d", version, k, newest.Record.Version)
}

func (r *replica) nextVersion(ctx context.Context, a anchor, k records.Key, from uint64) (records.Record, uint64, error) {
	for recorded, err := range broker.FactsOf(r.Store, events.StreamEstate).After(ctx, r.subject(k), from-1) {
		if e, _ := recorded.Event.(records.Record); err != nil || a.Includes(e, recorded.Seq) {
			return e, recorded.Seq, err
		}
	}
	return records.Record{}, 0, nil
}

// candidates returns the task that the operation has already claimed, or else those that it may try.
func (r *replica) candidates(ctx context.Context, q records.Request) (res records.Result, err error) {
	var claimed string
	r.view(func() {
		claimed = r.catalog.ClaimedBy(q.Op, *q.Owner)
		res.Candidates = [][]string{r.catalog.Candidates(*q.Owner, q.Label), r.catalog.Candidates("", q.Label)}
	})
	if claimed != "" {
		return r.get(ctx, taskKey(claimed), 0)
	}
	lacks, err := r.lacksSeat(ctx, *q.Owner)
	if lacks {
		err = records.UnknownSeat(*q.Owner)
	}
	return res, err
}

func taskKey(id string) records.Key { return records.Key{Kind: events.EstateTask, ID: id} }

// lacksSeat reports whether the newest revision of the company has no such role.
func (s *Service) lacksSeat(ctx context.Context, handle string) (bool, error) {
	if _, ok := s.Company().Role(handle); ok {
		return false, nil
	}
	if err := s.Confirm(ctx); err != nil {
		return false, errors.Join(events.ErrUnavailable, err)
	}
	_, ok := s.Company().Role(handle)
	return !ok, nil
}
