package projections

import "github.com/seat-tenure/tenure/projections/erasure"

// MailErased reports whether an erasure has ever named the seat's mail with that id, or a post about it.
func (v View) MailErased(handle, id string) (erased bool, _ error) {
	err := withMask(v.rows, func(m erasure.Mask) { erased = m.EverNamed(handle, id) })
	return erased, err
}
