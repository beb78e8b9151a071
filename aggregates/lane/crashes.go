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
// A suspect waits after its own crash, and after that of any other suspect. Other mail goes on, unless some of it has been in a crash
// that a suspect was not in. Then there may be many such messages, each good for another node, and the whole mailbox waits.
func AfterCrashes(c events.CursorSnapshot, seq uint64) (epoch uint64, waits bool) {
	var suspects []uint64 // the epochs at which they were last cut off
	var other uint64      // the newest such epoch of the rest
	for _, o := range c.Open {
		switch {
		case !o.Running || o.RanAt == c.Epoch:
		case !suspected(c.Tried, o):
			other = max(other, o.RanAt)
		default:
			waits = waits || o.Seq == seq
			suspects = append(suspects, o.RanAt)
		}
	}

	if other > 0 && slices.ContainsFunc(suspects, func(at uint64) bool { return at != other }) {
		return max(slices.Max(suspects), other), true
	}
	if !waits {
		return 0, false
	}

	return slices.Max(suspects), true // or each suspect would end a node right after the other's
}

// Suspect reports whether o is suspected of ending its nodes, and has had no attempt since its last crash.
func Suspect(c events.CursorSnapshot, o events.OpenMail) bool {
	return o.Running && o.RanAt != c.Epoch && suspected(c.Tried, o)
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
