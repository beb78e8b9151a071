package turn

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// laneRun is one run of a lane. Its goroutine owns it until it is among the results.
type laneRun struct {
	*lane.Run
	box     *mailbox // see forRun
	release []func() // of the limits

	batch   batch
	v       disposition
	missing bool // the log lacks its first message
}

// forRun returns a mailbox of its own for a run on the mail of b. It shares only the seat's cursor and gate with b.
func (b *mailbox) forRun(r *lane.Run) *mailbox {
	return &mailbox{worker: b.worker, mail: b.mail, m: b.m, gate: b.gate, node: b.node, run: r, due: map[uint64]time.Time{}}
}

// start starts all runs that may start now.
func (l *lanes) start() {
	b, g := l.inbox, l.gate()
	b.narrowed = time.Time{}
	for {
		next := l.table.Next(time.Now(), g)
		if next == nil {
			break
		}
		r := &laneRun{Run: next}
		if next.Kind.Places() && !l.reserve(r) {
			g.Turns, b.narrowed = false, time.Now().Add(readAgain)
			continue
		}
		if next.Kind != lane.Post && !b.gate.enter() {
			r.free()
			break
		}
		l.table.Start(next)
		l.prepare(r)
		go l.run(r)
	}
	if b.narrowed.IsZero() {
		l.limit.Store(nil)
	}
}

// reserve reports whether all limits have room for the run.
func (l *lanes) reserve(r *laneRun) bool {
	main := l.inbox.main
	running, _ := l.table.Running()
	for _, limit := range main.worker.Limits {
		release, ok := limit.Reserve(main.seat(), running)
		if !ok {
			r.free()
			l.limit.Store(&limit.Name)
			return false
		}
		if release != nil {
			r.release = append(r.release, release)
		}
	}
	return true
}

func (r *laneRun) free() {
	for _, release := range r.release {
		release()
	}
}

// prepare hands the run what its lane has kept.
func (l *lanes) prepare(r *laneRun) {
	from := l.inbox.main
	if len(r.Mail) > 0 {
		from = l.boxOf(r.Mail[0])
	}
	r.box = from.forRun(r.Run)
	if len(r.Mail) > 0 {
		if regular, early := from.early[r.Mail[0].Seq]; early {
			r.box.early = map[uint64]time.Time{r.Mail[0].Seq: regular}
		}
	}

	b, s := r.box, l.idle[r.Key]
	delete(l.idle, r.Key)
	if b.posts, b.patience = s.posts, s.patience; r.Kind == lane.Post {
		l.table.SetPost(r.Key, time.Time{})
	}
	// This node's copy of the ledger may lack what was done a moment ago, and a turn on other mail may have answered this one.
	doubtful := func(m *lane.Mail) bool { return l.recent.has(m.ID) || len(from.worker.keys(events.Mail{ID: m.ID})) > 1 }
	if !from.level.at.IsZero() && !slices.ContainsFunc(r.Mail, doubtful) {
		b.level = level{timing.Later(from.level.at, l.recent.since), from.level.read}
	}
}

// run is the goroutine of a run. drain waits for it.
func (l *lanes) run(r *laneRun) {
	growStack(0)
	ctx, done := l.inbox.watched(l.life)
	if r.Kind == lane.Post {
		r.v = r.box.deliver(ctx)
	} else {
		if r.v = r.gather(ctx); r.v == proceed {
			r.v = r.box.worker.handle(ctx, r.box, r.batch)
		}
		r.box.gate.leave()
	}
	r.free()
	done()
	l.mu.Lock()
	l.results = append(l.results, r)
	l.mu.Unlock()
	poke(l.inbox.wake)
}

// growStack has the runtime enlarge the stack to what a turn needs, 64 kB, while it is nearly empty and so cheap to copy.
// Otherwise it doubles several times, deep in the turn. The call must have room for the array, but with 0 never fills it.
//
//go:noinline
func growStack(i int) byte {
	if i == 0 {
		return 0
	}

	var frame [40 << 10]byte
	frame[i] = 1
	return frame[len(frame)-i]
}

