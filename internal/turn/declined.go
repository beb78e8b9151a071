package turn

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// declined reports whether a model or a content filter has refused the attempt for good.
func (a *attempt) declined() bool { return errors.Is(a.err, llm.ErrDeclined) && a.mayFailForGood() }

// mayFailForGood reports whether an error that the same input would cause again is final. A batch fails as after any other
// error, and so comes to run singly, which shows which mail is at fault; but not if the provider forbids a repeat. A
// reflection is retried with fewer turns.
func (a *attempt) mayFailForGood() bool {
	final := len(a.todo) == 1 || errors.Is(a.err, llm.ErrNoRepeat)
	return final && a.todo[0].mail.Type != events.ReflectionDue
}

// remembered returns the turn as the seat is to remember it. Of a declined one that is what it did, and not its mail: a
// model that read that would decline the conversation's later turns too.
func (a *attempt) remembered() *Turn {
	if !errors.Is(a.err, llm.ErrDeclined) {
		return a.turn
	}
	note := fmt.Sprintf("(Left out, because a model declined it. Tools that the turn had called: %v.)", a.turn.Called)
	data, _ := json.Marshal(map[string]string{"text": note}) // texts always encode
	t := *a.turn
	t.Events = slices.Clone(t.Events)
	for i := range t.Events {
		t.Events[i].Data = data
	}
	return &t
}

// tooLong reports whether the attempt fails its mail for good, as one does whose reply is too large to be kept. Another
// attempt would cost as much, and most likely write the same.
func (a *attempt) tooLong() bool {
	return errors.Is(a.err, runner.ErrTooLong) && a.mayFailForGood()
}
