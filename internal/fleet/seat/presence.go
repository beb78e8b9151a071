package seat

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// presence is the lease that this process has of its node id, and what the node says
// of itself under it.
type presence struct {
	cfg     Config
	deps    Deps
	log     *slog.Logger
	started clock.Instant // when Run began; constant since
	// telling has one slot, for the report that is being written. Of two at once, the older one
	// could be stored last.
	telling chan struct{}

	mu       sync.Mutex       // guards what follows; never held while calling out
	tenure   *commands.Tenure // nil: it does not have the lease
	proved   clock.Instant    // as holding.good
	refused  error            // why the last claim failed, if it did
	draining bool
	emptying bool   // an operator's drain is under way
	cordoned bool   // an operator's: claims nothing, keeps what it holds
	revision uint64 // of the company, as applied here
	owed     bool   // the fleet may not know all of this yet, and the next pass reports it

	posture   string // see Host.SetPosture
	withdrawn bool
	copies    CopyReport

	rival aggregates.HeldError // the other process that had the presence at the last try; zero while that may be a dead predecessor
}

// set changes what the node says of itself; report tells the fleet.
func (p *presence) set(what *bool, on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	*what = on
}

// applied takes in which revision of the company runs here.
func (p *presence) applied(revision uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if revision > p.revision {
		p.revision, p.owed = revision, true
	}
}

// closed reports whether the node takes no seats, for now or for good.
func (p *presence) closed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.draining || p.cordoned || p.withdrawn || p.copies.Unserviceable
}

// ready says why this node cannot take seats, or nil: its presence is its own.
func (p *presence) ready() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.withdrawn:
		return fmt.Errorf("the config posture is %s: this node cannot apply the company that its peers run; its log says why", p.posture)
	case p.tenure == nil && p.refused != nil:
		return p.refused
	case p.tenure == nil:
		return fmt.Errorf("the presence of node %q is not claimed yet", p.cfg.NodeID)
	}
	return nil
}

// ensure claims this node's presence unless it has it, and says whether
// it has it now. While another incarnation holds it, this process takes no
// seats (L1): two processes under one node id would each count themselves as
// the node.
func (p *presence) ensure(ctx context.Context) bool {
	p.mu.Lock()
	has, draining := p.tenure != nil, p.draining
	p.mu.Unlock()
	if has || draining {
		return has
	}
	sent := p.deps.Now()
	// As a seat's claim: cut short it would keep the node's next process out.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTimeout)
	defer cancel()
	p.set(&p.owed, false) // the claim says all that is true now
	t, err := p.claim(ctx, p.facts())
	var other *aggregates.HeldError
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case err == nil:
		p.tenure, p.proved, p.refused = &t, sent, nil
		p.log.Info(logPresence, keyOwner, t.Owner, keyEpoch, t.Epoch)
	case errors.As(err, &other):
		p.refused = p.inUse(*other)
	default:
		p.refused = fmt.Errorf("the presence of node %q cannot be claimed: %w", p.cfg.NodeID, err)
		p.log.Warn(logSweepFailed, "what", "claim presence", keyErr, err)
	}
	return err == nil
}

// inUse takes in that another process has the presence, and returns what that means for this one. The caller has
// locked mu.
func (p *presence) inUse(other aggregates.HeldError) error {
	do := "stop one of the two processes now; only a node that carries no log can get another node.id instead"
	late := clock.HolderElapsed(p.started, p.deps.Now()) > events.LapsesAfter(p.cfg.TTL)
	if p.cfg.CrashLoop && !late {
		do = "look for the cause of the crashes; this node takes seats again within one lease TTL"
		p.log.Info(logCrashLoop, "do", do)
		return fmt.Errorf("node %q waits because it keeps crashing; %s", p.cfg.NodeID, do)
	}
	if late {
		p.log.Error(logNodeIDInUse, keyOwner, other.Owner, "do", do)
	} else {
		// A predecessor that was killed looks the same until its presence lapses.
		do = "wait: if the other process is gone, its presence lapses by itself"
		p.log.Info(logNodeIDInUse, keyOwner, other.Owner, "do", do)
	}
	refused := fmt.Errorf("node id %q is in use by %s; %s", p.cfg.NodeID, other.Owner, do)
	// A dead predecessor's last renewal was stored long ago: only a process that lives writes another one.
	if late && p.deps.Twin != nil && !other.Fenced && other.Owner == p.rival.Owner && other.Last > p.rival.Last {
		p.deps.Twin(refused)
	}
	if late {
		p.rival = other
	}
	return refused
}

