package sim_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
	"github.com/seat-tenure/tenure/test/sim"
)

// How a fleet has to come to rest once nothing befalls it any more.
const (
	// restWithin bounds how long it may take until every seat is held once, all mail
	// is done with, and nothing moves any more for as long as restFor. Time in which
	// the agents work off a backlog counts against workWithin instead: the lengths of
	// their turns are drawn, and say nothing about the fleet.
	restWithin = 3 * time.Minute
	workWithin = 10 * time.Minute
	stallAfter = time.Minute // longer than any drawn turn
	restFor    = 30 * time.Second
	tick       = 500 * time.Millisecond
)

// world is a fleet to which a script happens. All but what it hands to the
// processes belongs to the driver's goroutine.
type world struct {
	script   sim.Script
	began    time.Time
	f        *seattest.Fleet
	judge    *sim.Judge
	service  *service
	builds   builds
	plans    *plans
	triggers *triggers
	ctx      context.Context
	parts    sync.WaitGroup // followers and inboxes, until ctx ends
	acts     sync.WaitGroup // what operators asked for
	boxes    sandboxtest.Fake

	nodes   map[string]*process // the newest of each id
	all     []*process
	removed map[string]int
	placed  map[string]string
	due     []event
	letters int
	asked   int // how often operators asked for something
	notes   []line

	postures      postures
	failovers     map[string]sim.Step // the newest, by seat
	timeline      timeline
	conversations conversations
	people        people
	team          team
	archiving     archiving
	erased        sync.Map // has the positions that nodes have erased
	expelled      sync.Map // has the ids of removed nodes
	hidden        sync.Map // has the positions that MAIL's leader skips, and whether a node has called each gone
	flushes       []func() // each tells the judges what has landed in one stream; set before the first node starts

	mu      sync.Mutex
	history map[events.Stream][]events.Message // guarded by mu
	faults  []string                           // the judge's apart; guarded by mu
	granted map[sim.Verb]int                   // what operators asked for and got; guarded by mu
}

// event is something the driver does at its time.
type event struct {
	at time.Time
	do func()
}

// outcome is what a script came to.
type outcome struct {
	faults  []string
	tally   sim.Tally
	granted map[sim.Verb]int // what operators asked for and got
	rested  time.Duration    // how long it took to come to rest
	log     []string         // what happened and what the processes logged, if something is wrong
}

// play lets a script happen, inside the bubble of t.
func play(t *testing.T, s sim.Script) outcome {
	ctx, end := context.WithCancel(context.WithoutCancel(t.Context()))
	w := &world{
		script: s, began: time.Now(), f: seattest.New(t, s.TTL), judge: sim.NewJudge(s.TTL), plans: &plans{next: map[string][]trouble{}, over: make(chan struct{})}, ctx: ctx,
		nodes: map[string]*process{}, removed: map[string]int{}, placed: map[string]string{}, failovers: map[string]sim.Step{},
		history: map[events.Stream][]events.Message{}, granted: map[sim.Verb]int{},
		conversations: conversations{concurrency: map[string]int{}, caps: map[string]int{}},
	}
	w.service = newService()
	w.team.requests = map[string]*teamRequest{}
	w.people.workspace = newWorkspace(w.service)
	w.triggers = newTriggers(t, s.Seed, w.people.workspace)
	w.openDesks()
	w.archiving.key = archivetest.Key(t)

	defer func() {
		w.heal()
		w.acts.Wait()
		end()
		w.parts.Wait()
	}()
	for _, st := range []events.Stream{events.StreamFleet, events.StreamCursor, events.StreamWork, events.StreamDead, events.StreamMemories} {
		w.watch(st)
	}
	w.watch(events.StreamMail)
	w.boxes.Run = runSandbox
	w.chooseLevel(t)
	w.apply()
	start := time.Now()
	for _, id := range s.Nodes {
		w.boot(id)
	}
	w.plan(start, s.Steps...)
	w.at(start.Add(s.Mail), w.send)
	w.planBackup()
	well := w.until(start.Add(s.For))
	w.heal()
	if well {
		w.rest()
	}
	rested := time.Since(start) - s.For

	if well {
		w.checkErased()
		w.checkAlarms()
	}
	if len(w.found()) == 0 {
		w.checkRequests()
		w.checkPulses()
	}
	out := outcome{faults: w.verdict(), tally: w.judge.Tally(), rested: rested}
	_, out.tally.Posts = w.checkTriggers()
	w.mu.Lock()
	out.granted = maps.Clone(w.granted)
	w.mu.Unlock()
	if len(out.faults) > 0 {
		out.log = w.story()
	}
	return out
}

