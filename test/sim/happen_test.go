package sim_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/test/sim"
)

// happen does what the step says, and sees to its end.
func (w *world) happen(s sim.Step) {
	p := w.nodes[s.Node]
	switch s.Do {
	case sim.Write, sim.Take, sim.Reply, sim.Outage, sim.Erase:
		w.stepIn(s)
	case sim.Request:
		w.request(s)
	case sim.Archive:
		w.disturbArchive(s)
	case sim.Hide:
		w.hide(s)
	case sim.Reveal:
		w.reveal(s)
	case sim.Build:
		w.builds.old[s.Node] = s.How == "old"
	case sim.Upgrade:
		w.upgrade()
	case sim.Expel:
		w.ask(s.Do, operation.RemoveNode{Node: s.Node})
	case sim.Join:
		if p == nil || !p.running() {
			w.boot(s.Node)
			if s.How == "late" {
				w.nodes[s.Node].Conn.Faults.LandLate(events.StreamFleet, w.f.Subjects.Tenure(events.NodeLease(s.Node)), 50, 2*time.Second)
			}
		}
	case sim.Move, sim.Release, sim.Fence, sim.Pause:
		w.operate(s)
	case sim.Concurrency, sim.Cap, sim.Burst, sim.Interrupt, sim.Runs:
		w.converse(s)
	case sim.Failover:
		w.failovers[s.Seat] = s
		w.apply()
	case sim.Blackout:
		w.blackout(s.For)
	case sim.Calm:
		w.judge.Calm(time.Now().Add(s.For))
	case sim.Lull: // see recipient
	case sim.Drop:
		w.drop(s)
	case sim.Remove:
		w.removed[s.Seat]++
		w.apply()
		w.after(s.For, func() { w.removed[s.Seat] = max(0, w.removed[s.Seat]-1); w.apply() })
	case sim.Place:
		w.placed[s.Seat] = s.To
		w.apply()
		w.after(s.For, func() { delete(w.placed, s.Seat); w.apply() })
	case sim.Unreadable:
		w.unreadable(s)
	case sim.Foreign:
		w.intrude(s)
	case sim.Holds:
		lease, err := w.f.Op.Lease(w.ctx, events.SeatLease(s.Seat))
		if err != nil || p == nil || lease.Status != aggregates.LeaseHeld || lease.Owner != p.Self {
			w.fault("%s does not hold %s: %+v (%v)", s.Node, s.Seat, lease, err)
		}
		if s.How != "" && w.judge.Quick(s.Seat, lease.Epoch) != (s.How == "quick") {
			w.fault("the tenure of %s is not %s", s.Seat, s.How)
		}
	case sim.Turns:
		w.plans.add(s.Seat, trouble{s.How, s.For}, s.Times)
	case sim.Wall:
		if p != nil {
			p.wire.jump(s.For)
		} else if s.Node == "" {
			w.f.Conn.StepClock(s.For)
		}
	default:
		if s.Node == "" {
			lease, _ := w.f.Op.Lease(w.ctx, events.SeatLease(s.Seat))
			s.Node = lease.Owner.NodeID()
			p = w.nodes[s.Node]
		}
		if p != nil && p.running() {
			w.befall(p, s)
		}
	}
}

