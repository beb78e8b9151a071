package job

import "github.com/seat-tenure/tenure/events"

// UnsentError says that an approved call was given up at its attestation. The call has certainly not left, and the seat's
// memory has no row of it. The attestation may have been stored.
type UnsentError struct {
	Run    string
	Number int
	Err    error
}

func (e *UnsentError) Error() string {
	return "the approved call has not been made yet, because it could not be attested: " + e.Err.Error()
}

func (e *UnsentError) Unwrap() error { return e.Err }

// Unspend lets a later attempt make the approved call. Only the attempt that spent the approval may ask for it, after an
// UnsentError.
func Unspend(j Record, unsent events.CallRef) Record {
	j.Spent = false
	j.Unsent = unsent
	return j
}