// watch tells the judge what lands in a stream, and keeps it for the audit. It misses nothing: a cursor's
// record is replaced as soon as the seat's next holder writes one.
func (w *world) watch(st events.Stream) {
	var mu sync.Mutex
	var landed []events.Message // guarded by mu
	news := make(chan struct{}, 1)
	w.f.Conn.Tell(st, func(m events.Message) {
		w.timeline.add(m)
		if st == events.StreamMail { // at once, because its turn may begin before landed has it
			mail, _ := events.DecodeMail(w.f.Subjects, m)
			w.conversations.mail.Store(m.Seq, storedMail{mail, time.Now()})
		}
		mu.Lock()
		defer mu.Unlock()
		landed = append(landed, m)
		select {
		case news <- struct{}{}:
		default:
		}
	})

	var telling sync.Mutex // keeps the batches in order
	flush := func() {
		telling.Lock()
		defer telling.Unlock()

		mu.Lock()
		batch := landed
		landed = nil
		mu.Unlock()

		w.landed(st, batch)
	}
	w.flushes = append(w.flushes, flush)

	w.parts.Go(func() {
		for {
			select {
			case <-w.ctx.Done():
				return
			case <-news:
				flush()
			}
		}
	})
}

// flush tells the judges of all that has landed, also in this very moment.
func (w *world) flush() {
	for _, flush := range w.flushes {
		flush()
	}
}

func (w *world) landed(st events.Stream, batch []events.Message) {
	w.mu.Lock()
	w.history[st] = append(w.history[st], batch...)
	w.mu.Unlock()
	for _, msg := range batch {
		if msg.Foreign() {
			continue
		}
		if st == events.StreamMail {
			if m, err := events.DecodeMail(w.f.Subjects, msg); err == nil {
				w.judge.Mailed(m, msg.Seq, time.Now())
				w.service.mailed(m, msg.Seq, time.Now())
				w.triggerMailed(m, msg.Seq)
				w.team.mailed(m, msg.Seq)
			}
			continue
		}
		r, err := events.Decode(w.f.Subjects, msg)
		if err != nil {
			w.fault("%s has what nobody can read: %v", st, err)
			continue
		}
		if e, is := r.Event.(events.CompanyApplied); is {
			w.revised(e)
		}
		if e, is := r.Event.(events.NodeRemoved); is {
			w.expelled.Store(e.Node, true)
		}
		w.checkLevel(r)
		w.triggers.logged(r.Event)
		w.team.logged(r.Event)
		w.service.logged(r.Event, time.Now())
		w.judge.Logged(r, time.Now())
	}
}

func (w *world) fault(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.faults = append(w.faults, fmt.Sprintf(format, args...))
}

// found is what is wrong so far. Everything that can happen in this moment has.
func (w *world) found() []string {
	synctest.Wait()
	judged := w.judge.Look()
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Concat(w.faults, judged)
}

// at puts something in its place in time.
func (w *world) at(when time.Time, do func()) {
	i, _ := slices.BinarySearchFunc(w.due, when, func(e event, at time.Time) int {
		if e.at.After(at) {
			return 1
		}
		return -1
	})
	w.due = slices.Insert(w.due, i, event{when, do})
}

// plan lets steps happen at their times after start.
func (w *world) plan(start time.Time, steps ...sim.Step) {
	for _, step := range steps {
		w.at(start.Add(step.At), func() { w.note(step.String()); w.happen(step) })
	}
}

func (w *world) after(d time.Duration, do func()) { w.at(time.Now().Add(d), do) }

// until lets everything happen that is due before that time, and says whether all
// is well so far.
func (w *world) until(end time.Time) bool {
	for len(w.due) > 0 && w.due[0].at.Before(end) {
		next := w.due[0]
		w.due = w.due[1:]
		w.f.Advance(max(0, time.Until(next.at)))
		next.do()
		if len(w.found()) > 0 {
			return false
		}
	}
	w.f.Advance(max(0, time.Until(end)))
	return len(w.found()) == 0
}

// send sends mail to some seat, now and then under an id that was used before, or of
// a type that no turn is run on.
func (w *world) send() {
	draw := drawFor(w.script.Seed, "mail", w.letters)
	w.letters++
	w.decideJobs()
	w.cancelRequests()
	id := fmt.Sprint("m", w.letters)
	if draw.IntN(20) == 0 {
		id = fmt.Sprint("m", 1+draw.IntN(w.letters))
	}
	kind := events.TaskAssigned
	if draw.IntN(40) == 0 {
		kind = "news" // which runs no turn, and is parked
	}
	w.post(w.recipient(draw), id, kind, []string{"", "c1", "c2"}[draw.IntN(3)])
	w.after(w.script.Mail/2+time.Duration(draw.Int64N(int64(w.script.Mail))), w.send)
}

func (w *world) post(seat, id, kind, conversation string) {
	w.store(events.Mail{
		Handle: seat, Mailbox: events.Inbox, ID: id, Type: kind, Time: time.Now(), Data: []byte(`"work"`), Conversation: conversation,
	})
}

func (w *world) store(m events.Mail) {
	if seq, err := w.f.Op.Send(w.ctx, m); err != nil {
		w.fault("mail %s to %s was not stored: %v", m.ID, m.Handle, err)
	} else {
		w.judge.Sent(m.Handle, m.ID, seq, time.Now())
	}
}

