package projections

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/erasure"
)

// MailErased reports whether an erasure has ever named the seat's mail with that id, or a post about it.
func (v View) MailErased(handle, id string) (erased bool, _ error) {
	err := withMask(v.rows, func(m erasure.Mask) { erased = m.EverNamed(handle, id) })
	return erased, err
}

// MailErasedAnywhere is MailErased for all seats, those that have left the company included. It reads two rows for each seat
// of which any mail was erased.
func (v View) MailErasedAnywhere(id string) (bool, error) {
	const prefix = keyMarks + erasure.MailMarks
	for after := ""; ; {
		first, err := v.rows.Scan(prefix, after, 1)
		if err != nil || len(first) == 0 {
			return false, err
		}

		handle, _, _ := strings.Cut(strings.TrimPrefix(first[0].Key, prefix), "/")
		if erased, err := v.MailErased(handle, id); err != nil || erased {
			return erased, err
		}
		after = prefix + handle + "/~" // past its other marks, which end in hex
	}
}
