// Package mailcount decides whether the event log has lost mail of an inbox. See docs/design/turns.md.
//
// A gap between two positions of MAIL proves nothing, because all seats share the stream and settled mail is purged. So
// a holder remembers where it knows unread mail to be, and notices when a read passes over such a position.
package mailcount

import (
	"maps"
	"slices"
	"time"
)

const (
	// Every is the least time between two counts. A holder that reads its mail sooner than this stores none.
	Every = time.Second
	// GoneAfter is how long mail must be missing before it is called gone. A leader that was cut off lacks the newest
	// mail, and passes for the leader for up to three seconds.
	GoneAfter = 5 * time.Second
	// goneEvery is the time between two searches for mail that is gone.
	goneEvery = 10 * time.Second

	// MaxStored bounds the positions in a cursor, since each attempt writes them again.
	MaxStored = 1000
	// MaxKnown bounds the positions in memory.
	MaxKnown = 50_000
)

// Count is what a holder knows of the mail in one inbox. It is a lower bound: each position in it has had mail, but there
// may be other mail. The zero value knows of none.
type Count struct {
	known   []uint64             // positions that the cursor has not passed, ascending
	through uint64               // no mail up to here was overlooked
	missing map[uint64]time.Time // positions of unsettled mail that the log lacks, and since when

	due  time.Time // of the next count; zero for none
	mark uint64    // the newest known position when that was planned
}

// Stored is the part of a Count that a cursor keeps for the next holder.
type Stored struct {
	Unread []uint64 // ascending
	Gone   uint64   // the first position of the mail that is gone; 0 for none
}

// Inherit returns the count of a new holder. Mail that was gone is only missing for it, until it has searched as long.
func Inherit(s Stored, now time.Time) Count {
	c := Count{known: slices.Clone(s.Unread)}
	if s.Gone > 0 {
		c.Miss(s.Gone, now)
	}

	return c
}

// Heard takes in a wake-up for the mail at seq. before is the position of the mail before it, or 0 if that is unknown.
func (c *Count) Heard(seq, before uint64) {
	added := c.add(seq)
	if added && before > 0 && before <= c.through {
		c.Listed(seq)
	}
}

// Found takes in the mail that a read returned. The read must have begun at or before Through.
func (c *Count) Found(seq uint64) {
	c.add(seq)
	c.Listed(seq)
}

func (c *Count) add(seq uint64) bool {
	i, has := slices.BinarySearch(c.known, seq)
	if !has && len(c.known) >= MaxKnown {
		return false
	}
	if !has {
		c.known = slices.Insert(c.known, i, seq)
	}

	return true
}

// Listed notes that reading the log up to a position would find no other mail.
func (c *Count) Listed(upTo uint64) { c.through = max(c.through, upTo) }

// Through returns the position behind which there may be mail that the count lacks.
func (c *Count) Through() uint64 { return c.through }

// Full reports whether the count has all the positions that a cursor can keep.
func (c *Count) Full() bool { return len(c.known) >= MaxStored }

// Pass forgets the positions up to read. From then on the cursor has that mail as open or settled.
func (c *Count) Pass(read uint64) {
	c.known = c.Between(read, 0)
	if len(c.known) == 0 {
		c.known = nil
	}
	c.Listed(read)
}

// Between returns the known positions behind from and before to, where 0 stands for the end. If a read from the one
// position finds the other, it has passed over these. The caller must not change them.
func (c *Count) Between(from, to uint64) []uint64 {
	first, _ := slices.BinarySearch(c.known, from+1)
	behind := c.known[first:]
	if to == 0 {
		return behind
	}
	end, _ := slices.BinarySearch(behind, to)

	return behind[:end]
}

// Miss notes that the log lacks the mail at seq, and reports whether that is news.
func (c *Count) Miss(seq uint64, now time.Time) bool {
	if c.Misses(seq) {
		return false
	}
	if c.missing == nil {
		c.missing = map[uint64]time.Time{}
	}
	c.missing[seq] = now

	return true
}

// Misses reports whether the mail at seq is missing.
func (c *Count) Misses(seq uint64) bool {
	_, missing := c.missing[seq]

	return missing
}

// Clear notes that the mail at seq is back, or that nobody waits for it any more.
func (c *Count) Clear(seq uint64) { delete(c.missing, seq) }

// Missing lists the positions that the log lacks, ascending.
func (c *Count) Missing() []uint64 { return slices.Sorted(maps.Keys(c.missing)) }

// Gone lists those of them that it has lacked for GoneAfter.
func (c *Count) Gone(now time.Time) []uint64 {
	return slices.DeleteFunc(c.Missing(), func(seq uint64) bool { return now.Sub(c.missing[seq]) < GoneAfter })
}

// unread returns the positions for a cursor that has read up to read.
func (c *Count) unread(read uint64) []uint64 {
	behind := c.Between(read, 0)

	return behind[:min(len(behind), MaxStored)]
}

// Plan returns when to count next, or zero if there is no need. The cursor has read up to read, and keeps s. unlisted
// says that the inbox may have mail behind Through.
func (c *Count) Plan(read uint64, s Stored, unlisted bool, now time.Time) time.Time {
	if !c.due.IsZero() {
		return c.due
	}

	unread := c.unread(read)
	searching := len(c.missing) > 0 || s.Gone > 0
	listing := unlisted && !c.Full()
	if !searching && !listing && slices.Equal(unread, s.Unread) {
		return time.Time{}
	}

	c.due = now.Add(Every)
	if len(c.Gone(now)) > 0 && s.Gone > 0 {
		c.due = now.Add(goneEvery)
	}
	c.mark = 0
	if len(unread) > 0 {
		c.mark = unread[len(unread)-1]
	}

	return c.due
}

// Decide ends the count that was planned. It returns what the cursor is to keep instead of s, and whether to write that.
//
// Mail that is gone is written every time. The write proves the tenure: for a former holder, all mail that its successor
// has settled and purged is missing.
func (c *Count) Decide(read uint64, s Stored, now time.Time) (next Stored, write bool) {
	c.due = time.Time{}
	next.Unread = slices.Clone(c.unread(read))

	gone := c.Gone(now)
	if len(gone) > 0 {
		next.Gone = gone[0]
	} else if len(c.missing) > 0 {
		next.Gone = s.Gone // the alarm lasts while any mail is missing
	}
	behind := read < c.mark && !slices.Equal(next.Unread, s.Unread)

	return next, behind || len(gone) > 0 || next.Gone != s.Gone
}
