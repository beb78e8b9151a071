package seat

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/projections"
)

// Pass is what one sweep found and did (P14).
type Pass struct {
	Held, Capacity int
	Full           bool // fleet_full: the counts cover every placeable seat (P11)
	Unplaceable    []string
	Claimed        int
	Released       int
	// NextLapse is when the next lease that was refused, or the next peer's
	// presence, can lapse; 0 for none.
	NextLapse time.Duration

	lag        lag
	free       int   // seats without a holder, before its claims
	rests      bool  // the next pass is put off
	swept      Swept // for the observer
	leftUrgent bool  // the pulse, or a seat whose holder has ended or lost its pulse, may be waiting, because the log did not answer

	// The presences as this pass or a late one before it saw them, and as they
	// were seen about an interval before that: a seat is given back only if it
	// was too many in both (case 11).
	recent, earlier reading
}

// lag says in which ways a node's view of the fleet is out of date.
type lag struct {
	behind bool // the view is not level with the log, as for a moment with each batch
	unread bool // the node does not run the company that the view has, as for a moment after each revision
}

func (s Sight) lag() lag { return lag{s.Behind, s.Unread} }

// blocksClaims reports whether any lag shows. A claim can wait for the next pass (P10).
func (l lag) blocksClaims() bool { return l.behind || l.unread }

// persists reports whether the previous pass saw the same lag.
func (l lag) persists(before lag) bool { return l.behind && before.behind || l.unread && before.unread }

// stale reports whether the node's company may lack seats that the fleet's has (P10, R5).
func (l lag) stale(before lag) bool { return l.unread || l.persists(before) }

type reading struct {
	nodes []placement.Node
	at    time.Time
	// revision of the company that was complete here, mailboxes and all. The others follow within seconds: one
	// that has not reported it an interval later cannot read it, and takes no seat.
	revision uint64
}

// sweeper runs the passes of a host.
type sweeper struct {
	*Host
	beat  watchdog.Beat
	batch int            // how many seats the next batch of a pass acquires
	late  []*acquisition // that outlasted their pass
	slow  bool           // the newest batch had seats that outlasted it, and none that came up

	pressure backpressure

	widenedFor *projections.ProcessEnd // see widenAfterEnd

	waitingSince time.Time // since when every pass has left urgent seats waiting; zero if the last has not

	lagging  int       // see checkCopies
	lagAlarm time.Time // when watchLag warns next; zero while the view is level

	withheld bool // the last pass could not claim, because the view or the company lagged
	started  bool // some pass could
}

// catchUpPoll is how often a node whose pass was withheld checks whether it has caught up.
const catchUpPoll = 100 * time.Millisecond

// catchUp returns when to check whether a withheld pass can be repeated; nil if none was withheld.
func (w *sweeper) catchUp() <-chan time.Time {
	switch {
	case !w.withheld:
		return nil
	case w.afterEnd():
		return time.After(endAgain)
	}
	return time.After(catchUpPoll)
}

// caughtUp reports whether a pass could claim now. It reads only the node's own view.
func (w *sweeper) caughtUp() bool {
	o, err := w.deps.Fleet.Offer("")
	return err == nil && !o.Behind && !o.Unread
}

// run runs a pass every interval, and early ones as P5 allows: one for a
// wake within an interval, and one at the moment the next lease can lapse.
// A pass that was withheld is repeated once the node has caught up; within a TTL of the start, the first
// interval begins anew then. The loss of a pulse and the end of a process bring a pass at once.
// On a slow log, see rests.
func (w *sweeper) run(ctx context.Context) {
	w.beat = w.deps.Watchdog.Watch("sweep")
	defer w.beat.Done()
	// The node may need minutes to leave. What it counted last must not look like the fleet of that time.
	defer w.observeSweep(Pass{swept: Swept{End: SweepIdle}}, 0)
	idle := time.NewTicker(w.beat.Cadence())
	defer idle.Stop()
	due := time.NewTimer(0)
	lapse := time.NewTimer(time.Hour)
	defer due.Stop()
	defer lapse.Stop()
	wake := w.wake // nil once this interval's early pass was run
	var intervalEnds time.Time
	for start := time.Now(); ; {
		regular := false
		select {
		case <-ctx.Done():
			return
		case <-w.catchUp():
			if !w.caughtUp() {
				continue
			}
			if !w.started && time.Since(start) < w.cfg.TTL {
				due.Reset(0)
				continue
			}
		case <-w.regain:
		case <-idle.C:
			w.beat.Waits(0)
			continue
		case <-due.C:
			// Whatever was asked for until now this pass sees, and the one early pass
			// of the interval that begins is kept for what comes after.
			wake = w.wake
			select {
			case <-wake:
			default:
			}
			due.Reset(w.cfg.SweepInterval)
			intervalEnds = time.Now().Add(w.cfg.SweepInterval)
			regular = true
		case <-wake:
			wake = nil
		case <-lapse.C:
		}
		began := time.Now()
		pass := w.sweep(ctx)
		w.observeSweep(pass, time.Since(began))
		w.reschedule(due, pass, regular, intervalEnds)
		if next := w.nextPass(pass); next > 0 {
			lapse.Reset(next)
		} else {
			lapse.Stop()
		}
	}
}

