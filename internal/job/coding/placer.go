package coding

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// placeEvery is how often queued jobs look for the slots that other seats free, or new nodes bring.
	placeEvery = 500 * time.Millisecond
	// skipFor is how long a node that is silent or unfit is not asked again.
	skipFor = 5 * time.Second
	// maxExplained bounds the reasons that one round stores, so that a long queue does not delay the next launch.
	maxExplained = 16
	// startGrace is how long a launch that has begun may delay the release of its seat. The next holder would not start it.
	startGrace = 5 * time.Second
)

// A placer launches the queued jobs of a seat, oldest first: it reserves a slot, records the launch, and starts it. Only
// the tenure that has recorded a launch starts it, and only on the recorded node. See docs/design/jobs.md.
type placer struct {
	*Launcher
	skipped  map[string]skippedNode
	blocked  map[string]bool         // the parties that get no further launch in this round
	failures map[string]forgeFailure // by job key; that of "" is for all
	starts   sync.WaitGroup          // run waits for them, and so does the release of the seat
}

type skippedNode struct {
	sandbox.Candidate
	until time.Time
}

// WakePlacer tells the placer that j has changed. The first queued job starts it.
func (l *Launcher) WakePlacer(j job.Record) {
	if j.Queued {
		l.startPlacer.Do(func() {
			l.seat.Spawn((&placer{Launcher: l, skipped: map[string]skippedNode{}, failures: map[string]forgeFailure{}}).run)
		})
	}

	if j.Spec != nil && !job.Runs(j) { // it wants a slot, or may have freed one
		select {
		case l.placing <- struct{}{}:
		default:
		}
	}
}

func (p *placer) run(ctx context.Context) {
	defer p.starts.Wait()

	for ctx.Err() == nil {
		var again <-chan time.Time
		if queue := job.Queued(p.seat.Jobs()); len(queue) > 0 {
			reasons, halted := p.round(ctx, queue)
			p.explain(ctx, queue, reasons)
			again = time.After(placeEvery)
			if halted != nil { // a write that fails wakes the placer too
				retry.Sleep(ctx, placeEvery)
			}
		}

		select {
		case <-ctx.Done():
		case <-p.placing:
		case <-again:
		}
	}
}

// round launches what it can, and returns by key why the other jobs wait.
func (p *placer) round(ctx context.Context, queue []*job.Record) (reasons map[string]string, halted error) {
	role, known := p.Company().Role(p.handle())
	if !known { // the jobs wait for the seat's return or retirement
		return nil, nil
	}

	var nodes []sandbox.Candidate
	halted = p.MayLaunch(ctx, p.handle())
	if halted == nil {
		nodes, halted = p.survey(ctx, role.Sandbox)
	}

	p.failedLast(queue)
	p.blocked = map[string]bool{}
	reasons = map[string]string{}
	for _, j := range queue {
		if ctx.Err() != nil || p.seat.Occupied(j.Key) || p.seat.Erasing(j.Baggage.Chain) {
			continue
		}
		if halted == nil {
			reasons[j.Key], halted = p.place(ctx, *j, role.Sandbox, nodes)
		}
		if halted != nil {
			reasons[j.Key] = halted.Error()
		}
	}

	p.demand.Store(new(demandOf(queue, role.Sandbox, nodes, halted)))

	return reasons, halted
}

// explain stores the reasons that have changed. The next round repeats a write that fails.
func (p *placer) explain(ctx context.Context, queue []*job.Record, reasons map[string]string) {
	left := maxExplained
	for _, j := range queue {
		next, changed := job.Explain(*j, reasons[j.Key])
		if changed && reasons[j.Key] != "" && left > 0 && ctx.Err() == nil {
			left--
			_ = p.seat.Replace(ctx, next, j.Change)
		}
	}
}

// survey returns the nodes that may host a sandbox, with their slots.
func (p *placer) survey(ctx context.Context, spec *events.SandboxSpec) ([]sandbox.Candidate, error) {
	if spec == nil || spec.Placement == nil {
		return nil, nil
	}

	maps.DeleteFunc(p.skipped, func(_ string, s skippedNode) bool { return time.Now().After(s.until) })
	nodes, err := p.Fleet.Matching(*spec.Placement)
	var ask []string
	for i, c := range nodes {
		if skipped, is := p.skipped[c.Node]; is {
			nodes[i] = skipped.Candidate
		} else if c.Closed == "" {
			ask = append(ask, c.Node)
		}
	}

	answers := p.Fleet.Survey(ctx, ask)
	for i, c := range nodes {
		if slots, answered := answers[c.Node]; answered {
			nodes[i] = sandbox.Candidate{Node: c.Node, Total: slots.Total, Free: slots.Free()}
		} else if c.Closed == "" && !c.Silent {
			nodes[i] = p.skip(sandbox.Candidate{Node: c.Node, Silent: true})
		}
	}

	return nodes, err
}