// befall does something to a process that runs.
func (w *world) befall(p *process, s sim.Step) {
	st, filter := w.writesTo(s.Stream)
	faults := p.Conn.Faults
	switch s.Do {
	case sim.Crash:
		p.crashedInPlace = s.How == "in-place"
		p.kill()
		w.after(s.For, func() { w.revive(s.Node) })
	case sim.Leave:
		w.acts.Go(func() { p.gate.wait(); _ = p.Stop() })
		w.after(s.For, func() { w.revive(s.Node) })
	case sim.Stop:
		if !p.stopped {
			p.everFrozen.Store(true)
			p.halt(s.How == "uncounted")
			w.after(s.For, func() { p.wake() })
		}
	case sim.Cut:
		p.cut(+1)
		w.after(s.For, func() { p.cut(-1) })
	case sim.Stale:
		p.stale(+1)
		w.after(s.For, func() { p.stale(-1) })
	case sim.Slow, sim.Behind:
		slow := p.wire.delay
		switch {
		case s.Do == sim.Behind:
			slow = faults.Lag
		case s.How == "answer":
			slow = p.wire.tarry
		}
		slow(s.For)
		w.after(time.Duration(s.Times)*time.Second, func() { slow(0) })
	case sim.Lose:
		if s.How == "write" {
			faults.DropWrite(st, filter, s.Times)
		} else {
			faults.DropAnswer(st, filter, s.Times)
		}
	case sim.Late:
		faults.LandLate(st, filter, s.Times, s.For)
	case sim.Busy:
		faults.Refuse(st, filter, s.Times, events.ErrBusy)
	case sim.Up, sim.Down:
		p.mu.Lock()
		for range s.Times {
			p.trouble[s.Do] = append(p.trouble[s.Do], trouble{s.How, s.For})
		}
		p.mu.Unlock()
	case sim.Cordon:
		w.ask(s.Do, operation.CordonNode{Node: s.Node, On: true})
		w.after(s.For, func() { w.uncordon(p) })
	case sim.Drain:
		w.ask(s.Do, operation.DrainNode{Node: s.Node, Deadline: s.For})
		w.after(2*s.For, func() { w.uncordon(p) })
	default:
		panic(fmt.Sprintf("nobody does %q", s.Do))
	}
}

// intrude lets an outsider publish what a broker's acknowledgement looks like where a
// sender directed it.
func (w *world) intrude(s sim.Step) {
	subjects, lease := w.f.Subjects, events.SeatLease(s.Seat)
	for i := range s.Times {
		var on []string
		switch events.Stream(s.Stream) {
		case events.StreamFleet:
			all := []string{subjects.Tenure(lease), subjects.Renewal(lease), subjects.Host(s.Seat), subjects.Handoff(s.Seat)}
			on = all[i%len(all):][:1]
		case events.StreamCursor:
			on = []string{subjects.Cursor(s.Seat, events.Inbox)}
		case events.StreamMail:
			on = []string{subjects.Mail(s.Seat, events.Inbox)}
		case events.StreamMemories:
			all := []string{subjects.MemoryTenure(s.Seat), subjects.MemoryRow(s.Seat, events.NewRowID(events.KindSkill, "skill 0"))}
			on = all[i%len(all):][:1]
		case events.StreamWork: // where mail to come will have its record
			for _, seat := range w.script.Seats {
				on = append(on, subjects.Work(seat, fmt.Sprint("m", w.letters+1+i)))
			}
		default:
			on = []string{subjects.Dead(s.Seat, events.Digest(fmt.Sprint(i)))}
		}
		for _, subject := range on {
			x := events.Write{Subject: subject, Data: []byte(`{"stream":"MAIL","seq":7}`)}
			if _, err := w.f.Conn.Stream(events.Stream(s.Stream)).Append(w.ctx, x); err != nil && !errors.Is(err, events.ErrExists) {
				w.fault("a foreign message under %s was not stored: %v", subject, err)
			}
		}
	}
}

// ask lets an operator want something of the fleet, by way of any node. It may take its time,
// or be refused.
func (w *world) ask(verb sim.Verb, op operation.Operation, onSuccess ...func(graph.Done)) {
	if p := w.nextAsked(); p != nil {
		by := p.Up().Operator()
		w.acts.Go(func() {
			done, err := by.Operate(w.ctx, byScript, op)
			w.answered(verb, err)
			if err != nil {
				return
			}
			for _, f := range onSuccess {
				f(done)
			}
		})
	}
}

// nextAsked returns the running processes in turn, or nil if there is none.
func (w *world) nextAsked() *process {
	var up []*process
	for _, id := range slices.Sorted(maps.Keys(w.nodes)) {
		if p := w.nodes[id]; p.Up() != nil && p.running() {
			up = append(up, p)
		}
	}
	if len(up) == 0 {
		return nil
	}

	w.asked++

	return up[w.asked%len(up)]
}

// answered counts what operators asked for and got.
func (w *world) answered(verb sim.Verb, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil {
		w.granted[verb]++
	}
}

var byScript = operation.Act{Actor: "ops", Reason: "as the script says"}

// uncordon insists: a fleet of cordoned nodes comes to no rest.
func (w *world) uncordon(p *process) {
	w.acts.Go(func() {
		for p.running() {
			if n := p.Up(); n != nil {
				if _, err := n.Operator().Operate(w.ctx, byScript, operation.CordonNode{Node: p.ID}); err == nil {
					return
				}
			}
			w.f.Advance(time.Second)
		}
	})
}

