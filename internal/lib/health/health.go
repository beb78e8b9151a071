// Package health has the words in which the parts of a node say how the use of an outside service went. Package alarm
// decides what follows.
package health

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// Kind is a class of things that seats depend on. It is stored.
type Kind string

// The kinds of dependencies.
const (
	Provider Kind = "provider" // of language models
	Server   Kind = "server"   // of tools, by MCP or REST
	Service  Kind = "service"  // that runs the agent of a seat
	Mailbox  Kind = "mailbox"  // that a seat reads
	Channel  Kind = "channel"  // to which a seat posts; a callback is one
	Secret   Kind = "secret"
	Disk     Kind = "disk"

	Repository Kind = "repository" // on whose issues a seat works
	LogServer  Kind = "log_server" // an embedded server of the event log
	Mail       Kind = "mail"       // that waits for a seat in the event log; the status lists the positions of lost mail
	Duty       Kind = "duty"       // that one node does for the fleet, such as backups

	Certificate Kind = "certificate" // that a node uses, and that expires soon; the name is its key in the node file
)

// Statuses of failures without a status of HTTP.
const (
	Failed     = "error"
	NotReached = "not reached"
	NoAnswer   = "no answer"
)

// A Use says how one use of a dependency went. All but Case may be stored, logged and sent to the staff, so they must
// have nothing that a customer or an outside service wrote.
type Use struct {
	Kind Kind
	Seat string // "" if all seats of the node share the dependency
	Node string // whose dependency it is, if Seat is ""; "" for the node that reports
	Name string
	Tool string // of a server; "" for the server as a whole

	Status string // "" if it worked
	// Case is set if the request itself may be at fault, as with a booking that does not exist. It is the same for all
	// requests of one customer.
	Case string
	// Certain says that one such failure is enough for an alarm.
	Certain bool
}

// A Reporter is told of uses. It does not block.
type Reporter func(Use)

// Report tells r of a use, unless r is nil.
func (r Reporter) Report(u Use) {
	if r != nil {
		r(u)
	}
}

// Error is the failure of a dependency. It reads like Err.
type Error struct {
	Err       error
	Status    string
	OfRequest bool   // other requests may well succeed
	Request   string // its method and path, for the record of the turn; may be ""
}

func (e *Error) Error() string { return e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }

// HTTPError marks err as a response with that status. APIs also answer 403 for another customer's data.
func HTTPError(err error, status int) *Error {
	e := &Error{Err: err, Status: StatusLine(status)}
	switch status {
	case http.StatusUnauthorized, http.StatusProxyAuthRequired, http.StatusRequestTimeout, http.StatusTooManyRequests:
	default:
		e.OfRequest = status < http.StatusInternalServerError
	}

	return e
}

// StatusLine returns a status such as "404 Not Found".
func StatusLine(status int) string {
	return strings.TrimSpace(fmt.Sprint(status, " ", http.StatusText(status)))
}

// Like marks err as cause is marked, or else with a status. It is for an error that has only the text of its cause.
func Like(err, cause error, status string) error {
	if marked, ok := errors.AsType[*Error](cause); ok {
		return &Error{Err: err, Status: marked.Status, OfRequest: marked.OfRequest}
	}

	return &Error{Err: err, Status: status}
}

// Ended returns u after a request that ended with err, which may be nil. customer names whom it was for; it is "" for a
// request of the node's own.
func (u Use) Ended(err error, customer string) Use {
	if err != nil {
		u.Status = Failed
	}
	if marked, ok := errors.AsType[*Error](err); ok {
		u.Status = marked.Status
		if marked.OfRequest {
			u.Case = customer
		}
	}

	return u
}
