package job

import (
	"encoding/json"
	"fmt"
	"strconv"
	"time"
)

// Background is what led to a job, for whoever decides it. Its texts are as strangers, agents and tools wrote them.
type Background struct {
	Sender     string
	SenderName string // the sender's own choice
	Message    string // the text of the mail that began the work
	Reason     string // what the agent said as it suspended
	// Lookups are the agent's newest calls since that mail, oldest first. It is nil if they are not recorded.
	Lookups        []Lookup
	EarlierLookups int // how many calls were left out
}

// SoFar helps an approver to notice that a large amount was split. A list is nil if it is not known. A total includes
// the calls of other customers, so it must never be stored in the job, sent in a notice or told to the agent.
type SoFar struct {
	Totals           []Total
	EarlierCalls     []EarlierCall // oldest first
	MoreEarlierCalls bool
}

// A Total says how much of one limit of a rule's total is used, without the call that waits.
type Total struct {
	Of     string   // the expression that is added up, or "calls"
	Period string   // such as "today"
	Whose  string   // such as "this user"
	Used   *float64 // nil: it could not be read
	Adds   float64
	Limit  float64

	Rule        string // such as "rules[2]"
	Denies      bool   // otherwise the rule asks for approval
	Unevaluated bool   // the call's amount cannot be evaluated, so Adds fills the total
}

// String returns a text such as "29 of 40 used today by the seat; this call adds 13 (args.amount). Above the limit,
// rules[2] denies the call."
func (t Total) String() string {
	number := func(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }
	used := "an unknown amount"
	if t.Used != nil {
		used = number(*t.Used)
	}

	of := t.Of
	if t.Unevaluated {
		of += " cannot be evaluated, so it fills the total"
	}
	effect := "asks for approval"
	if t.Denies {
		effect = "denies the call"
	}

	return fmt.Sprintf("%s of %s used %s by %s; this call adds %s (%s). Above the limit, %s %s.",
		used, number(t.Limit), t.Period, t.Whose, number(t.Adds), of, t.Rule, effect)
}

// An EarlierCall is a call of the tool that an approval is about, from the same conversation and memory scope.
type EarlierCall struct {
	At        time.Time
	Arguments string // JSON text, perhaps shortened; "" if the reader may not see it
	Outcome   string // an events.CallOutcome
}

// A Lookup is a call that an agent made before it suspended.
type Lookup struct {
	Tool      string
	Arguments string // JSON text, unless Cut
	Result    string // or the error, if Failed
	Failed    bool
	Cut       bool // Arguments or Result were shortened
	Withheld  bool // the reader may not see Arguments and Result, which are empty
}

// Words returns a string, or an object's text or reason. Other values stay JSON, but an empty object says nothing.
func Words(value json.RawMessage) (text string) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(value, &fields) == nil && len(fields) == 0 {
		return ""
	}
	for _, candidate := range []json.RawMessage{value, fields["text"], fields["reason"]} {
		if json.Unmarshal(candidate, &text) == nil {
			return text
		}
	}
	return string(value)
}
