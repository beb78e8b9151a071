package projections

import "github.com/seat-tenure/tenure/events"

const keyErasureHead = "f/erasure"

// erase applies an event of an erasure.
func erase(rows Rows, r events.Recorded) error {
	if err := foldErasure(rows, r); err != nil {
		return err
	}
	return put(rows, keyErasureHead, streamHead{Position: r.Seq})
}

// ErasedUpTo returns the position in FLEET of the newest event of any erasure, or 0.
func (v View) ErasedUpTo() (uint64, error) {
	head, _, err := get[streamHead](v.rows, keyErasureHead)
	return head.Position, err
}
