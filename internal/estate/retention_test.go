package estate

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/records"
)

func TestWhatHoldsTheFloor(t *testing.T) {
	age := term{name: heldByAge, position: 50}
	for status, want := range map[records.CopyStatus]term{
		{State: "CURRENT", Generation: 2, Complete: true, Position: 50}: age,
		{State: "BEHIND", Generation: 2, Complete: true, Position: 7}:   {heldByNode, "a", 7},
		{State: "UNKNOWN"}: {heldByNode, "a", 0},
		{State: "CURRENT", Generation: 1, Complete: true, Position: 90}:          {heldByNode, "a", 0},
		{Reason: reasonWrongStream, Generation: 2, Complete: true, Position: 90}: {heldByNode, "a", 0},
		{State: "REBUILDING"}:                                {heldByHold, "a", 0},
		{Reason: reasonStalled, Generation: 2, Position: 90}: {heldByHold, "a", 0},
	} {
		status.Node = "a"
		if got := lowest(append([]term{age}, copyTerms([]records.CopyStatus{status}, 2)...)); got != want {
			t.Errorf("%+v: got %+v, want %+v", status, got, want)
		}
	}
}
