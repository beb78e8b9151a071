package lane

import (
	"cmp"
	"container/heap"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// Table has the lanes of one seat. One loop changes it; any goroutine may call Count. The zero value is empty.
type Table struct {
	mu      sync.Mutex
	lanes   map[Key]*lane
	queues  [kinds]queue
	holds   map[string]string // the jobs that hold conversations, by conversation
	working map[string]*lane  // by the ids of the mail of runs
	askers  map[*lane]bool    // see mayAsk
	resting []rested          // see rest
	turns   int               // runs that take a place
	chores  int               // the others
	tickets uint64
}

// Gate says what a seat may start.
type Gate struct {
	Concurrency int
	Mail        bool // false: only replies are delivered
	Turns       bool // false: a limit narrows the seat
}

func (t *Table) lane(key Key) *lane {
	if t.lanes == nil {
		t.lanes, t.working, t.askers = map[Key]*lane{}, map[string]*lane{}, map[*lane]bool{}
	}
	l := t.lanes[key]
	if l == nil {
		l = &lane{key: key, holder: t.holds[key.Conversation]}
		t.lanes[key] = l
	}
	return l
}

// Add puts a message into its lane.
func (t *Table) Add(key Key, m *Mail) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.lane(key)
	l.add(m)
	t.rest(l, m)
	keepsPlace := l.queued && l.kind == Turn && m.Job == "" && !m.Due.Before(l.at)
	if !keepsPlace || l.mail[len(l.mail)-1] != m { // else a long backlog would be searched for each message
		t.update(l)
	}
}

// rested is a job whose backoff has not been found over yet.
type rested struct {
	lane *lane
	mail *Mail
}

// rest lets a lane run its other mail during the backoff of a job that has failed. Once that is over, Next puts the lane
// among those with a decided job again.
func (t *Table) rest(l *lane, m *Mail) {
	if m.Job != "" && Failed(m.OpenMail) {
		m.resting, t.resting = true, append(t.resting, rested{l, m})
	}
}

// SetPost says when the lane is to deliver a reply; the zero time if it has none. If the reply waits for a person, withheld lists its mail, and
// the lane's other mail does not wait for it.
func (t *Table) SetPost(key Key, due time.Time, withheld ...uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.lane(key)
	l.post = due
	l.withheld = withheld
	t.update(l)
}

// SetHolds replaces the jobs that hold conversations. Each takes a place.
func (t *Table) SetHolds(holds map[string]string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	changed := slices.Concat(slices.Collect(maps.Keys(t.holds)), slices.Collect(maps.Keys(holds)))
	slices.Sort(changed) // the same table on every run of the simulator
	t.holds = holds
	for _, conversation := range changed {
		if l := t.lanes[Key{Conversation: conversation}]; l != nil && l.holder != holds[conversation] {
			l.holder = holds[conversation]
			t.update(l)
		}
	}
}

// update puts the lane where it belongs after a change, and those that waited for it.
func (t *Table) update(l *lane) {
	if delete(t.askers, l); l.mayAsk() {
		t.askers[l] = true
	}
	if l.run != nil {
		return
	}
	kind, at, ok := l.wants()
	if l.queued && (!ok || kind != l.kind || !at.Equal(l.at)) {
		heap.Remove(&t.queues[l.kind], l.index)
	}
	if ok && !l.queued {
		if l.ticket == 0 || kind != l.kind || !at.Equal(l.at) {
			t.tickets++
			l.kind, l.at, l.ticket = kind, at, t.tickets
		}
		heap.Push(&t.queues[kind], l)
	}
	if len(l.mail) == 0 && l.post.IsZero() && t.lanes[l.key] == l {
		delete(t.lanes, l.key)
	}
	waiters := l.waiters
	l.waiters = nil
	for _, w := range waiters {
		t.update(w)
	}
}

// free returns how many places neither a turn nor a sandbox has.
func (t *Table) free(g Gate) int {
	free := g.Concurrency - t.turns
	for conversation := range t.holds {
		if l := t.lanes[Key{Conversation: conversation}]; l == nil || l.run == nil || !l.run.Kind.Places() {
			free--
		}
	}
	return free
}

// admits reports whether a run of that kind may start.
func (t *Table) admits(kind Kind, g Gate) bool {
	switch {
	case len(t.queues[kind]) == 0 || kind != Post && !g.Mail:
		return false
	case !kind.Places():
		return t.chores < g.Concurrency
	case !g.Turns || t.turns >= g.Concurrency:
		return false
	}
	return kind == Resume || t.free(g) > 0
}

// Due returns when Next may have a run, if nothing changes. The zero time means never.
func (t *Table) Due(g Gate) (due time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for kind := range kinds {
		if t.admits(kind, g) && (due.IsZero() || t.queues[kind][0].at.Before(due)) {
			due = t.queues[kind][0].at
		}
	}
	return due
}

// Next returns the run that is to start now, or nil. Of the lanes that need a place, those with a job come first,
// and then the one that has waited longest. The caller may pass it to Start before it changes the table otherwise.
func (t *Table) Next(now time.Time, g Gate) *Run {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.resting = slices.DeleteFunc(t.resting, func(r rested) bool {
		r.mail.resting = r.mail.Due.After(now)
		if !r.mail.resting {
			t.update(r.lane)
		}
		return !r.mail.resting
	})
	for kind := range kinds {
		for q := &t.queues[kind]; t.admits(kind, g) && !(*q)[0].at.After(now); {
			l := (*q)[0]
			r := l.next(now)
			other := t.blocker(r)
			if other == nil {
				return r
			}
			heap.Pop(q)
			other.waiters = append(other.waiters, l)
		}
	}
	return nil
}

