package lane_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
)

// world drives a table at random, and keeps beside it what the rules need.
type world struct {
	t     *testing.T
	rand  *rand.Rand
	table lane.Table
	now   time.Time
	gate  lane.Gate
	seq   uint64
	open  map[lane.Key][]*lane.Mail
	runs  []*lane.Run
	holds map[string]string
	since map[lane.Key]time.Time // the end of each lane's last turn
	seen  map[lane.Kind]int
}

func (w *world) add() {
	w.seq++
	m := &lane.Mail{OpenMail: events.OpenMail{Seq: w.seq}, ID: fmt.Sprint(w.seq), Due: w.now}
	key := lane.KeyOf([]string{"", "a", "b", "c", "d", "e"}[w.rand.IntN(6)], w.seq)
	w.open[key] = append(w.open[key], m)
	w.table.Add(key, m)
}

// hold starts a sandbox in a conversation in which nothing runs, or reports that it has finished.
func (w *world) hold() {
	key := lane.Key{Conversation: []string{"a", "b"}[w.rand.IntN(2)]}
	job, held := w.holds[key.Conversation]
	switch {
	case !held && !w.running(key):
		w.setHold(key, fmt.Sprint("job", w.seq))
	case held && !slices.ContainsFunc(w.open[key], func(m *lane.Mail) bool { return m.Job != "" }):
		w.seq++
		m := &lane.Mail{OpenMail: events.OpenMail{Seq: w.seq}, Job: job, Due: w.now}
		w.open[key] = append(w.open[key], m)
		w.table.Add(key, m)
	}
}

func (w *world) setHold(key lane.Key, job string) {
	holds := map[string]string{key.Conversation: job}
	for conversation, job := range w.holds {
		if conversation != key.Conversation {
			holds[conversation] = job
		}
	}
	if job == "" {
		delete(holds, key.Conversation)
	}
	w.holds = holds
	w.table.SetHolds(holds)
}

func (w *world) running(key lane.Key) bool {
	return slices.ContainsFunc(w.runs, func(r *lane.Run) bool { return r.Key == key })
}

func (w *world) places() (taken int) {
	for _, r := range w.runs {
		if r.Kind == lane.Turn {
			taken++
		}
	}
	return taken + len(w.holds)
}

// waits returns since when a lane has waited for a place, if it does.
func (w *world) waits(key lane.Key) (since time.Time, ok bool) {
	if w.running(key) || w.holds[key.Conversation] != "" || len(w.open[key]) == 0 {
		return since, false
	}
	if since = w.open[key][0].Due; w.since[key].After(since) {
		since = w.since[key]
	}
	return since, !since.After(w.now)
}

func (w *world) start() {
	due, r := w.table.Due(w.gate), w.table.Next(w.now, w.gate)
	if reached := !due.IsZero() && !due.After(w.now); reached != (r != nil) {
		w.t.Fatalf("due at %v, and at %v the next run is %+v", due, w.now, r)
	}
	for key := range w.open {
		since, waits := w.waits(key)
		if !waits || w.places() >= w.gate.Concurrency {
			continue
		}
		if r == nil {
			w.t.Fatalf("%v waits beside a free place", key)
		}
		if chosen, _ := w.waits(r.Key); r.Kind == lane.Turn && since.Before(chosen) {
			w.t.Fatalf("%v goes before %v, which has waited longer", r.Key, key)
		}
	}
	if r != nil {
		w.check(r)
		w.table.Start(r)
		w.runs = append(w.runs, r)
		w.seen[r.Kind]++
	}
}

func (w *world) check(r *lane.Run) {
	overtakes := slices.ContainsFunc(w.open[r.Key], func(m *lane.Mail) bool {
		return !slices.Contains(r.Mail, m) && slices.ContainsFunc(r.Mail, func(n *lane.Mail) bool { return n.Seq > m.Seq })
	})
	for rule, broken := range map[string]bool{
		"one run in a lane":          w.running(r.Key),
		"a turn needs a place":       r.Kind == lane.Turn && w.places() >= w.gate.Concurrency,
		"no turn behind a sandbox":   (r.Kind == lane.Turn) == (w.holds[r.Key.Conversation] != ""),
		"order":                      r.Kind == lane.Turn && overtakes,
		"a backoff is kept":          slices.ContainsFunc(r.Mail, func(m *lane.Mail) bool { return m.Due.After(w.now) }),
		"what failed twice is alone": len(r.Mail) > 1 && slices.ContainsFunc(r.Mail, func(m *lane.Mail) bool { return m.Attempts >= lane.SinglyAfter }),
		"a batch is bounded":         len(r.Mail) > lane.MaxBatch,
	} {
		if broken {
			w.t.Fatalf("%s: %+v", rule, r)
		}
	}
}