// passAgain is the first pause before a pass is repeated that left urgent seats waiting.
const passAgain = 250 * time.Millisecond

// nextPass returns when an early pass is due after this one; 0 for none. Urgent seats that it has left waiting cannot wait
// for the next interval. But each start that fails costs an epoch, so the pauses grow with the time that this has lasted.
func (w *sweeper) nextPass(pass Pass) time.Duration {
	if !pass.leftUrgent {
		w.waitingSince = time.Time{}
		return pass.NextLapse
	}
	if w.waitingSince.IsZero() {
		w.waitingSince = time.Now()
	}
	return sooner(pass.NextLapse, max(passAgain, time.Since(w.waitingSince)/4), true)
}

// reschedule notes whether a pass is to be repeated, and begins or ends a rest.
func (w *sweeper) reschedule(due *time.Timer, pass Pass, regular bool, intervalEnds time.Time) {
	w.withheld = pass.swept.End == SweepWithheld || pass.lag.blocksClaims()

	switch {
	case pass.rests && regular: // early passes must not put off the regular one for ever
		due.Reset(w.cfg.rest())
	case !pass.rests && !regular: // any rest is over
		due.Reset(time.Until(intervalEnds))
	}

	if pass.rests && pass.free > firstClaims { // a repeated pass would only yield
		w.withheld = false
	}
}

// sweep runs one pass: presence, leases in its own name that it does not hold,
// what placement wants given back, what it wants claimed.
func (w *sweeper) sweep(ctx context.Context) Pass {
	w.checkCopies(ctx)
	if w.withdrawn.Load() {
		w.shed(ctx)
	}
	w.beat.Waits(claimTimeout)
	if present := w.presence.ensure(ctx); !present || !w.cfg.RunsSeats {
		w.presence.reportOwed(ctx)
		swept := Swept{End: SweepIdle}
		if present { // for those who ask this node how the others are
			w.beat.Waits(claimTimeout)
			swept = w.watched(ctx)
		}
		return Pass{swept: swept, NextLapse: w.presenceLapse(ctx)}
	}
	w.beat.Waits(claimTimeout)
	w.presence.reportOwed(ctx)
	w.beat.Waits(claimTimeout)
	sight, err := w.look(ctx)
	w.watchLag(err == nil && sight.Behind || errors.Is(err, projections.ErrNotServed))
	if errors.Is(err, projections.ErrNotServed) { // not level with the log yet (P10)
		w.log.Debug(logClaimsWithheld, keyErr, err)
		return Pass{swept: Swept{End: SweepWithheld}}
	}
	if err != nil {
		w.log.Warn(logSweepFailed, "what", "look at the fleet", keyErr, err)
		return Pass{swept: Swept{End: SweepFailed}, leftUrgent: w.afterEnd()}
	}
	w.beat.Waits(claimTimeout)
	pulsing := w.ensurePulse(ctx, sight.Seats)
	w.started = w.started || !sight.lag().blocksClaims()
	w.giveBackUnheld(ctx, sight, func() { w.beat.Waits(claimTimeout) })
	before := *w.lastPass.Load()
	recent, earlier := before.recent, before.earlier
	if recent.nodes != nil && time.Since(recent.at) >= w.cfg.SweepInterval*9/10 {
		earlier = recent
	}
	view := w.view(sight, earlier)
	if recent.nodes == nil || earlier.at.Equal(recent.at) {
		recent = reading{view.Nodes, time.Now(), w.presence.facts().CompanyRevision}
	}
	if w.cfg.Limits.Adaptive && w.pressure.yields(sight.latency, before.free, time.Now()) {
		view.Behind = true
	}
	plan := placement.Sweep(view)
	stale := sight.lag().stale(before.lag)
	if stale {
		plan.Decommissioned, plan.Moved = nil, nil
	}
	plan.Decommissioned, plan.Moved = w.judged(plan.Decommissioned, sight), w.judged(plan.Moved, sight)
	pass := Pass{
		Held: plan.Held, Capacity: plan.Capacity, Full: plan.Full, Unplaceable: plan.Unplaceable,
		recent: recent, earlier: earlier, lag: sight.lag(), free: plan.Free,
		rests: w.cfg.Limits.Adaptive && rests(sight.latency, len(sight.Seats), plan),
	}
	w.handoffs.Recall(ctx, view)
	pass.Released = w.giveBackExcess(ctx, sight, view, plan)
	w.beat.Waits(gateTimeout)
	if w.gatePass(ctx, sight.Older) == nil {
		if !pulsing && (w.waitingSince.IsZero() || time.Since(w.waitingSince) < w.cfg.Heartbeat()) {
			plan.Claim = nil // quick seats would come up patient, and be released again
		}
		var unanswered bool
		pass.Claimed, pass.NextLapse, unanswered = w.claimPlanned(ctx, plan, sight)
		pass.leftUrgent = !pulsing || (unanswered && w.afterEnd())
		w.matchFailover(ctx, view)
	}
	pass.NextLapse = w.nextPeerLapse(pass.NextLapse, sight)
	pass.swept = w.sweptAfter(sight, pass, view, plan)
	if stale {
		pass.swept.Counted = false
	}
	w.report(before, pass, plan)
	w.lastPass.Store(&pass)
	return pass
}

