package turn

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// holdsFor is how long a busy seat relies on JobsChanged alone.
const holdsFor = time.Second

// lanes is the mode of a seat whose concurrency is above 1, or that is crowded (docs/design/turns.md). The seat's loop
// reads its foreground mailboxes ahead into a table, and starts the runs that the table chooses, each in a goroutine of
// its own.
type lanes struct {
	table       lane.Table
	concurrency atomic.Int64
	limit       atomic.Pointer[string] // the name of the Limit that refused last; nil for none

	mu      sync.Mutex
	results []*laneRun // guarded by mu

	// The loop owns the rest.
	inbox    *inbox
	control  *mailbox        // nil without jobs
	life     context.Context // of the runs
	end      context.CancelCauseFunc
	idle     map[lane.Key]laneState // what lanes keep between runs; most keep nothing
	holds    map[string]string
	holdsAt  time.Time
	heldBy   map[heldMail]bool // behind which the cursors hold mail
	recent   recentWork
	claims   mailid.Claims // of the mail in the table
	closing  bool          // the seat is to be serial, so nothing more starts
	cached   int           // bytes of the messages in the table
	leftover bool          // a run has left processes behind, so nothing starts beside them (H6)
}

// laneState is what a lane keeps between its runs.
type laneState struct {
	posts    []*post
	patience patience
}

type heldMail struct {
	box *mailbox
	job string
}

// concurrency returns how many turns the seat may run at once.
func (w *Worker) concurrency(handle string) int {
	if w.Concurrency == nil {
		return 1
	}
	return max(w.Concurrency(handle), 1)
}

// fit returns the mode that the seat's role asks for. Lanes end once their runs have.
func (b *inbox) fit(ctx context.Context) mode {
	n, l := b.main.worker.concurrency(b.main.seat()), b.lanes.Load()
	wanted := n > 1 || b.crowded()
	if l == nil && !wanted {
		return serial{b}
	}
	if l == nil {
		l = b.openLanes(ctx)
	}
	l.concurrency.Store(int64(n))
	l.closing = !wanted
	b.lanes.Store(l)
	l.collect(ctx)
	if _, running := l.table.Running(); l.closing && running == 0 && len(l.heldBy) == 0 {
		l.close()
		return serial{b}
	}
	return l
}

// crowded reports whether a seat that runs one turn at a time needs lanes, which read much further ahead: mail that only waits
// behind other mail has filled its cursor, and would stop all conversations. It needs them until half of that is gone.
func (b *inbox) crowded() bool {
	const half = aggregates.MaxOpenMail / 2
	open := b.main.progress().open
	switch {
	case b.reflection != nil: // its agent is not safe for a turn beside that
		return false
	case b.lanes.Load() != nil:
		return open > half
	case open < aggregates.MaxOpenMail:
		return false
	}

	behind := slices.DeleteFunc(slices.Clone(b.main.cursor().Open), func(o events.OpenMail) bool { return o.RanAt != 0 || o.Run != "" })

	return len(behind) > half
}

func (b *inbox) openLanes(ctx context.Context) *lanes {
	l := &lanes{inbox: b, idle: map[lane.Key]laneState{}, heldBy: map[heldMail]bool{}, recent: newRecentWork(time.Now())}
	l.life, l.end = context.WithCancelCause(ctx)
	for _, box := range b.foreground() {
		if box != b.main {
			l.control = box
		}
		l.openReader(box)
	}
	b.narrowed = time.Time{}
	l.adoptPosts()
	return l
}

// close hands the mailboxes back to the loop, with the backoffs and posts that only the lanes know. Nothing runs.
func (l *lanes) close() {
	main := l.inbox.main
	l.table.Refresh(func(m *lane.Mail) bool {
		l.boxOf(m).due[m.Seq] = m.Due
		return true
	})
	for _, s := range l.idle {
		for _, p := range s.posts {
			main.posts = append(main.posts, p)
			main.block(p, p.seqs...)
		}
	}
	for _, box := range l.inbox.foreground() {
		box.closeReader()
	}
	l.end(nil)
	l.inbox.lanes.Store(nil)
}

func (l *lanes) do(ctx context.Context, what verb, box *mailbox) disposition {
	v := proceed
	switch what {
	case doDrop:
		l.inbox.serveDrop(ctx)
		l.adoptPosts()
		l.table.Refresh(l.refresh)
		return v
	case doFree:
		return l.free(ctx, box)
	case doRead:
		if len(l.holds) > 0 {
			l.inbox.subscribe(ctx, box)
		}
		v = l.read(ctx, box)
	default: // doStart
	}
	l.start() //nolint:contextcheck // runs outlive the action that starts them
	return v
}

