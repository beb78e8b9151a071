package vitals

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// A Mark is what one copy of a stream has at a moment.
type Mark struct {
	Group string `json:"group"` // of Raft; a stream that is made anew has another
	// Index is the position in Raft's log up to which the copy has applied everything, and nothing beyond. It is 0 if the
	// copy was changing, or is not to be compared.
	Index uint64 `json:"index,omitempty"`
	// First is set only for a stream whose messages expire, which each server does by its own clock.
	First    uint64 `json:"first,omitempty"`
	Last     uint64 `json:"last"`
	Messages uint64 `json:"messages"`
}

// sameMoment reports whether two whole copies would have the same messages. The same last sequence is not enough, since
// a follower applies a purge up to a second after its leader.
func (m Mark) sameMoment(other Mark) bool {
	other.Messages = m.Messages
	return m.Index != 0 && m == other
}

const (
	// history is how many statuses of each server are kept. A busy stream's copies pass a moment at different times.
	history = 5
	// certainAfter is how many times in a row a difference must be the same. It exceeds history, so that the other
	// server was still at that moment after this copy got there. A catch-up skips what its source has already replaced,
	// so the new copy has too few messages until it has applied the entries that follow its snapshot.
	certainAfter = history + 1
	// firstVerdict is how many rounds it takes until both servers know how their copies of a resting stream compare.
	firstVerdict = history + certainAfter + 2
	// differsAfter is how long a difference that proves no damage lasts before people are told.
	differsAfter = time.Minute
)

// A gap is how many more messages this server's copy of a stream has than another's.
type gap struct {
	messages int64
	times    int
	since    time.Time
}

// A witness is another server, since its last start.
type witness struct {
	rounds int
	recent []Status       // the newest last; never empty
	gaps   map[string]gap // by stream; none while the copies were never at the same moment
}

func (w *witness) newest() Status { return w.recent[len(w.recent)-1] }

// Comparison compares this server's copies with those of the others. It finds records that vanished whole, which no
// checksum shows.
type Comparison struct {
	own       []Status // the newest last
	witnesses map[string]*witness
}

// Observe takes one round of statuses.
func (c *Comparison) Observe(own Status, others []Status, now time.Time) {
	c.own = keepRecent(c.own, own)
	before := c.witnesses
	c.witnesses = map[string]*witness{}

	for _, o := range others {
		if len(o.Marks) == 0 { // it has nothing to compare, as a voter without a replica
			continue
		}

		w := before[o.Server]
		if w == nil || w.newest().Run != o.Run {
			w = &witness{gaps: map[string]gap{}}
		}
		c.witnesses[o.Server] = w
		if w.rounds > 0 && w.newest().Round == o.Round { // it may have died, or its disk hangs
			continue
		}

		w.recent = keepRecent(w.recent, o)
		w.rounds++
		if len(c.own) == history { // so each own status is compared at most once, with earlier and with later ones
			w.compare(c.own[history/2], now)
		}
	}
}

func keepRecent(all []Status, s Status) []Status {
	return append(all[max(0, len(all)+1-history):], s)
}

func (w *witness) compare(own Status, now time.Time) {
	for stream, mark := range own.Marks {
		for _, s := range slices.Backward(w.recent) {
			if !mark.sameMoment(s.Marks[stream]) {
				continue
			}

			g, messages := w.gaps[stream], int64(mark.Messages)-int64(s.Marks[stream].Messages)
			if g.times == 0 || g.messages != messages {
				g = gap{messages: messages, since: now}
			}
			g.times++
			w.gaps[stream] = g

			break
		}
	}
}

func (c *Comparison) streams() []string {
	if len(c.own) == 0 {
		return nil
	}

	return slices.Sorted(maps.Keys(c.own[len(c.own)-1].Marks))
}

// Lost returns a stream of which this server lacks messages that all others have, and how many. It returns "" if there is
// none. A copy with more is never given up, since it may be the only whole one.
func (c *Comparison) Lost(servers int) (stream string, messages int64) {
	// A crash can bring purged messages back for a while. If all others have crashed, they may be the ones that are wrong.
	reliable := false
	for _, w := range c.witnesses {
		reliable = reliable || !w.newest().Crashed
	}
	if !reliable || len(c.witnesses) < max(2, servers-1) { // an absent one may be the source of a catch-up
		return "", 0
	}

	for _, stream := range c.streams() {
		gaps := c.gaps(stream)
		unlike := func(g gap) bool { return g.messages != gaps[0].messages || g.times < certainAfter }
		if gaps[0].messages < 0 && !slices.ContainsFunc(gaps, unlike) {
			return stream, -gaps[0].messages
		}
	}

	return "", 0
}

// Lacks returns a stream of which any other server has more messages, or "". That proves no damage, but it is reason
// enough not to lead, and not to be copied.
func (c *Comparison) Lacks() string {
	fewer := func(g gap) bool { return g.messages < 0 && g.times >= certainAfter }
	for _, stream := range c.streams() {
		if slices.ContainsFunc(c.gaps(stream), fewer) {
			return stream
		}
	}

	return ""
}

// Settled reports whether the comparison has had time for each server that has streams, and there is one.
func (c *Comparison) Settled() bool {
	for _, w := range c.witnesses {
		if w.rounds < firstVerdict {
			return false
		}
	}

	return len(c.witnesses) > 0
}

// gaps returns one for each witness, in the order of their names.
func (c *Comparison) gaps(stream string) (gaps []gap) {
	for _, name := range slices.Sorted(maps.Keys(c.witnesses)) {
		gaps = append(gaps, c.witnesses[name].gaps[stream])
	}

	return gaps
}

// Problem returns what to tell people of a copy that has long been unlike each of the others, or "".
func (c *Comparison) Problem(now time.Time) string {
	doubtful := func(g gap) bool { return g.messages == 0 || g.times < certainAfter || now.Sub(g.since) < differsAfter }
	for _, stream := range c.streams() {
		gaps := c.gaps(stream)
		switch {
		case len(gaps) == 0 || slices.ContainsFunc(gaps, doubtful):
		case gaps[0].messages > 0:
			return fmt.Sprintf("has a copy of %s that differs from all others, with %d more messages", stream, gaps[0].messages)
		default:
			return fmt.Sprintf("has a copy of %s that differs from all others, with %d fewer messages", stream, -gaps[0].messages)
		}
	}

	return ""
}

// Complete reports whether this server has all that a majority of others had a few seconds ago.
func (c *Comparison) Complete(servers int) bool {
	if len(c.own) < history || len(c.witnesses) <= servers/2 {
		return false
	}

	own := c.own[history-1].Marks
	for _, w := range c.witnesses {

		for stream, theirs := range w.recent[0].Marks {
			mark, has := own[stream]
			fewerThanAll := !slices.ContainsFunc(c.gaps(stream), func(g gap) bool { return g.messages >= 0 })
			if !has || mark.Last < theirs.Last || fewerThanAll {
				return false
			}
		}
	}

	return true
}
