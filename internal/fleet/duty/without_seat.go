package duty

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// strange is mail for handles that the company never had and that got no mailbox. All of
// it has one grace, and none of it is written to the log: otherwise senders could make the
// log grow.
type strange struct {
	upTo  uint64        // MAIL's end when the grace began; 0: there is no such mail
	since time.Duration // a reading of Watched then
	next  string        // the handle that the next purge begins with: mail keeps coming for those before it
}

const (
	// strangePurge is how long one sweep deletes strangers' mail; the next goes on.
	strangePurge = time.Minute
	// strangeLook is after how many handles the company is looked at again.
	strangeLook = 64
	// strangeKept is for how many handles such mail waits out the grace. Of more, all goes at the next
	// sweep: nodes list every subject of MAIL again and again, and a flood would slow down all mail.
	strangeKept = 10_000
	// strangeNamed is how many handles a log line names.
	strangeNamed = 5
)

// strangers deletes mail for handles that the company never had once its grace is over, if it has one: the
// mail that was there when the grace began, and none that came later. A process that takes
// the duty over begins a new grace.
func (m *Mailboxes) strangers(ctx context.Context, roster Roster, handles []string, mailed Mailed) {
	if len(handles) == 0 || mailed.End < m.strange.upTo { // none left, or another stream
		m.strange = strange{}
	}
	if len(handles) == 0 {
		return
	}
	named := make([]string, min(len(handles), strangeNamed))
	for i := range named {
		named[i] = strconv.Quote(handles[i])
	}
	grace := m.timings.Grace
	if len(handles) > strangeKept {
		grace = 0
	}
	now := m.deps.Watched()
	if m.strange.upTo == 0 {
		m.strange = strange{upTo: mailed.End, since: now}
		m.log.Warn(logStrange, "handles", len(handles), "some", named, "purged_after", grace,
			"do", "find out who sends this mail if it keeps coming: the company never had these seats")
		return
	}
	if now-m.strange.since < grace {
		return
	}
	purged, whole := m.purgeStrange(ctx, roster, handles, mailed)
	switch {
	case whole:
		m.strange = strange{}
	case grace == 0: // most of a flood may have come after the grace began
		m.strange.upTo, m.strange.since = mailed.End, now
	}
	m.log.Info(logStrangePurged, "handles", purged, "of", len(handles), "some", named)
}

// purgeStrange deletes the mail that is due, from where the last purge stopped. It returns for how
// many handles it did, and whether it reached the last one. It stops when the company has a new revision: one of the handles
// may be a seat by now.
func (m *Mailboxes) purgeStrange(ctx context.Context, roster Roster, handles []string, mailed Mailed) (purged int, whole bool) {
	began := m.deps.Now()
	from, _ := slices.BinarySearch(handles, m.strange.next)
	for i, handle := range handles[from:] {
		m.strange.next = handle
		if i%strangeLook == 0 {
			now, err := m.deps.Fleet.Roster(ctx)
			if err != nil || now.Position != roster.Position || clock.HolderElapsed(began, m.deps.Now()) >= strangePurge {
				return purged, false
			}
		}
		for _, box := range mailed.Handles[handle] {
			if err := m.deps.Mail.Purge(ctx, handle, box, m.strange.upTo); err != nil {
				m.log.Warn(logNotDiscovered, keySeat, strconv.Quote(handle), keyErr, err)
				return purged, false
			}
		}
		purged++
	}
	return purged, true
}