func (p *placer) skip(c sandbox.Candidate) sandbox.Candidate {
	p.skipped[c.Node] = skippedNode{c, time.Now().Add(skipFor)}
	return c
}

// place launches j, or returns why it waits. It keeps nodes up to date. An error holds for all jobs of the seat.
func (p *placer) place(ctx context.Context, j job.Record, spec *events.SandboxSpec, nodes []sandbox.Candidate) (why string, _ error) {
	if refused := refuseSpec(j, spec); refused != "" {
		return "", p.fail(ctx, j, job.NotStartedBecause, refused)
	}

	if p.seat.Taken(j.Conversation) { // launch checks that again, but would leave a slot unused
		return "", p.dequeue(ctx, j, func(j job.Record) job.Record { return job.Defer(j, utcNow()) })
	}

	if p.awaitsStop(j) {
		return "its earlier sandbox has not been stopped yet", nil
	}
	if spec.Placement != nil {
		if chosen, why := sandbox.Place(nodes, homeOf(j, spec)); chosen < 0 {
			return why, nil
		}
	}

	room, why := p.roomOf(ctx, j, spec)
	if why != "" {
		return why, context.Cause(ctx)
	}

	checkout, why, declined := p.checkoutOf(ctx, j, spec)
	if declined != nil {
		return "", p.fail(ctx, j, job.NotStartedReply, declined.Why)
	}
	if why != "" {
		return why, context.Cause(ctx)
	}

	if err := p.MayLaunch(ctx, p.handle()); err != nil { // the launch before may have filled a cap
		return "", err
	}
	if spec.Model != nil && room.Exhausted(events.Usage{}) { // not by a cap, since MayLaunch was asked later
		return "", p.overAllowance(ctx, j)
	}

	in, err := p.input(ctx, j)
	if errors.Is(err, events.ErrNotFound) {
		return "", p.fail(ctx, j, job.NotStarted, err.Error())
	}
	if err != nil {
		return "", err
	}

	in.Room = room
	in.Push = checkout.JobPush
	in.Subject = checkout.subject
	in.Checkpoint = checkout.checkpoint
	in.Stdin = checkout.before(in.Stdin)

	at := events.JobLaunch{ID: sandbox.NewID(), Node: p.ownNode(spec)}
	if spec.Placement != nil {
		at, in.Host, why = p.reserve(ctx, j, spec, nodes)
	} else if p.reusable(ctx, j, spec) {
		at = j.Sandbox
	}
	if why != "" || ctx.Err() != nil {
		return why, context.Cause(ctx)
	}

	in.Reseeded = j.Sandbox.Launch > 0 && at.ID != j.Sandbox.ID

	return "", p.launch(ctx, j, spec, at, in)
}

// awaitsStop reports whether the next launch of j has to wait for the stop of an earlier one. A launch that seems lost
// may still run, until it has gone unpolled for long enough.
func (p *placer) awaitsStop(j job.Record) bool {
	if len(j.Stop) == 0 || job.MayOverlap(j) {
		return false
	}

	return time.Since(j.Since) < sandbox.LostAfter(*j.Spec, p.Store.LeaseTTL())+p.Store.LeaseTTL()
}

// roomOf returns what a launch of j may use through its model proxy, or why j has to wait.
func (p *placer) roomOf(ctx context.Context, j job.Record, spec *events.SandboxSpec) (room budget.Headroom, why string) {
	if spec.Model == nil {
		return room, ""
	}

	const sharing = "another task of its sender is using their allowance"
	who := allowance.Parse(j.Baggage.Party).Who()
	if p.blocked[j.Baggage.Party] {
		return room, sharing
	}

	// Before the room is read, which then lacks no charge of a launch that has just ended.
	uncharged := slices.ContainsFunc(p.seat.Jobs(), func(other *job.Record) bool {
		cancelled := other.End != "" && other.Outcome == "" && len(other.Stop) > 0
		return (job.Runs(*other) || cancelled) && allowance.Parse(other.Baggage.Party).Who() == who
	})

	room, err := p.Room(ctx, j)
	switch {
	case err != nil:
		return room, err.Error()
	case room.Rationed && uncharged:
		p.blocked[j.Baggage.Party] = true
		return room, sharing
	}

	return room, ""
}

