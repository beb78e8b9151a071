package projections

import (
	"slices"
	"strings"
)

// Changed names whose rows were written, each once, by handle.
type Changed struct {
	Seats     []string // the seat's own row
	Mailboxes []string // its mailbox's
}

// maxChanges bounds what Changes keeps, in written rows: some minutes of a busy
// fleet. A new revision of a large company is more, and then all is read anew.
const maxChanges = 1 << 14

// RecentChanges keeps for a store whose rows were written lately. What is noted must be
// noted before a reader can see it, and Done called once every reader does. It is
// not safe for concurrent use. Its zero value knows of no change before it.
type RecentChanges struct {
	noted []change // oldest first
	ends  uint64   // how often Done and Forget were called
	lost  uint64   // to readers with this mark, or an earlier one, not all can be told
}

type change struct {
	mark uint64
	key  string
}

// Note notes that the row under key is being written or deleted.
func (c *RecentChanges) Note(key string) {
	if !strings.HasPrefix(key, keySeats) && !strings.HasPrefix(key, keyMailboxes) {
		return
	}
	if len(c.noted) == maxChanges {
		older := maxChanges / 2
		c.lost = c.noted[older-1].mark
		c.noted = c.noted[:copy(c.noted, c.noted[older:])]
	}
	c.noted = append(c.noted, change{c.Mark(), key})
}

// Done says that what was noted is stored.
func (c *RecentChanges) Done() { c.ends++ }

// Mark returns the mark of a reader that begins now. It is never 0.
func (c *RecentChanges) Mark() uint64 { return c.ends + 1 }

// Since names the seats whose rows may have changed since that mark. known is false if that is
// no longer known.
func (c *RecentChanges) Since(mark uint64) (changed Changed, known bool) {
	if mark <= c.lost {
		return Changed{}, false
	}
	for _, noted := range slices.Backward(c.noted) {
		if noted.mark < mark {
			break
		}
		if handle, seat := strings.CutPrefix(noted.key, keySeats); seat {
			changed.Seats = append(changed.Seats, handle)
		} else {
			changed.Mailboxes = append(changed.Mailboxes, strings.TrimPrefix(noted.key, keyMailboxes))
		}
	}
	changed.Seats, changed.Mailboxes = unique(changed.Seats), unique(changed.Mailboxes)
	return changed, true
}

func unique(handles []string) []string {
	slices.Sort(handles)
	return slices.Compact(handles)
}

// Forget makes all marks so far unknown, because the rows were replaced.
func (c *RecentChanges) Forget() {
	c.noted, c.lost = nil, c.Mark()
	c.ends++
}

// Reread reads the changed rows into all, in which a reader keeps its rows by handle. If a row
// is not found, it was announced but is not written yet: rows are never deleted.
func Reread[T any](all map[string]T, changed []string, read func(handle string) (row T, found bool, err error)) error {
	for _, handle := range changed {
		row, found, err := read(handle)
		if err != nil {
			return err
		}
		if found {
			all[handle] = row
		}
	}
	return nil
}

// ChangedSeats implements SeatReader.
func (v View) ChangedSeats(since uint64) (changed Changed, mark uint64, known bool) {
	return v.rows.ChangedSince(since)
}