// revive starts a node that is down, once what ran there before has ended.
func (w *world) revive(id string) {
	p := w.nodes[id]
	switch {
	case !p.running():
		w.boot(id)
	case !p.dead.Load():
		select {
		case <-p.Ended():
			w.boot(id)
		default:
			w.after(time.Second, func() { w.revive(id) })
		}
	}
}

// operate does what an operator wants of a seat.
func (w *world) operate(s sim.Step) {
	switch s.Do {
	case sim.Fence:
		lease := events.SeatLease(s.Seat)
		now, err := w.f.Op.Lease(w.ctx, lease)
		if err == nil && now.Status == aggregates.LeaseHeld {
			_, err = w.f.Op.Fence(w.ctx, lease, now.Epoch, "as the script says", "ops")
			w.answered(s.Do, err)
		}
	case sim.Pause:
		_, err := w.f.Op.Pause(w.ctx, s.Seat, s.How == "turn", "as the script says", "ops")
		w.answered(s.Do, err)
		w.after(s.For, func() { _, _ = w.f.Op.Resume(w.ctx, s.Seat, "as the script says", "ops") })
	case sim.Release:
		w.ask(s.Do, operation.ReleaseSeat{Handle: s.Seat})
	default:
		w.ask(s.Do, operation.MoveSeat{Handle: s.Seat, To: s.To})
	}
}

// kill ends a process as SIGKILL does: nothing of it reaches anybody any more.
func (p *process) kill() {
	p.dead.Store(true)
	p.Kill()
	p.free()
}

// halt makes a process stand still; its clocks show nothing of it until it wakes.
func (p *process) halt(uncounted bool) {
	p.stopped, p.uncounted = true, uncounted
	p.gate.set(true)
	p.Clock.Pause()
}

// wake lets it go on.
func (p *process) wake() {
	if !p.stopped {
		return
	}
	if p.uncounted {
		p.w.judge.Napped(p.Self, time.Now())
		p.Clock.Resume()
	} else {
		p.Clock.Wake()
	}
	p.stopped = false
	p.gate.set(false)
}

// free lets what is left of a dead process run out.
func (p *process) free() {
	p.Clock.Wake()
	p.gate.set(false)
	p.stopped = false
	p.Conn.Faults.Deafen(false)
	p.wire.delay(0)
	p.wire.tarry(0)
}

func (p *process) cut(by int) {
	if p.cuts = max(0, p.cuts+by); !p.dead.Load() {
		p.Conn.Faults.CutOff(p.cuts > 0)
	}
}

func (p *process) stale(by int) {
	if p.stales = max(0, p.stales+by); !p.dead.Load() {
		p.Conn.Faults.Deafen(p.stales > 0)
		p.wire.lag(p.stales > 0)
	}
}

// heal ends everything that befell a process.
func (p *process) heal() {
	if p.dead.Load() {
		return
	}
	p.wake()
	p.cuts, p.stales = 0, 0
	p.rejects.Store(0)
	p.cut(0)
	p.stale(0)
	p.wire.delay(0)
	p.Conn.Faults.Lag(0)
	p.wire.tarry(0)
	p.mu.Lock()
	clear(p.trouble)
	p.mu.Unlock()
	p.w.uncordon(p)
}

// line is something that was said, and when.
type line struct {
	at   time.Time
	text string
}

func (w *world) note(text string) { w.notes = append(w.notes, line{time.Now(), text}) }

// story is what happened and what the processes logged, in order.
func (w *world) story() []string {
	lines := slices.Concat(w.notes, w.service.lines)
	for _, p := range w.all {
		for _, r := range p.Log.All("") {
			var text strings.Builder
			fmt.Fprintf(&text, "%s %v %s", p.Self, r.Level, r.Name)
			for _, key := range r.Keys() {
				fmt.Fprintf(&text, " %s=%s", key, r.Attrs[key])
			}
			lines = append(lines, line{r.At, text.String()})
		}
	}
	slices.SortStableFunc(lines, func(a, b line) int { return a.at.Compare(b.at) })
	told := make([]string, len(lines))
	for i, l := range lines {
		told[i] = l.at.UTC().Format("15:04:05.000") + " " + l.text
	}
	return told
}
