package outcome

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// A Mark warns whoever decides a job.
type Mark struct {
	Kind MarkKind
	Text string
	Job  string    // the other job that Text names, or ""
	At   time.Time // the time that Text gives in RFC 3339 and UTC, or zero
}

// MarkKind is a value of the API's JobMarkKind.
type MarkKind string

// The kinds of marks, which schema.graphql describes.
const (
	SameCallMade  MarkKind = "SAME_CALL_MADE"
	SameCallWaits MarkKind = "SAME_CALL_WAITS"
	SimilarCall   MarkKind = "SIMILAR_CALL"
	NewerMail     MarkKind = "NEWER_MAIL"
	MailUnchecked MarkKind = "MAIL_UNCHECKED"
	ServerChanged MarkKind = "SERVER_CHANGED"
)

// WaitingMail is mail in an inbox.
type WaitingMail struct {
	events.Mail
	At time.Time // when it was stored
}
