package node

import (
	"errors"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/projections"
)

// holding returns the seat's tenure as this node's view has it.
func (a answers) holding(handle string) (held commands.Tenure, err error) {
	err = a.n.view(func(r projections.Reader) error {
		s, _, err := r.Seat(handle)
		if s.Holder != nil {
			held = commands.Tenure{Owner: s.Holder.Owner, Epoch: s.Holder.Epoch}
		}
		return err
	})
	return held, err
}

// served returns the epoch of the seat's last tenure that ran turns with a memory and is older than the epoch before, as far as
// this node's view says. It returns 0 if there is none.
func (a answers) served(handle string, before uint64) (epoch uint64) {
	_ = a.n.view(func(r projections.Reader) error { // without a view nothing is known
		page, err := r.Tenures(projections.TenureFilter{Handle: handle}, 0, maxLooked)
		for _, t := range page.Items {
			openedMemory := t.Established > 0 && t.HadMemory && !t.Asleep
			if t.Epoch < before && openedMemory {
				epoch = max(epoch, t.Epoch)
			}
		}
		return err
	})
	return epoch
}

// maxLooked bounds the tenures among which served looks. Many in a row may end before they run turns.
const maxLooked = 100

// holds returns an error unless this node holds that tenure now, by its own clocks: it may have been
// stopped for longer than the lease lasts.
func (n *Node) holds(handle string, epoch uint64) error {
	if left, quick := n.host.Fresh(handle); quick && left <= 0 { // the fence would wait, and a reader should not
		return &seat.NotHeldError{Handle: handle, Epoch: epoch}
	}
	err := n.host.Fence(handle, epoch)
	if errors.As(err, new(*seat.StoppedError)) { // of the turn alone
		return nil
	}
	return err
}