func (l *lanes) drain(ctx context.Context) {
	for {
		l.collect(ctx)
		if _, running := l.table.Running(); running == 0 {
			return
		}
		<-l.inbox.wake
	}
}

func (l *lanes) boxOf(m *lane.Mail) *mailbox {
	if m.Job != "" {
		return l.control
	}
	return l.inbox.main
}

// adoptPosts moves the posts of the inbox to their lanes: those from before the lanes, and the apologies for mail
// that was dropped.
func (l *lanes) adoptPosts() {
	main := l.inbox.main
	for _, p := range main.posts {
		l.keep(lane.KeyOf(p.Conversation, p.seqs[0]), laneState{posts: []*post{p}})
	}
	main.posts, main.blocked = nil, nil
}

// keep adds to what a lane keeps until its next run.
func (l *lanes) keep(key lane.Key, s laneState) {
	s.posts = append(l.idle[key].posts, s.posts...)
	if len(s.posts) == 0 && s.patience.since.IsZero() {
		return
	}
	l.idle[key] = s
	box := &outbox{posts: s.posts}
	if p := box.nextPost(); p != nil {
		l.table.SetPost(key, p.due, box.withheld()...)
	}
}

func (l *lanes) observe(s *loopState, now time.Time) {
	b := l.inbox
	if runs := b.main.worker.Runs; runs != nil && (b.jobsChanged.Swap(false) || now.Sub(l.holdsAt) >= holdsFor) {
		l.holds, l.holdsAt = runs.Holds(b.main.seat()), now
		l.table.SetHolds(l.holds)
	}
	g := l.gate()
	g.Turns = b.narrowed.IsZero()
	s.Lanes = true
	s.Start = earlier(l.table.Due(g), b.narrowed)
	s.Held = l.concurrency.Load() == 1 // so that no reflection begins
	for i, box := range b.foreground() {
		s.Boxes[i] = l.state(box, now)
	}
	if turns, _ := l.table.Running(); turns > 0 {
		s.LastTurn = now
	}
}

func (l *lanes) busy() bool {
	_, running := l.table.Running()
	l.leftover = l.leftover && running > 0 // from then on the loop looks for itself
	return running > 0
}

// gate says what may start now, before the limits are asked.
func (l *lanes) gate() lane.Gate {
	b, n := l.inbox, int(l.concurrency.Load())
	if l.closing || b.state.Shut || slices.ContainsFunc(b.foreground(), (*mailbox).recovering) {
		return lane.Gate{}
	}
	return lane.Gate{Concurrency: n, Mail: !l.leftover && b.gate.admits(), Turns: true}
}

// stale returns a job behind which a cursor still holds mail, although it need not. ok is false if there is none.
func (l *lanes) stale(box *mailbox) (job string, ok bool) {
	if len(l.heldBy) == 0 {
		return "", false
	}
	holding := make(map[string]bool, len(l.holds))
	for _, job := range l.holds {
		holding[job] = !l.closing // one turn at a time knows of one job only
	}
	for held := range l.heldBy {
		if held.box == box && !holding[held.job] {
			return held.job, true
		}
	}
	return "", false
}

// free releases the mail that is held behind such a job.
func (l *lanes) free(ctx context.Context, box *mailbox) disposition {
	job, _ := l.stale(box)
	if err := box.worker.Cursors.Free(ctx, box.m, job); err != nil {
		return refused(box.log(), err)
	}
	delete(l.heldBy, heldMail{box, job})
	return proceed
}

// load reports what the lanes do. Any goroutine may call it.
func (l *lanes) load() Load {
	n := int(l.concurrency.Load())
	now := time.Now()
	due := now
	if wait := l.inbox.gate.wait.Load(); wait != nil { // a lane that has met a rate limit is due when the seat's wait ends
		due = timing.Later(now, wait.Until)
	}
	c := l.table.Count(due, n)
	load := Load{Concurrency: n, Counted: true, Held: c.Held, Waiting: c.Waiting, Since: c.Since}
	if c.Waiting > 0 {
		load.Waited = max(now.Sub(c.Since), 0)
	}
	switch limit := l.limit.Load(); {
	case c.Waiting == 0:
	case c.Full:
		load.Limit = LimitConcurrency
	case limit != nil:
		load.Limit = *limit
	}
	return load
}
