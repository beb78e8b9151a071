package lane

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// suspectAfter is how many attempts on a message must have been cut off before it is suspected of ending its nodes. The
// first time, nothing tells it from the other mail that a lost node was working on.
const suspectAfter = 2

// AfterCrashes reports whether the message at seq has to wait one lease TTL of the fleet, counted from the end of the
// tenure at epoch. A dead node's seats move at once, so mail that ends its node would otherwise end all of them.
//
// A suspect waits before each attempt that follows one that was cut off. Other mail goes on, unless some of it has been in a crash
// that a suspect was not in. Then there may be many such messages, each good for another node, and the whole mailbox waits.
func AfterCrashes(c events.CursorSnapshot, seq uint64) (epoch uint64, waits bool) {
	var suspects []uint64 // the epochs at which they were last cut off
	var own, other uint64 // the same for this message if it is one, and the newest for the rest
	for _, o := range c.Open {
		switch {
		case !o.Running || o.RanAt == c.Epoch:
		case !suspected(c.Tried, o):
			other = max(other, o.RanAt)
		case o.Seq == seq:
			own = o.RanAt
			fallthrough
		default:
			suspects = append(suspects, o.RanAt)
		}
	}

	if other > 0 && slices.ContainsFunc(suspects, func(at uint64) bool { return at != other }) {
		return max(slices.Max(suspects), other), true
	}

	return own, own > 0
}

// suspected counts each attempt as cut off that is not known to have failed, because a cursor forgets how old ones ended.
func suspected(tried []events.Tried, o events.OpenMail) bool {
	cutOff := o.Attempts
	for _, t := range tried {
		if cutOff < suspectAfter {
			break
		}
		if t.Seq == o.Seq && t.End == events.AttemptFailed {
			cutOff -= t.Count
		}
	}

	return cutOff >= suspectAfter
}