// nextPeerLapse is the earlier of next and when a peer that dies frees its seats.
func (w *sweeper) nextPeerLapse(next time.Duration, s Sight) time.Duration {
	for _, p := range s.Presences {
		if p.Owner != w.deps.Self && w.live(p) {
			next = w.nextLapse(next, p.Last, w.cfg.TTL)
		}
	}
	return next
}

// judged leaves out seats that came here after what the view has read: it may have an older company
// than the one that brought them.
func (h *Host) judged(handles []string, s Sight) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.DeleteFunc(handles, func(handle string) bool {
		held, here := h.held[handle]
		return here && held.tenure.Claimed > s.Position
	})
}

// presenceLapse is when the presence that keeps this node out can lapse.
func (w *sweeper) presenceLapse(ctx context.Context) time.Duration {
	now, err := w.deps.Leases.Lease(ctx, events.NodeLease(w.cfg.NodeID))
	// If its own lease is in the way, the broker refuses writes, and an early pass would fail again.
	if err != nil || now.Status == aggregates.LeaseFree || now.Owner == w.deps.Self {
		return 0
	}
	return w.nextLapse(0, now.Last, w.cfg.TTL)
}

// minLapseWait keeps a lease that lapsed and still cannot be claimed from
// making passes without end.
const minLapseWait = 50 * time.Millisecond

// nextLapse is the earlier of next, 0 for none, and when a lease whose newest
// event is at last can lapse, as far as that is known.
func (w *sweeper) nextLapse(next time.Duration, last uint64, ttl time.Duration) time.Duration {
	wait, known := w.deps.LogClock.Earliest(last, ttl)
	return sooner(next, wait, known)
}

// nextReserved is nextLapse for a seat that is reserved for another.
func (w *sweeper) nextReserved(next time.Duration, r *aggregates.ReservedError) time.Duration {
	age, known := w.deps.LogClock.UnseenFor(r.Last)
	return sooner(next, r.For-age, known)
}

func sooner(next, wait time.Duration, known bool) time.Duration {
	wait = max(wait+time.Millisecond, minLapseWait)
	if !known || (next > 0 && next <= wait) {
		return next
	}
	return wait
}