// blocker returns a lane that has to go before the run, or nil. The ledger stops the second copy of a mail only once
// the first is done. And an answer must not overtake the turn that asked (docs/design/turns.md), which has another
// lane if its own mail had no conversation.
func (t *Table) blocker(r *Run) *lane {
	for _, m := range r.Mail {
		if l := t.working[m.ID]; l != nil {
			return l
		}
		if !m.Answer || r.Key.Conversation == "" {
			continue
		}
		for l := range t.askers {
			if asks := l.mail[0]; asks.Chain == m.Chain && asks.Seq < m.Seq {
				return l
			}
		}
	}
	return nil
}

// Start notes that the run which Next returned is under way.
func (t *Table) Start(r *Run) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.lanes[r.Key]
	heap.Remove(&t.queues[l.kind], l.index)
	l.run = r
	t.count(r, 1)
	for _, m := range r.Mail {
		if m.ID != "" {
			t.working[m.ID] = l
		}
	}
	t.update(l)
}

func (t *Table) count(r *Run, n int) {
	if r.Kind.Places() {
		t.turns += n
	} else {
		t.chores += n
	}
}

// Finish notes that a run is over. The lane runs nothing but other jobs before after, and its wait counts from then; with
// the zero time it keeps its place. refresh brings a message up to date, and reports whether it stays in the lane.
func (t *Table) Finish(r *Run, after time.Time, refresh func(*Mail) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.lanes[r.Key]
	l.run, l.after = nil, timing.Later(l.after, after)
	if !after.IsZero() {
		l.ticket = 0
	}
	t.count(r, -1)
	for _, m := range r.Mail {
		delete(t.working, m.ID)
	}
	l.mail = slices.DeleteFunc(l.mail, func(m *Mail) bool {
		return (r.Kind == Post || slices.Contains(r.Mail, m)) && !refresh(m)
	})
	for _, m := range r.Mail {
		if m.Job != "" && slices.Contains(l.mail, m) {
			m.Due = timing.Later(m.Due, after)
			t.rest(l, m)
		}
	}
	t.update(l)
}

// Refresh calls refresh, as Finish does, for all mail that no run has.
func (t *Table) Refresh(refresh func(*Mail) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.lanes {
		l.mail = slices.DeleteFunc(l.mail, func(m *Mail) bool {
			return (l.run == nil || !slices.Contains(l.run.Mail, m)) && !refresh(m)
		})
		t.update(l)
	}
}

// Hasten lets due bring the oldest inbox mail of a lane forward. If the lane has a run, it only notes that there.
func (t *Table) Hasten(key Key, due func(*Mail) time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.lanes[key]
	if l == nil {
		return
	}
	if l.run != nil {
		l.run.Hastened = true
		return
	}

	if i := slices.IndexFunc(l.mail, func(m *Mail) bool { return m.Job == "" }); i >= 0 {
		if sooner := due(l.mail[i]); sooner.Before(l.mail[i].Due) {
			l.mail[i].Due = sooner
			t.update(l)
		}
	}
}

// HastenAll ends the pauses of all lanes at now, and lets due bring forward all mail that no run has.
func (t *Table) HastenAll(now time.Time, due func(*Mail) time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	waiting := slices.DeleteFunc(slices.Collect(maps.Values(t.lanes)), func(l *lane) bool { return len(l.mail) == 0 })
	slices.SortFunc(waiting, func(a, b *lane) int { return cmp.Compare(a.mail[0].Seq, b.mail[0].Seq) }) // the oldest goes first

	for _, l := range waiting {
		if l.after.After(now) {
			l.after = now
		}
		if l.run != nil {
			l.run.Hastened = true
		}
		for _, m := range l.mail {
			if l.run == nil || !slices.Contains(l.run.Mail, m) {
				m.Due = due(m)
			}
		}
		t.update(l)
	}
}

// Working reports whether a run has the inbox mail at seq.
func (t *Table) Working(seq uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.lanes {
		if l.run != nil && slices.ContainsFunc(l.run.Mail, func(m *Mail) bool { return m.Seq == seq && m.Job == "" }) {
			return true
		}
	}
	return false
}

// Running returns how many runs are under way: those that take a place, and all.
func (t *Table) Running() (turns, all int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.turns, t.turns + t.chores
}

// Count is what people are told of a table.
type Count struct {
	Held    int       // conversations behind a sandbox
	Waiting int       // lanes whose turn is due
	Since   time.Time // of the longest wait
	Full    bool      // no place is free
}

// Count counts the lanes.
func (t *Table) Count(now time.Time, concurrency int) Count {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := Count{Held: len(t.holds), Full: t.free(Gate{Concurrency: concurrency}) <= 0}
	for _, l := range slices.Concat(t.queues[Resume], t.queues[Decided], t.queues[Turn]) {
		if l.at.After(now) {
			continue
		}
		if c.Waiting++; c.Since.IsZero() || l.at.Before(c.Since) {
			c.Since = l.at
		}
	}
	return c
}
