package roster

import (
	"hash/fnv"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/projections"
)

// share is the part of a company's seats whose mailboxes this node registers: number at, from 0,
// of that many. A hundred nodes that each registered ten thousand seats would keep the brokers
// from all other work.
type share struct{ at, of int }

// has says whether the seat is in the share, the same on every node.
func (s share) has(handle string) bool { return pick(handle, s.of) == s.at }

// pick maps a name to a number below n.
func pick(name string, n int) int {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name)) // never fails
	return int(h.Sum32() % uint32(n))
}

// shareFrom is how many missing mailboxes at most each node tries to register, all of
// them; more are shared out.
const shareFrom = 16

// patience is how long a node waits while the others register nothing of their
// shares. Then it registers everything: one of them has a presence and does not work.
// The nodes take turns, or they would all write the same records.
func (s share) patience(ttl time.Duration) time.Duration { return 2*ttl/3 + time.Duration(s.at)*ttl/9 }

// shareOf is this node's share: the nodes with a presence have equal ones, in the order
// of their ids, and this one has a share also before its presence is in the view. A node
// that died may still have a presence there; it has no share.
func (r *Keeper) shareOf() (share, error) {
	mine := share{of: 1}
	err := r.Views.View(func(v projections.View) error {
		fleet, err := v.Fleet()
		for _, n := range fleet.Nodes {
			if n.Holder == nil || n.ID == r.Node || r.Lapsed(n.Holder.Owner) {
				continue
			}
			mine.of++
			if n.ID < r.Node {
				mine.at++
			}
		}
		return err
	})
	return mine, err
}

// headway notes how much the others had left, and judges whether they get on.
type headway struct {
	left  int
	since clock.Instant // since when they have that much left
}

// stuck is told how much the others have left now, and says whether they had as much
// left for all of the patience.
func (p *headway) stuck(left int, now clock.Instant, patience time.Duration) bool {
	if left == 0 || left != p.left {
		*p = headway{left, now}
		return false
	}
	return clock.TakerElapsed(p.since, now) >= patience
}

// registry is what the view has of mailboxes. It reads those again that changed.
type registry struct {
	mark uint64
	all  map[string]projections.Mailbox
}

// update brings it up to what v has; after an error the next call does.
func (m *registry) update(v projections.View) error {
	changed, now, known := v.ChangedSeats(m.mark)
	var err error
	if known {
		err = projections.Reread(m.all, changed.Mailboxes, v.Mailbox)
	} else {
		m.all = map[string]projections.Mailbox{}
		err = projections.EachMailbox(v, func(box projections.Mailbox) { m.all[box.Handle] = box })
	}
	if err == nil {
		m.mark = now
	}
	return err
}
