package job

import (
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
)

const whyBlank = "it stands for a job that was shared with a customer who was erased; the call was made, or may have been, and its arguments are replaced by their digest"

// MayBeMade reports whether the call of an approval was made, or may have been. Until j has an outcome, Why warns that its work
// has tried the call before, or that a restore has lost what became of it.
func MayBeMade(j Record) bool {
	warns := TraitsOf(j.Kind).Judged && j.Outcome == "" && j.Why != ""
	return j.Spent || warns
}

// Blank returns what may be kept of an approval whose call was made, when one of several customers in it is erased. The
// others write again, and whoever decides then must learn of the call. call is the digest that is equal for the same call,
// and requested that of the call which the agent asked for.
//
// The copy has a key of its own, since all under the key of j goes. It has ended and owes nothing. It claims no approval,
// because an audit would find no request for one.
func Blank(j Record, call, requested string, now time.Time) Record {
	key := events.RowKey("blank/" + j.Key)
	blank := Record{
		Handle: j.Handle, Key: key, Change: key, Kind: events.JobApproval, To: j.To, Tool: j.Tool, Args: Text(strconv.Quote(call)),
		State: events.JobEnded, End: events.JobCancelled, Outcome: events.JobUnknown, Failure: whyBlank, Closed: true,
		Created: j.Created, Since: End(j, events.JobCancelled, "", now).Since,
	}
	if !j.Requested.IsZero() {
		blank.Requested = Text(strconv.Quote(requested))
	}
	return blank
}

// BlankedCall returns the digest of the call, if Blank has made j.
func BlankedCall(j Record) (call string, is bool) {
	if j.Failure != whyBlank || len(j.Mail) > 0 {
		return "", false
	}
	call, err := strconv.Unquote(string(j.Args.Bytes))
	return call, err == nil
}
