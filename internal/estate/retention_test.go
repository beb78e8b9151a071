package estate_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/estate"
)

func TestWhatHoldsTheFloor(t *testing.T) {
	for status, want := range map[records.CopyStatus]string{
		{State: "CURRENT", Generation: 2, Complete: true, Position: 50}: "age 50",
		{State: "BEHIND", Generation: 2, Complete: true, Position: 7}:   "node 7",
		{State: "UNKNOWN"}: "node 0",
		{State: "CURRENT", Generation: 1, Complete: true, Position: 90}:       "node 0",
		{Reason: "wrong_stream", Generation: 2, Complete: true, Position: 90}: "node 0",
		{State: "REBUILDING"}:                            "hold 0",
		{Reason: "stalled", Generation: 2, Position: 90}: "hold 0",
	} {
		if got := estate.Floor(50, 2, status); got != want {
			t.Errorf("%+v: got %+v, want %+v", status, got, want)
		}
	}
}
