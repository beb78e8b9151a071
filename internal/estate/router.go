package estate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	attemptTimeout = 2 * time.Second
	routeTimeout   = 10 * time.Second
	retryDelay     = 50 * time.Millisecond
	maxRetryDelay  = time.Second
)

// Do carries out a request on a sound copy. A refusal or events.ErrUnavailable means that nothing has changed.
// After events.ErrUnknown, repeat the request with the same Op.
func (s *Service) Do(ctx context.Context, q records.Request) (records.Result, error) {
	if err := cmp.Or(s.requireOn(ctx), q.Validate()); err != nil {
		return records.Result{}, err
	}
	if q.Method == records.Claim {
		return s.claim(ctx, q)
	}
	res, err := s.route(ctx, q)
	if err != nil || q.Method != records.Get || res.Task != nil || res.Page != nil || res.File != nil {
		return res, err
	}
	what := q.Key().String()
	if q.Version > 0 {
		what = fmt.Sprintf("version %d of %s", q.Version, what)
	}
	switch {
	case res.Lag == nil:
		return res, fmt.Errorf("%w: no copy has %s, but none can tell whether it is current", events.ErrUnavailable, what)
	case *res.Lag > 0:
		what += fmt.Sprintf(" in the most advanced copy, whose lag is %d", *res.Lag)
	}
	return res, errcode.New(errcode.UnknownRecord, "there is no %s", what)
}

func pick(seed string, n int) int {
	h := fnv.New32a()
	_, _ = h.Write([]byte(seed))
	return int(h.Sum32() % uint32(n))
}

// route asks the node's own copy, then its peers', until one settles the request.
func (s *Service) route(ctx context.Context, q records.Request) (records.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()
	s.mu.Lock()
	call := routed{q, s.lastWrite}
	s.mu.Unlock()
	a := attempts{request: q, reasons: map[string]string{}}
	for pauses := retry.Backoff(retryDelay, maxRetryDelay); ; {
		a.retry = false
		for node := range s.servers() {
			if ctx.Err() != nil {
				a.unavailable = a.unavailable || len(a.reasons) == 0
				break
			}
			asking, cancel := context.WithTimeout(ctx, attemptTimeout)
			res, err := s.call.Call(asking, node, call)
			cancel()
			if !a.settledBy(node, res, err) {
				continue
			}
			if q.Method.Writes() {
				s.wrote(point{res.Generation, res.Position})
			}
			return res, err
		}
		if a.best != nil {
			return *a.best, nil
		}
		if !a.retry || !retry.Sleep(ctx, pauses.NextBackOff()) {
			return records.Result{}, a.failure()
		}
	}
}

func (s *Service) wrote(p point) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lastWrite.before(p) {
		s.lastWrite = p
	}
}

// servers yields the nodes to ask. Peers that do not report a serving copy come last: their presence may be a sweep
// old, and otherwise they give their reason.
func (s *Service) servers() iter.Seq[string] {
	return func(yield func(string) bool) {
		if s.OpenDisk != nil && !yield(s.node) {
			return
		}
		peers := s.peers()
		for _, serving := range []bool{true, false} {
			for i := range peers {
				p := peers[(i+pick(s.node, len(peers)))%len(peers)] // askers spread over the peers
				if serves(p.State) == serving && !yield(p.Node) {
					return
				}
			}
		}
	}
}

// peers returns the other data nodes, as last known.
func (s *Service) peers() []records.CopyStatus {
	peers, err := s.Peers()
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		s.lastPeers = peers
	}
	return s.lastPeers
}

// attempts collects the answers to one request.
type attempts struct {
	request     records.Request
	reasons     map[string]string // by node
	best        *records.Result   // of the copies that are behind
	retry       bool              // another round may be answered
	unavailable bool              // a copy that may be sound failed
	unknown     bool              // the write may be stored
}

// settledBy takes in one node's answer, and reports whether it is final.
func (a *attempts) settledBy(node string, res records.Result, err error) bool {
	writes := a.request.Method.Writes()
	switch {
	case err == nil && (writes || res.Lag != nil && *res.Lag == 0):
		return true
	case err == nil && a.request.Method == records.Candidates: // a copy that is behind may lack the operation's claim
		a.reasons[node], a.retry, a.unavailable = "its copy is not level with the log", true, true
	case err == nil:
		if a.best == nil || (point{a.best.Generation, a.best.Position}).before(point{res.Generation, res.Position}) {
			a.best = &res
		}
	case errcode.Is(err, codeOutOfService, codeRebuilding, errcode.UnknownCommand):
		a.reasons[node], a.retry = errcode.Of(err).Message, a.retry || errcode.Is(err, codeRebuilding)
	case errors.Is(err, bus.ErrNoListener):
		a.reasons[node], a.retry = "not running", true
	case a.unknown && errcode.Is(err, errcode.EstateFull, errcode.UnknownSeat): // the record is unchanged, so the earlier attempt can still land
		a.reasons[node] = err.Error()
	case errcode.Of(err) != nil && !errors.Is(err, events.ErrUnknown) && !errcode.Is(err, errcode.Failed, errcode.Panicked, errcode.ReplyUnusable):
		return true
	default:
		nothingDone := !errors.Is(err, events.ErrUnknown) && (errors.Is(err, events.ErrBusy) || errors.Is(err, events.ErrUnavailable))
		a.reasons[node], a.retry, a.unavailable = err.Error(), true, true
		a.unknown = a.unknown || writes && !a.request.DryRun && !nothingDone
	}
	return false
}

func (a *attempts) failure() error {
	var each []string
	for _, node := range slices.Sorted(maps.Keys(a.reasons)) {
		each = append(each, node+": "+a.reasons[node])
	}
	switch reasons := strings.Join(each, "; "); {
	case a.unknown:
		return fmt.Errorf("%w (%s)", events.ErrUnknown, reasons)
	case a.unavailable:
		return fmt.Errorf("%w, and nothing was done (%s)", events.ErrUnavailable, cmp.Or(reasons, "timed out"))
	default:
		return errcode.New(errcode.EstateNotServed, "no copy of the estate is in service (%s); see tenure estate status", cmp.Or(reasons, "no live node has the role data"))
	}
}