func (p *presence) claim(ctx context.Context, facts events.NodeFacts) (commands.Tenure, error) {
	lease := events.NodeLease(p.cfg.NodeID)
	c := p.cfg.claim(p.deps.endOf)
	c.Node = &facts
	if p.cfg.CrashLoop {
		c.Ends = nil
	}

	t, err := p.deps.Leases.Claim(ctx, lease, c, p.deps.LogClock.UnseenFor)
	var other *aggregates.HeldError
	if !errors.As(err, &other) || other.Owner != p.deps.Self {
		return t, err
	}
	// It is in this incarnation's own name: a claim whose answer was lost, or
	// one whose time ran out while the broker was away. Given back, then anew.
	mine := commands.Tenure{Lease: lease, Owner: other.Owner, Epoch: other.Epoch, Last: other.Last, Local: p.cfg.Local}
	if err := p.deps.Leases.Release(ctx, mine, events.ReasonNotHeld, ""); err != nil {
		return t, err
	}
	return p.deps.Leases.Claim(ctx, lease, c, p.deps.LogClock.UnseenFor)
}

// facts is what this node says of itself.
func (p *presence) facts() events.NodeFacts {
	f := p.cfg.Facts
	if p.deps.Leases.Level() >= level.Seven { // the level rises with a revision, which is reported
		f.Witness = p.cfg.Witness
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	f.Level = level.Max
	f.Draining, f.Cordoned = p.draining || p.emptying, p.cordoned
	f.Estate, f.Lagging = p.copies.Estate, p.copies.Lagging
	f.CompanyRevision, f.Posture, f.Withdrawn = p.revision, p.posture, f.Withdrawn || p.withdrawn || p.copies.Unserviceable
	return f
}

// reportOwed tells the fleet what it was not told yet, if anything. Each pass calls it.
func (p *presence) reportOwed(ctx context.Context) {
	p.mu.Lock()
	due := p.tenure != nil && p.owed
	p.mu.Unlock()
	if !due {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, claimTimeout)
	defer cancel()
	if err := p.report(ctx); err != nil {
		p.log.Warn(logReportFailed, "what", "state of the node", keyErr, err)
	}
}

// report tells the fleet what this node says of itself now. Without a presence it does nothing,
// because the next claim says the same. If it fails, the report is owed.
func (p *presence) report(ctx context.Context) error {
	p.set(&p.owed, true)
	select {
	case p.telling <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-p.telling }()
	t, _, has := p.current() // a heartbeat may move it on meanwhile
	if !has {
		return nil
	}
	p.set(&p.owed, false) // a change from here on may be missing in the report
	t, err := p.deps.Leases.Report(ctx, t, p.facts())
	if err != nil {
		p.set(&p.owed, true)
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tenure != nil && p.tenure.Epoch == t.Epoch {
		p.tenure.Last = t.Last
	}
	return nil
}

// drop gives the presence back; if that is not answered it lapses.
func (p *presence) drop(ctx context.Context) {
	p.mu.Lock()
	t := p.tenure
	p.tenure = nil
	p.mu.Unlock()
	if t == nil {
		return
	}
	if err := p.deps.Leases.Release(ctx, *t, events.ReasonDrain, ""); err != nil {
		p.log.Warn(logReleaseUnknown, "lease", t.Lease.String(), keyEpoch, t.Epoch, keyErr, err)
	}
}

// current is the presence's tenure and how long it is still good for by the holder's
// own clock; false when the node does not have it.
func (p *presence) current() (t commands.Tenure, left time.Duration, has bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tenure == nil {
		return t, 0, false
	}
	return *p.tenure, p.cfg.TTL - clock.HolderElapsed(p.proved, p.deps.Now()), true
}

// renewed takes in a renewal that was stored.
func (p *presence) renewed(t commands.Tenure, sent clock.Instant) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tenure != nil && p.tenure.Epoch == t.Epoch {
		p.tenure.Last, p.proved = t.Last, sent
	}
}

// lost takes in that the tenure is over, and says whether the node still had it: it may
// have been given back while the renewal was on its way.
func (p *presence) lost(t commands.Tenure) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	mine := p.tenure != nil && p.tenure.Epoch == t.Epoch
	if mine {
		p.tenure = nil
	}
	return mine
}
