package graph

import (
	"cmp"
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// build puts the fleet together from tenures and from the newest events by then. What it reads
// grows with the fleet, and not with its history.
func (p *pastFleet) build(ctx context.Context, now projections.Reader) error {
	newest, err := p.newest(ctx, now, projections.EventFilter{}, 1)
	if err != nil || len(newest) == 0 {
		return err
	}
	p.asOf.At = newest[0].At
	listed, err := p.roster(ctx, now)
	if err != nil {
		return err
	}
	if err := p.readSeats(ctx, now, listed); err != nil {
		return err
	}
	return p.readNodes(ctx, now)
}

// newest reads the newest events by then, the newest first.
func (p *pastFleet) newest(ctx context.Context, now projections.Reader, f projections.EventFilter, limit int) ([]events.Recorded, error) {
	page, err := now.Events(f, p.asOf.Position+1, limit)
	if err != nil {
		return nil, err
	}
	return p.deps.eventsAt(ctx, page.Items)
}

// roster reads the seats of the company's revision that was in force.
func (p *pastFleet) roster(ctx context.Context, now projections.Reader) (map[string]*events.RosterSeat, error) {
	listed := map[string]*events.RosterSeat{}
	found, err := p.newest(ctx, now, projections.EventFilter{Types: []string{"company-applied"}}, 1)
	if err != nil || len(found) == 0 {
		return listed, err
	}
	applied, _ := found[0].Event.(events.CompanyApplied)
	p.company = projections.Company{Revision: applied.Revision, Level: applied.Level}
	for _, s := range applied.Seats {
		listed[s.Handle] = &s
	}
	p.fleet.Seats = len(listed)
	return listed, nil
}

// readSeats finds who held each seat that there ever was.
func (p *pastFleet) readSeats(ctx context.Context, now projections.Reader, listed map[string]*events.RosterSeat) error {
	var seats []projections.Seat
	for more, after := true, ""; more; after = seats[len(seats)-1].Handle {
		page, err := now.Seats(projections.SeatFilter{}, after, projections.MaxPage)
		if err != nil || len(page.Items) == 0 {
			return err
		}
		seats, more = append(seats, page.Items...), page.More
	}
	newest, err := p.tenures(ctx, now, len(seats))
	if err != nil {
		return err
	}
	for _, s := range seats {
		held, known := newest[s.Handle]
		if !known {
			found, err := now.HolderAt(s.Handle, projections.AtPosition(p.asOf.Position))
			if err != nil {
				return err
			}
			held = found.Tenure
		}
		if held == nil && listed[s.Handle] == nil {
			continue // there was no such seat
		}
		then := projections.SeatThen(s.Handle, listed[s.Handle], held, p.asOf.Position)
		if then.Removed { // a removed seat keeps who it was
			then.AgentID, then.Title = s.AgentID, s.Title
		}
		if then.Holder != nil {
			p.fleet.Held++
		}

		if held != nil && !wasTakenOver(p.witnesses[held.Owner]) {
			p.witnesses[held.Owner] = *held
		}
		p.seats = append(p.seats, then)
	}
	return context.Cause(ctx)
}

// tenures reads the newest tenures by then, nil where it was over. It knows of most seats: one after
// the other they are found in a tenth of the time that it takes to look for that of each seat.
func (p *pastFleet) tenures(ctx context.Context, now projections.Reader, seats int) (map[string]*projections.Tenure, error) {
	newest := map[string]*projections.Tenure{}
	for read, before := 0, p.asOf.Position+1; read < 2*seats && len(newest) < seats && ctx.Err() == nil; {
		page, err := now.Tenures(projections.TenureFilter{}, before, projections.MaxPage)
		if err != nil {
			return nil, err
		}
		for _, t := range page.Items {
			p.scanned = t.Claimed
			p.lost[t.Owner] = max(p.lost[t.Owner], p.takenOver(t))
			if _, known := newest[t.Handle]; known {
				continue
			}
			newest[t.Handle] = nil
			if t.Ended == nil || t.Ended.Position > p.asOf.Position {
				newest[t.Handle] = &t
			}
		}
		if !page.More {
			break
		}
		read, before = read+len(page.Items), page.Items[len(page.Items)-1].Claimed
	}
	return newest, context.Cause(ctx)
}

// mark says whether the seat was paused, could not be torn down, or was being given up.
func (p *pastFleet) mark(now projections.Reader, s *projections.Seat) error {
	var failed error
	last := func(name string) uint64 {
		page, err := now.Events(projections.EventFilter{Handle: s.Handle, Types: []string{name}}, p.asOf.Position+1, 1)
		if failed = cmp.Or(failed, err); len(page.Items) == 0 {
			return 0
		}
		return page.Items[0]
	}
	if at := last("seat-paused"); at > 0 && at > last("seat-resumed") {
		s.Paused = &projections.Paused{Position: at}
	}
	if s.Holder == nil {
		return failed
	}
	if at := last("seat-unproven"); at > s.Holder.Claimed && at > last("seat-proven") {
		s.Unproven = &projections.Unproven{Position: at}
	}
	if at := last("handoff-quiesced"); at > s.Holder.Claimed && at > last("handoff-abandoned") {
		s.Handoff = &projections.Saga{Step: projections.SagaStep(events.StepQuiesced)}
	}
	return failed
}

// readNodes puts each node's presence together.
func (p *pastFleet) readNodes(ctx context.Context, now projections.Reader) error {
	fleet, err := now.Fleet()
	if err != nil {
		return err
	}
	held := map[string]int{}
	for _, s := range p.seats {
		if s.Holder != nil {
			held[s.Holder.NodeID()]++
		}
	}
	about := make([][]uint64, len(fleet.Nodes))
	for i, known := range fleet.Nodes {
		for name, limit := range map[string]int{"node-claimed": 1, "node-reported": 1, "node-released": 1, "node-fenced": maxFences} {
			page, err := now.Events(projections.EventFilter{Node: known.ID, Types: []string{name}}, p.asOf.Position+1, limit)
			if err != nil {
				return err
			}
			about[i] = append(about[i], page.Items...)
		}
		slices.Sort(about[i])
	}
	logs, err := p.deps.eachAt(ctx, about)
	if err != nil {
		return err
	}
	for i, known := range fleet.Nodes {
		n := projections.NodeThen(slices.DeleteFunc(logs[i], func(r events.Recorded) bool { return events.NodeIn(r.Subject) != known.ID }))
		if n.Holder == nil {
			continue
		}
		n.SeatsHeld = held[n.ID]
		if known.Removed != nil && known.Removed.Position <= p.asOf.Position {
			n.Removed = known.Removed
		}
		p.fleet.Nodes = append(p.fleet.Nodes, n)
	}
	return p.judge(ctx, now)
}

// eachAt reads the events of several lists together.
func (d *Deps) eachAt(ctx context.Context, lists [][]uint64) ([][]events.Recorded, error) {
	all, err := d.eventsAt(ctx, slices.Concat(lists...))
	if err != nil {
		return nil, err
	}
	found := make([][]events.Recorded, len(lists))
	for i, list := range lists {
		found[i], all = all[:len(list):len(list)], all[len(list):]
	}
	return found, nil
}

// maxFences is among how many events of one type that a node wrote the one about itself is: it may
// have fenced other nodes.
const maxFences = 8

// judge says which processes were alive then: those that wrote later or live now. A process was not
// if a seat of it had been taken over by then, and it wrote nothing after that.
func (p *pastFleet) judge(ctx context.Context, now projections.Reader) error {
	around := make([][]uint64, len(p.fleet.Nodes))
	for i, n := range p.fleet.Nodes {
		if p.lives[n.Holder.Owner] = p.deps.Leases.Liveness(n.Holder.Owner); p.lives[n.Holder.Owner] == events.Live {
			continue
		}
		f := projections.EventFilter{Node: n.ID}
		later, err := now.EventsBehind(f, p.asOf.Position, maxFences)
		if err != nil {
			return err
		}
		byThen, err := now.Events(f, p.asOf.Position+1, maxFences)
		if err != nil {
			return err
		}
		around[i] = slices.Concat(byThen.Items, later.Items)
	}
	logs, err := p.deps.eachAt(ctx, around)
	if err != nil {
		return err
	}
	for i, n := range p.fleet.Nodes {
		owner, wrote := n.Holder.Owner, uint64(0)
		for _, r := range logs[i] {
			if r.Meta.Source == owner {
				wrote = max(wrote, r.Seq)
			}
		}
		switch {
		case p.lives[owner] == events.Live:
		case wrote > p.asOf.Position:
			p.lives[owner] = events.Live
		default:
			if p.lives[owner], err = p.lapsed(now, n, wrote); err != nil {
				return err
			}
		}
	}
	return nil
}

// takenOver is where another process had claimed the tenure's seat over it by then, 0 if none had.
func (p *pastFleet) takenOver(t projections.Tenure) uint64 {
	if t.Ended == nil || t.Ended.End != projections.EndLapsed || t.Ended.Position > p.asOf.Position {
		return 0
	}
	// The node's presence and its patient seats outlast its pulse.
	if t.Ended.Reason == string(events.ReasonPulseLost) && laterOf(p.asked, p.asOf.At).Sub(t.Ended.At) < p.deps.LeaseTTL {
		return 0
	}

	return t.Ended.Position
}

// lapsed looks for a takeover from the node's process behind the last event that it wrote: a process
// that froze may have come back. Its tenures are the newest of its node, and mostly all were seen already.
func (p *pastFleet) lapsed(now projections.Reader, n projections.Node, wrote uint64) (events.Liveness, error) {
	if p.lost[n.Holder.Owner] > wrote {
		return events.Lapsed, nil
	}
	more := n.Holder.Claimed < p.scanned
	for before := p.asOf.Position + 1; more; {
		page, err := now.Tenures(projections.TenureFilter{Node: n.ID}, before, tenuresAtOnce)
		if err != nil {
			return events.LivenessUnknown, err
		}
		more = page.More
		for _, t := range page.Items {
			if t.Owner != n.Holder.Owner {
				return events.LivenessUnknown, nil
			}
			if p.takenOver(t) > wrote {
				return events.Lapsed, nil
			}
			before = t.Claimed
		}
	}
	return events.LivenessUnknown, nil
}

// tenuresAtOnce is how many tenures of a node are read at a time.
const tenuresAtOnce = 100