func (w *world) finish() {
	if len(w.runs) == 0 {
		return
	}
	i := w.rand.IntN(len(w.runs))
	r, fails := w.runs[i], w.rand.IntN(4) == 0
	w.runs, w.since[r.Key] = slices.Delete(w.runs, i, i+1), w.now
	w.table.Finish(r, w.now, func(m *lane.Mail) bool {
		switch {
		case r.Kind == lane.Examine:
			m.Run = r.Holder
		case r.Kind == lane.Turn && fails:
			m.Attempts, m.Due = m.Attempts+1, w.now.Add(time.Second)
		default:
			w.open[r.Key] = slices.DeleteFunc(w.open[r.Key], func(n *lane.Mail) bool { return n == m })
			return false
		}
		return true
	})
	if r.Kind == lane.Resume {
		w.setHold(r.Key, "")
	}
	if len(w.open[r.Key]) == 0 {
		delete(w.open, r.Key)
	}
}

func TestTableKeepsItsRules(t *testing.T) {
	seen := map[lane.Kind]int{}
	for seed := range uint64(100) {
		w := &world{
			t: t, rand: rand.New(rand.NewPCG(seed, 1)), now: time.Unix(1e9, 0), gate: lane.Gate{Concurrency: 3, Mail: true, Turns: true},
			open: map[lane.Key][]*lane.Mail{}, since: map[lane.Key]time.Time{}, seen: seen,
		}
		tick := func() { w.now = w.now.Add(time.Duration(w.rand.IntN(500)) * time.Millisecond) }
		steps := []func(){w.add, w.add, w.start, w.start, w.start, w.finish, w.finish, w.hold, tick}
		for range 500 {
			steps[w.rand.IntN(len(steps))]()
		}
		for i := 0; len(w.open) > 0; i++ { // nothing is left behind
			if i > 10_000 {
				t.Fatalf("seed %d: %v never run", seed, w.open)
			}
			for _, step := range []func(){w.start, w.finish, tick} {
				step()
			}
			if len(w.holds) > 0 && i%20 == 0 {
				w.hold()
			}
		}
	}
	if seen[lane.Turn] == 0 || seen[lane.Resume] == 0 || seen[lane.Examine] == 0 {
		t.Errorf("runs by kind: %v", seen)
	}
}

// TestAnAnswerWaitsForATurnThatWasCutOff, even if that is not due yet.
func TestAnAnswerWaitsForATurnThatWasCutOff(t *testing.T) {
	var table lane.Table
	now, gate := time.Unix(1e9, 0), lane.Gate{Concurrency: 2, Mail: true, Turns: true}
	table.Add(lane.KeyOf("", 1), &lane.Mail{OpenMail: events.OpenMail{Seq: 1, Attempts: 1, Running: true}, Chain: "c", Due: now.Add(time.Second)})
	table.Add(lane.KeyOf("question", 2), &lane.Mail{OpenMail: events.OpenMail{Seq: 2}, Chain: "c", Answer: true, Due: now})
	if r := table.Next(now, gate); r != nil {
		t.Fatalf("%+v starts first", r.Key)
	}
	for _, seq := range []uint64{1, 2} {
		r := table.Next(now.Add(time.Second), gate)
		if r == nil || r.Mail[0].Seq != seq {
			t.Fatalf("got %+v, want the mail at %d", r, seq)
		}
		table.Start(r)
		table.Finish(r, now, func(*lane.Mail) bool { return false })
	}
}

// TestPlaceAmongEqualWaits: after a takeover, all open mail is due at the same time. A lane keeps its place if its run
// finishes with the zero time, and gives it up otherwise.
func TestPlaceAmongEqualWaits(t *testing.T) {
	now, gate := time.Now(), lane.Gate{Concurrency: 2, Mail: true, Turns: true}
	for want, after := range map[string]time.Time{"a": {}, "b": now} {
		var table lane.Table
		for i, conversation := range []string{"a", "b"} {
			table.Add(lane.Key{Conversation: conversation}, &lane.Mail{OpenMail: events.OpenMail{Seq: uint64(i + 1)}, ID: conversation, Due: now})
		}
		first := table.Next(now, gate)
		table.Start(first)
		table.Finish(first, after, func(*lane.Mail) bool { return true })
		if got := table.Next(now, gate).Key.Conversation; got != want {
			t.Errorf("after a run of a whose wait counts from %v, %s is next, want %s", after, got, want)
		}
	}
}