// apply makes the company what it is to be now.
func (w *world) apply() {
	w.people.connected = w.upgraded()
	roster := []events.RosterSeat{{Handle: person}}
	for _, seat := range w.script.Seats {
		if w.removed[seat] == 0 {
			roster = append(roster, events.RosterSeat{Handle: seat, Node: w.placed[seat]})
		}
	}
	if err := nodetest.ApplyWith(w.ctx, w.f, w.integrationKeys()+w.archiveKeys(), w.roleKeys, roster...); err != nil {
		w.fault("apply the company: %v", err)
	}
}

// roleKeys describes a seat's role. Most seats reflect. The judge of memories knows one for each seat.
func (w *world) roleKeys(seat string) string {
	if seat == person {
		return "kind: human"
	}
	if sim.InTeam(seat) {
		return teamKeys(seat)
	}
	keys := "runner: {exec: [simulated]}, memory: {scope: seat}" + w.jobKeys(seat) + w.conversationKeys(seat) + w.failoverKeys(seat) + w.takingKeys(seat)
	if i := slices.Index(w.script.Seats, seat); i%2 == 0 || i >= busySeats {
		keys += ", learning: {by: runner}"
	}
	return keys + w.triggerKeys(seat)
}

// heal makes all well: what was begun ends, and what was taken away comes back.
func (w *world) heal() {
	w.due = nil
	w.plans.drop()
	w.triggers.heal()
	w.archiving.heal()

	for _, p := range w.all {
		p.heal()
	}
	w.retireOldBuilds()
	w.postures.healed = true
	clear(w.placed)
	clear(w.removed)
	for seat := range w.conversations.caps {
		w.liftCap(seat)
	}
	w.apply()
	for _, seat := range w.script.Seats {
		if _, err := w.f.Op.Resume(w.ctx, seat, "all is well", "ops"); err != nil {
			w.fault("resume %s: %v", seat, err)
		}
	}
}

// rest waits until the fleet has come to rest.
func (w *world) rest() {
	began, still := time.Now(), time.Now()
	edges := -1
	var worked time.Duration
	for {
		for _, id := range slices.Sorted(maps.Keys(w.nodes)) {
			switch {
			case w.nodes[id].running():
			case w.isExpelled(id):
				delete(w.nodes, id)
			default:
				w.boot(id)
			}
		}
		w.decideJobs()
		w.cancelRequests()
		w.f.Advance(tick)
		if len(w.found()) > 0 {
			return
		}
		why := w.unsettled()
		if n := w.judge.Tally().Edges; why != "" || n != edges {
			still, edges = time.Now(), n
		}
		if time.Since(still) >= restFor {
			return
		}
		if w.unheld() == "" && w.judge.Working(time.Now().Add(-stallAfter)) {
			worked += tick
		}
		if time.Since(began)-worked > restWithin || worked > workWithin {
			if why == "" {
				why = "FLEET does not come to rest: it ends with " + w.lately()
			}
			w.fault("%v after all was well again, with %v of work on the backlog: %s", time.Since(began), worked, why)
			return
		}
	}
}

// unheld describes a seat that does not have exactly the holder that the log names, or returns "".
func (w *world) unheld() string {
	for _, seat := range w.script.Seats {
		var holders []*process
		for _, p := range w.nodes {
			if p.running() && slices.Contains(p.Held(), seat) {
				holders = append(holders, p)
			}
		}
		if len(holders) != 1 {
			return fmt.Sprintf("%d nodes hold %s", len(holders), seat)
		}
		lease, err := w.f.Op.Lease(w.ctx, events.SeatLease(seat))
		if err != nil || lease.Status != aggregates.LeaseHeld || lease.Owner != holders[0].Self {
			return fmt.Sprintf("%s holds %s, and the log says %+v (%v)", holders[0].Self, seat, lease, err)
		}
		if w.judge.Quick(seat, lease.Epoch) != w.quick(seat) {
			return fmt.Sprintf("the tenure of %s is not as quick or patient as its role", seat)
		}
	}
	return ""
}

// unsettled says what the fleet still has to do.
func (w *world) unsettled() string {
	if why := cmp.Or(w.unheld(), w.lingering(), w.uncancelled()); why != "" {
		return why
	}
	if id, _ := w.checkTriggers(); id != "" {
		return id + " has no post"
	}
	if open := w.judge.OpenJobs(); len(open) > 0 {
		return fmt.Sprintf("%d jobs are open; %s of %s is %s", len(open), open[0].ID(), open[0].Handle, open[0].State)
	}
	if live := w.boxes.Live(); len(live) > 0 {
		return fmt.Sprintf("the sandbox of %s is left", live[0].Job)
	}
	if n := w.judge.Waiting(); n > 0 {
		return fmt.Sprintf("%d mails wait", n)
	}
	if w.unarchived() {
		return "FLEET has calls that are not archived"
	}

	return strings.Join(w.service.owed(), "; ")
}

// lately names the newest events of FLEET.
func (w *world) lately() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var names []string
	for _, msg := range slices.Backward(w.history[events.StreamFleet]) {
		if name := msg.Header.Get(events.HeaderType); !strings.HasSuffix(name, "-renewed") && len(names) < 6 {
			names = append(names, name)
		}
	}
	slices.Reverse(names)
	return strings.Join(names, ", ")
}
