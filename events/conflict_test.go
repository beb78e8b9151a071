package events_test

import (
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func TestOnlyConflictsAreTriedAgain(t *testing.T) {
	conflict := &events.ConflictError{Subject: "a"}
	for name, answers := range map[string][]error{
		"stored at once":  {nil},
		"stored last":     {conflict, conflict, nil},
		"another error":   {conflict, events.ErrUnknown},
		"always too late": {events.ErrConflict, events.ErrConflict, conflict},
	} {
		calls := 0
		err := events.RetryOnConflict(3, func() error {
			if calls++; calls > len(answers) {
				t.Fatalf("%s: tried %d times", name, calls)
			}
			return answers[calls-1]
		})
		if calls != len(answers) || !errors.Is(err, answers[len(answers)-1]) {
			t.Errorf("%s: got %v after %d calls", name, err, calls)
		}
	}
}
