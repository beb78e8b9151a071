package memory

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// errDown ends a seat's memory when the node gives the seat up.
var errDown = errors.New("this node no longer holds the seat")

// seat is the memory of one seat, for one tenure.
type seat struct {
	Deps
	handle  string
	scratch *Scratch              // nil unless changes stay in RAM
	fence   *commands.MemoryFence // the writer's alone
	settled uint64                // the writer's alone: the position of fence up to which the rows are read
	heard   uint64                // the writer's alone: the position of a recent fenced change; it has missed none before that
	opened  time.Time             // when the tenure came up
	former  formerCalls           // guarded by mu
	life    context.Context
	end     context.CancelCauseFunc
	writer  sync.WaitGroup // of the goroutines that write

	overgrown atomic.Bool // a pass is due before the daily one
	indexed   sync.Once
	// Searches queue here, and not for mu. So whatever else needs mu waits for one search, not for those of all turns.
	searching sync.Mutex

	mu      sync.Mutex // guards what follows
	knows   knowledge.Seat
	jobs    jobRows
	totals  totalRows
	waiting []*change
	writing bool
	closed  bool
	turns   int                            // that this tenure has recorded
	learned int                            // notes, people and skills written since grew last asked for a pass
	used    map[events.RowID]events.RowUse // since writeUse
	aside   map[events.RowID]time.Time     // rows whose text the endpoint refused then
	unread  map[string]bool                // subjects of rows that this node cannot decode
	whole   bool                           // its vectors are read
	filled  uint64                         // up to here, no row lacks a vector

	episodes []episodeWrite // that wait
	keeping  bool           // episodes are being written

	runs       runs
	recent     []recentRow         // turns and notes that were recorded here, see announceRecent
	upToDate   introduction        // at which the seat knew its place
	reminded   bool                // mail that has the seat look back is on its way
	back       *lookBack           // under way; nil: none is
	lookedFrom uint64              // position behind which this tenure looks back
	reflected  knowledge.Reflected // how far it has got
	refusals   int                 // look backs in a row that the model refused
	atOnce     int                 // turns that the next look back is about; 0: as many as it has room for
}

func newSeat(ctx context.Context, d Deps, fence *commands.MemoryFence) *seat {
	s := &seat{Deps: d, handle: fence.Tenure.Lease.ID, fence: fence, settled: fence.Opened, lookedFrom: fence.Opened, reflected: knowledge.Reflected{UpTo: fence.Opened}, used: map[events.RowID]events.RowUse{}, aside: map[events.RowID]time.Time{}, totals: totalRows{}, runs: runs{calling: map[events.RowID]bool{}}, unread: map[string]bool{}}
	s.opened = time.Now()
	s.former = formerCalls{}
	s.life, s.end = context.WithCancelCause(context.WithoutCancel(ctx)) // it outlives the acquisition
	s.Log = d.Log.With("seat", s.handle, "epoch", fence.Tenure.Epoch)
	return s
}

// take folds a row from the log. It logs and leaves out one that it cannot decode.
func (s *seat) take(msg events.Message) (events.Recorded, error) {
	r, err := events.Decode(s.Subjects, msg)
	if err != nil {
		s.mu.Lock()
		s.unread[msg.Subject] = true
		s.mu.Unlock()
		id, _ := s.rowAt(s.handle, msg.Subject)
		s.Log.Warn("memory_row_unread", "row", id, "position", msg.Seq, "subject", msg.Subject, "err", err,
			"do", "update this node if newer ones have written to the fleet; else drop the row with `tenure memory forget`")
		return r, err
	}
	s.learn(r)
	return r, nil
}

// readable refuses to change what people and skills are in place if their row could not be read: the
// new version would lack what the row says.
func (s *seat) readable(c knowledge.Change) error {
	e, is := c.Event.(events.MemoryEvent)
	if !is || !c.Fenced || !knowledge.Tells(events.IDOf(e)) {
		return nil
	}
	if s.unreadable(events.IDOf(e)) {
		return fmt.Errorf("this node cannot read %s, and does not replace it; update this node if newer ones have written to the fleet", events.IDOf(e))
	}
	return nil
}

// unreadable reports whether the log has the row in a form that this node cannot decode.
func (s *seat) unreadable(id events.RowID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.unread[s.Subjects.MemoryRow(s.handle, id)]
}

func (s *seat) learn(r events.Recorded) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.knows.Apply(r)
	s.jobs.apply(r)
	s.totals.apply(r)
}

// ask reads what the seat knows.
func (s *seat) ask(read func(*knowledge.Seat)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	read(&s.knows)
}

// search is ask for questions that need the index.
func (s *seat) search(read func(*knowledge.Seat)) {
	s.indexed.Do(s.index)
	s.searching.Lock()
	defer s.searching.Unlock()
	s.ask(read)
}

// index makes the index, and meanwhile holds up only searches.
func (s *seat) index() {
	var now *knowledge.Seat
	s.ask(func(k *knowledge.Seat) {
		if !k.Indexed() {
			now = k.Copy()
		}
	})
	if now != nil {
		now.Index()
		s.ask(func(k *knowledge.Seat) { k.Adopt(now) })
	}
}

// flowing reports whether the broker takes the seat's changes.
func (s *seat) flowing() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.stalled()
}

// stalled reports whether a change has waited for long. A busy seat always has some that wait. The caller holds mu.
func (s *seat) stalled() bool {
	return len(s.waiting) > 0 && time.Since(s.waiting[0].since) >= patience
}

// use counts notes and skills that the agent has read. The caller holds mu.
func (s *seat) use(now time.Time, ids ...events.RowID) {
	for _, id := range ids {
		if kind, _, _ := id.Split(); kind == events.KindNote || kind == events.KindSkill {
			s.used[id] = events.RowUse{Times: s.used[id].Times + 1, Last: now}
		}
	}
}

// writeUse submits what use has counted since the last call.
func (s *seat) writeUse() {
	s.mu.Lock()
	used := s.used
	s.used = map[events.RowID]events.RowUse{}
	s.mu.Unlock()
	if len(used) == 0 {
		return
	}
	_, err := s.submit(&change{decide: func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		return k.Use(s.handle, used, events.Origin{By: events.ByTurn, Trust: events.TrustOwn})
	}})
	if err != nil {
		s.Log.Warn("memory_use_lost", "rows", len(used), "err", err)
	}
}