// giveBackExcess gives back what is not this node's to run, all of it, and what
// is over its share, within the pass's limit (P4). It returns how many of the latter begin to leave.
//
// Each goes on its own: a turn that takes long to end holds up neither the
// other seats nor the pass. A seat that another node has room for is handed to
// it, which keeps it dark for as short as can be (docs/design/leases.md).
func (w *sweeper) giveBackExcess(ctx context.Context, s Sight, view placement.View, plan placement.Plan) (excess int) {
	ctx = context.WithoutCancel(ctx) // the node's stop takes up what has not ended
	self := string(w.deps.Self)
	for _, handle := range plan.Decommissioned {
		w.moveOrRelease(ctx, handle, "", &farewell{plain: events.ReasonRoleGone, patience: anyTurn})
	}
	if len(plan.Moved)+len(plan.Release) == 0 {
		return 0 // the common case: where a seat could go costs as much as the plan
	}
	targets := w.targets(s, view)
	move := func(handle string, f *farewell) bool {
		to := targets(handle)
		return !w.handoffs.Declined(handle, to) && w.moveOrRelease(ctx, handle, to, f)
	}
	for _, handle := range plan.Moved {
		move(handle, &farewell{by: self, saga: events.HandoffMove, plain: events.ReasonMoved, patience: anyTurn})
	}
	for _, handle := range plan.Release {
		if move(handle, &farewell{by: self, saga: events.HandoffRebalance, plain: events.ReasonRebalance, patience: shortTurn}) {
			excess++
		}
	}
	return excess
}

// report logs the pass: at info on an edge, else at debug (P14).
func (w *sweeper) report(before, pass Pass, plan placement.Plan) {
	level := w.log.Debug
	if pass.Held != before.Held || pass.Capacity != before.Capacity || pass.Claimed+pass.Released > 0 {
		level = w.log.Info
	}
	level(logSweep, "held", pass.Held+pass.Claimed-pass.Released, "capacity", pass.Capacity,
		"fleet_full", pass.Full, "claimed", pass.Claimed, "released", pass.Released)
	if plan.WhyNone == placement.Behind {
		w.log.Debug(logClaimsWithheld)
	}
	if !slices.Equal(before.Unplaceable, pass.Unplaceable) && len(pass.Unplaceable) > 0 {
		w.log.Warn(logUnplaceable, "seats", pass.Unplaceable,
			"do", "start a node that these seats' placement matches and that can run them, or change the company document; tenure seat explain says why no node can")
	}
}

func (w *sweeper) observeSweep(pass Pass, took time.Duration) {
	if w.deps.Observe == nil {
		return
	}
	pass.swept.Took = took
	w.deps.Observe.Swept(pass.swept)
}

// watched is what a node that runs no seats sees of the others.
func (w *sweeper) watched(ctx context.Context) Swept {
	sight, err := w.look(ctx)
	if err != nil || w.deps.Observe == nil {
		return Swept{End: SweepIdle}
	}
	before := w.lastPass.Swap(&Pass{lag: sight.lag()})
	if sight.lag().stale(before.lag) {
		return Swept{End: SweepIdle}
	}
	view := w.view(sight, reading{})
	return w.count(SweepIdle, view, placement.Sweep(view))
}

// sweptAfter counts the seats after a pass: anew when the pass changed something.
func (w *sweeper) sweptAfter(s Sight, pass Pass, view placement.View, plan placement.Plan) Swept {
	switch {
	case w.deps.Observe == nil:
		return Swept{}
	case pass.Claimed+pass.Released > 0 || len(plan.Moved)+len(plan.Decommissioned) > 0:
		view = w.view(s, reading{})
		view.Behind = true // it is only counted, and to order the claims is most of a plan's cost
		plan = placement.Sweep(view)
	}
	return w.count(SweepDone, view, plan)
}

func (w *sweeper) count(end SweepEnd, view placement.View, plan placement.Plan) Swept {
	leaving := w.ownNode().SeatsHeld - len(view.Held) - len(view.Stuck) // and perhaps in a long turn
	var own []placement.Group
	for _, g := range plan.Groups {
		if g.Room > 0 || g.Held > 0 {
			own = append(own, g)
		}
	}
	return Swept{
		End: end, Groups: own, Unplaceable: len(plan.Unplaceable), Free: max(0, plan.Free-leaving),
		Counted: view.CompanyKnown && slices.ContainsFunc(view.Nodes, func(n placement.Node) bool { return n.Seats }),
	}
}