// homeOf returns the node on which the next launch of j could find the files of the last one, or "".
func homeOf(j job.Record, spec *events.SandboxSpec) string {
	if j.Sandbox.ID == "" || !sameFiles(spec, j.Spec) {
		return ""
	}

	return j.Sandbox.Node
}

// reserve asks one node after another for a slot, and returns why none had one.
func (p *placer) reserve(ctx context.Context, j job.Record, spec *events.SandboxSpec, nodes []sandbox.Candidate) (at events.JobLaunch, by events.Incarnation, why string) {
	for {
		chosen, why := sandbox.Place(nodes, homeOf(j, spec))
		if chosen < 0 {
			return at, "", why
		}

		at = events.JobLaunch{ID: sandbox.NewID(), Node: nodes[chosen].Node}
		if at.Node == j.Sandbox.Node && p.reusable(ctx, j, spec) {
			at.ID = j.Sandbox.ID
		}

		grant, err := p.Fleet.Reserve(ctx, sandbox.Ref{Seat: j.Handle, Job: j.ID(), ID: at.ID, Node: at.Node, Spec: *spec})
		switch {
		case err != nil || grant.Lacks != "":
			nodes[chosen] = p.skip(sandbox.Candidate{Node: at.Node, Closed: grant.Lacks, Silent: err != nil})
		case grant.By == "":
			nodes[chosen].Free = 0
		default:
			nodes[chosen].Free--
			return at, grant.By, ""
		}
	}
}

func (p *placer) fail(ctx context.Context, queued job.Record, lead, reason string) error {
	return p.dequeue(ctx, queued, func(j job.Record) job.Record { return job.Refuse(j, lead, reason, utcNow()) })
}

// overAllowance takes a job out of the queue because its party may spend nothing. It fails the job if its sender can be told
// so without a model, because stuck jobs would fill the share of open jobs that strangers have.
func (p *placer) overAllowance(ctx context.Context, queued job.Record) error {
	const why = "the allowance of this sender, or of all anonymous senders, is used up"
	if role, _ := p.Company().Role(p.handle()); role.Runner.Traits().Relays {
		return p.fail(ctx, queued, job.NotStarted, why)
	}

	return p.dequeue(ctx, queued, func(j job.Record) job.Record { return job.Stick(j, allowance.Prefix+why, utcNow()) })
}

// dequeue changes a job unless it has left the queue.
func (p *placer) dequeue(ctx context.Context, queued job.Record, change func(job.Record) job.Record) error {
	return p.update(ctx, queued.Key, func(j job.Record) (job.Record, bool, error) { return change(j), j.Queued, nil })
}

// launch records a launch, unless the job has left the queue, and starts it in the background. A slot that stays unused expires.
func (p *placer) launch(ctx context.Context, queued job.Record, spec *events.SandboxSpec, at events.JobLaunch, in sandbox.Input) error {
	release := p.seat.Occupy(queued.Key)
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	p.starts.Go(func() {
		defer cancel()
		select {
		case <-lasting.Done():
		case <-ctx.Done():
			retry.Sleep(lasting, startGrace)
		}
	})

	err := p.seat.WithFloor(ctx, queued.Conversation, func() error {
		return p.seat.Update(lasting, queued.Key, func(j job.Record) (job.Record, bool, error) {
			if p.seat.Taken(j.Conversation) {
				return job.Defer(j, utcNow()), j.Queued, nil
			}

			launched := job.Launch(j, at.ID, at.Node, utcNow())
			launched.Spec = spec
			launched.Push = in.Push

			return launched, j.Queued, nil
		})
	})

	j := p.seat.Get(queued.Key)
	recorded := job.Runs(j) && j.Sandbox.ID == at.ID
	if recorded {
		p.countLaunch(lasting, j) // before the next job asks for room in the budget
	}

	p.starts.Go(func() {
		defer release()
		defer cancel()
		if recorded {
			p.sendStart(lasting, j, in)
		}
	})

	return err
}
