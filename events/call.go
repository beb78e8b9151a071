package events

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// OutsideCall is a call of a tool that reaches outside, as the seat remembers it.
type OutsideCall struct {
	Run      string    `json:"run"`    // names the attempt at the work
	Number   int       `json:"number"` // of the call in the run, from 1
	Tool     string    `json:"tool"`
	Same     string    `json:"same"`           // the same for calls of the same tool with the same arguments
	Args     []byte    `json:"args,omitempty"` // JSON; left out if it is too long
	EventIDs []string  `json:"event_ids"`      // of the mail that the run was about
	Node     string    `json:"node,omitempty"` // set if what the call changed stays on that node
	Began    time.Time `json:"began"`
	// Repeats is set if the call was made under the ids of an earlier one. EventIDs are then those of that call.
	Repeats *CallRepeat `json:"repeats,omitempty"`
	// Wait is how long the call may still be under way after its tenure has ended. Only a server's call has it.
	Wait Millis `json:"wait_ms,omitempty"`
	// Thread is the TurnToken of the call's conversation. Below feature level 5, only a call with a Wait has it.
	Thread string `json:"thread,omitempty"`
	// Totals are what the call adds to the totals of its seat's rules.
	Totals []TotalCharge `json:"totals,omitempty"`
}

// CallRepeat names the call of another batch that a run took for its own.
type CallRepeat struct {
	WorkKey string   `json:"work_key"` // of that batch
	Nth     int      `json:"nth"`      // among its calls with the same arguments, from 1
	For     []string `json:"for"`      // the mail of the run that took it
}

// of is what the row's key is made from.
func (c OutsideCall) of() string { return c.Run + "/" + strconv.Itoa(c.Number) }

// ID returns the id of the call's row.
func (c OutsideCall) ID() RowID { return NewRowID(KindCall, c.of()) }

func (c OutsideCall) validate(r RowBody) error {
	return errors.Join(r.whole(KindCall, c.of()), present("run", c.Run), positive("number", uint64(max(0, c.Number))), present("tool", c.Tool), present("same", c.Same))
}

// CallOutcome is the result of a call that reaches outside.
type CallOutcome string

// The outcomes of calls.
const (
	CallMade    CallOutcome = "made"    // it returned
	CallFailed  CallOutcome = "failed"  // it returned an error; it may have had an effect
	CallRefused CallOutcome = "refused" // it was not made
	CallUnknown CallOutcome = "unknown" // it may have been made
)

// CallBegun: the seat's agent is about to make a call that reaches outside. The call is made only after this
// event is stored, and only the tenure that has the seat's memory can store it. So a successor finds every
// call that its predecessors may have made.
type CallBegun struct {
	RowBody
	OutsideCall
}

func (e CallBegun) validate() error { return e.OutsideCall.validate(e.RowBody) }

// CallReturned: the call is over. The event replaces its CallBegun.
type CallReturned struct {
	RowBody
	OutsideCall
	Outcome CallOutcome `json:"outcome"`
	Value   []byte      `json:"value,omitempty"` // JSON; left out if it is too long
	Why     string      `json:"why,omitempty"`   // it failed, or was refused
	Ended   time.Time   `json:"ended"`
	// Replayed is set if the call was made under the ids of one that had been made, and so had no effect of its own.
	Replayed bool `json:"replayed,omitempty"`
}

// WhyReplayed is the reason that lists of calls give for a repeat that only got the earlier result. Its outcome there is refused.
const WhyReplayed = "an earlier attempt made this call, so it was not made again"

func (e CallReturned) validate() error {
	err := e.OutsideCall.validate(e.RowBody)
	if !slices.Contains([]CallOutcome{CallMade, CallFailed, CallRefused}, e.Outcome) {
		err = errors.Join(err, fmt.Errorf("outcome cannot be %q", e.Outcome))
	}
	return err
}

// CallDone is what an episode keeps of a call that reached outside.
type CallDone struct {
	Tool    string      `json:"tool"`
	Outcome CallOutcome `json:"outcome"`
	Began   time.Time   `json:"began"`
	Ended   time.Time   `json:"ended,omitzero"`
	Epoch   uint64      `json:"epoch"`        // of the tenure that made it
	Begun   uint64      `json:"position"`     // of its CallBegun, which is dropped with the work
	To      string      `json:"to,omitempty"` // the recipient of a send or an ask

	Replayed bool `json:"replayed,omitempty"` // as in CallReturned
}
