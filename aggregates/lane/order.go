package lane

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Line chooses the next turn from the mail of one conversation, which is in the order of its positions. Control mail goes
// first, and alone. No other mail overtakes the oldest, however often that has failed. The result is as that of [Order].
func Line(waiting []*Mail, now time.Time) (batch []*Mail) {
	if slices.ContainsFunc(waiting, func(m *Mail) bool { return m.Job != "" && !m.Due.After(now) }) {
		return Order(waiting, now)
	}

	for _, m := range waiting {
		switch {
		case m.Job != "":
		case !m.Due.After(now) && (batch == nil || batch[0].Admits(m)):
			batch = append(batch, m)
		case batch == nil || !Unfinished(batch[0].OpenMail): // an unfinished batch runs again as it was
			return batch
		}
	}

	return batch
}

// Order chooses the next turn from a mailbox of a seat that runs one turn at a time.
// It returns the message that the turn is about, followed by those that may join its batch, or nil if none is due.
//
//   - Control mail goes first, and alone.
//   - Mail that was passed or has failed goes by how long it has been due. New mail follows, by its position.
//   - If the first of these yields (D1) and there is new mail, the first that does not yield goes instead.
//
// Order does not know what the messages say. The caller leaves out of the batch those that do not belong to it, and
// keeps each conversation in order.
func Order(waiting []*Mail, now time.Time) []*Mail {
	due := slices.DeleteFunc(slices.Clone(waiting), func(m *Mail) bool { return m.Due.After(now) })
	if len(due) == 0 {
		return nil
	}
	if slices.ContainsFunc(due, func(m *Mail) bool { return m.Job != "" }) {
		due = slices.DeleteFunc(due, func(m *Mail) bool { return m.Job == "" })
	}
	slices.SortFunc(due, compare)
	first := due[0]
	if first.GivesWay(now) && due[len(due)-1].isNew() {
		first = due[slices.IndexFunc(due, func(m *Mail) bool { return !m.yields() })]
	}

	limit := first.Limit(waiting)
	joining := slices.DeleteFunc(due, func(m *Mail) bool { return m == first || !first.Admits(m) || m.Seq > limit })

	return slices.Insert(joining, 0, first)
}

// NoLimit is what Limit returns if mail at any position may join.
const NoLimit uint64 = math.MaxUint64

// Limit returns the position beyond which no mail may join a batch that begins with m. A new batch does not admit mail whose
// attempt was cut off, so what follows that mail would overtake it. Without lanes, this also ends the batches of other conversations.
func (m *Mail) Limit(waiting []*Mail) uint64 {
	if Unfinished(m.OpenMail) {
		return NoLimit
	}

	limit := NoLimit
	for _, other := range waiting {
		if other.Seq > m.Seq && Unfinished(other.OpenMail) {
			limit = min(limit, other.Seq)
		}
	}

	return limit
}

func compare(a, b *Mail) int {
	switch {
	case a.isNew() && b.isNew():
		return cmp.Compare(a.Seq, b.Seq)
	case a.isNew():
		return 1
	case b.isNew():
		return -1
	}
	return cmp.Or(a.Due.Compare(b.Due), cmp.Compare(a.Seq, b.Seq))
}

func (m *Mail) yields() bool { return m.Yields || Failed(m.OpenMail) }

func (m *Mail) isNew() bool { return !m.Passed && !m.yields() }

// GivesWay reports whether new mail would go before the message.
func (m *Mail) GivesWay(now time.Time) bool { return m.yields() && now.Sub(m.Due) < YieldFor }

// Admits reports whether other may join a batch that begins with m. An attempt that never finished runs again as it was,
// under the same work key, so that what it sent is not sent under another id (W1).
func (m *Mail) Admits(other *Mail) bool {
	if m.Job != "" || max(m.Attempts, other.Attempts) >= SinglyAfter {
		return false
	}
	if Unfinished(m.OpenMail) {
		return Unfinished(other.OpenMail) && other.RanAt == m.RanAt
	}
	return !Unfinished(other.OpenMail)
}

// Unfinished reports whether the last attempt on the message was cut off rather than failed.
func Unfinished(o events.OpenMail) bool { return o.Running || o.Interrupted }

// Failed reports whether the last attempt on the message failed.
func Failed(o events.OpenMail) bool { return o.Attempts > 0 && !Unfinished(o) }
