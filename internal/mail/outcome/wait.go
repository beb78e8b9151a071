package outcome

import "time"

// A Wait says why some mail has no result yet. It is the API's MailWait, whose fields schema.graphql describes.
type Wait struct {
	For    string     `json:"for"`
	Until  *time.Time `json:"until"`
	Text   string     `json:"text"`   // made of fixed words and Until, so every caller may see it
	Detail *string    `json:"detail"` // may name people and quote errors, so it is only for the role read
}

// What mail waits for. Callers of the API see these values.
const (
	ForTurn         = "turn"
	ForQueue        = "queue"
	ForConversation = "conversation"
	ForRetry        = "retry"
	ForCall         = "call"
	ForProvider     = "provider"
	ForCap          = "cap"
	ForService      = "service"
	ForFault        = "fault"
	ForPause        = "pause"
	ForNode         = "node"
	ForPerson       = "person"
	ForJob          = "job"
	ForSeat         = "seat"
	ForOperator     = "operator"
	ForUnknown      = "unknown"
)

// reasons has words that follow "because".
var reasons = map[string]string{
	ForTurn:         "its turn is still running",
	ForConversation: "the seat has not finished with that mail",
	ForRetry:        "an attempt has failed, and the next one is not yet due",
	ForCall:         "an outside call of the seat's former holder has no result, and may still be under way",
	ForProvider:     "the model's provider has interrupted its turn",
	ForCap:          "the seat has reached a budget or a rate limit",
	ForService:      "the seat's service cannot be reached",
	ForFault:        "the seat cannot begin turns just now",
	ForPause:        "the seat is paused",
	ForNode:         "no node runs the seat",
	ForPerson:       "a person has yet to decide or to answer",
	ForJob:          "a job has not ended",
	ForSeat:         "another seat has yet to answer a question",
	ForOperator:     "the work has failed, and only an operator can have it tried again",
}

// A Cause is what keeps mail from its result. The zero value is none.
type Cause struct {
	For    string
	Until  time.Time // zero if it is not known
	Detail string

	Behind bool // it is the cause of an earlier mail of the same conversation
}

// Wait words the cause, with its detail only if that is asked for. It returns nil for the zero Cause.
func (c Cause) Wait(detailed bool) *Wait {
	if c.For == "" {
		return nil
	}

	w := &Wait{For: c.For, Text: "It waits because " + reasons[c.For] + "."}
	switch {
	case c.For == ForUnknown:
		w.Text = "The node cannot tell now whether it waits, or for what."
	case c.For == ForQueue:
		w.Text = "It waits for its next turn."
	case c.Behind:
		w.Text = "It waits behind an earlier mail of its conversation, because " + reasons[c.For] + "."
	}

	if !c.Until.IsZero() {
		w.Until = new(c.Until.UTC().Add(time.Second - 1).Truncate(time.Second)) // never before the end
		w.Text += " That is expected to end by " + w.Until.Format(time.RFC3339) + "."
	}
	if detailed && c.Detail != "" {
		w.Detail = &c.Detail
	}

	return w
}