// gather makes a batch of the run's mail.
func (r *laneRun) gather(ctx context.Context) disposition {
	var g *gathering
	for _, m := range r.Mail {
		msg, found, err := r.message(ctx, m)
		switch {
		case err != nil:
			r.box.log().Warn(logMailUnread, "mail_seq", m.Seq, keyErr, err)
			return postponed
		case !found && g == nil:
			r.missing = true
			return held
		case !found: // it is looked after when it comes first
		case g == nil:
			if g = (&gathering{batch: batch{msgs: []events.Message{msg}}, shut: true}); len(r.Mail) > 1 {
				g = r.box.gathering(msg)
			}
		default:
			g.take(ctx, msg)
		}
		if g.full() {
			break
		}
	}
	r.batch = g.ordered()
	return proceed
}

func (r *laneRun) message(ctx context.Context, m *lane.Mail) (msg events.Message, found bool, err error) {
	if m.Message != nil {
		return *m.Message, true, nil
	}
	return r.box.reread(ctx, m.Seq)
}

// collect takes in the runs that have ended.
func (l *lanes) collect(ctx context.Context) {
	l.mu.Lock()
	results := l.results
	l.results = nil
	l.mu.Unlock()
	var seen [ended + 1]*mailbox
	for _, r := range results {
		if seen[r.v] = l.inbox.main; len(r.Mail) > 0 {
			seen[r.v] = l.boxOf(r.Mail[0])
		}
		l.finish(r)
		l.inbox.narrowed, l.inbox.state.LastTurn = time.Time{}, time.Now()
	}
	if seen[ended] != nil {
		l.end(errDetached)
	}
	for v, box := range seen { // once for all: it may ask the broker
		if box != nil && !l.inbox.state.Stopping {
			l.inbox.apply(ctx, box, disposition(v))
		}
	}
}

// finish follows what became of a run's mail.
func (l *lanes) finish(r *laneRun) {
	now := time.Now()
	after := r.box.yieldsUntil() // if it is zero, a run that did nothing keeps its lane's place in the queue
	switch {
	case r.v == postponed || r.v == unasked:
		after = now.Add(readAgain)
	case r.Kind != lane.Examine && (r.v == acked || r.v == nakked || r.v == aborted || len(r.box.posts) > 0):
		after = timing.Later(after, now)
	}
	for _, m := range r.Mail {
		l.recent.add(m.ID, now)
	}
	l.leftover = l.leftover || r.box.leftover
	l.keep(r.Key, laneState{r.box.posts, r.box.patience})
	tried := r.batch.seqs()
	l.table.Finish(r.Run, after, func(m *lane.Mail) bool {
		if r.missing && m == r.Mail[0] {
			l.forget(m)
			l.boxOf(m).reader.unsort(m.Seq)
			return false
		}
		if m.Job != "" && r.Kind != lane.Post { // inbox mail keeps its place in its lane
			_, m.Yields = r.box.yielding[m.Seq]
		}
		open := l.refresh(m)
		if open && (r.v == nakked || r.v == aborted) && slices.Contains(tried, m.Seq) {
			m.Due = l.boxOf(m).retryAt(m.OpenMail, now)
			if r.Hastened { // new mail or a revision came during the attempt
				m.Due = l.boxOf(m).hasten(m.OpenMail, m.Due)
			}
		}
		return open
	})
}

// recentFor is how long a generation of recentWork lasts.
const recentFor = 5 * time.Second

// recentWork has the ids of all mail on which a run has ended after since. The work on any other was recorded before.
type recentWork struct {
	since, began time.Time // began: the younger generation
	young, old   map[string]bool
}

func newRecentWork(now time.Time) recentWork {
	return recentWork{since: now, began: now, young: map[string]bool{}}
}

func (w *recentWork) has(id string) bool { return w.young[id] || w.old[id] }

func (w *recentWork) add(id string, now time.Time) {
	if now.Sub(w.began) >= recentFor {
		if w.old != nil {
			w.since = w.began
		}
		w.old, w.young, w.began = w.young, map[string]bool{}, now
	}
	w.young[id] = true
}
