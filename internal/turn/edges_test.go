package turn_test

import (
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestWorkThatAJobContinuesHasBegun(t *testing.T) {
	for _, req := range []runner.Request{
		{Events: []runner.TriggerEvent{{Type: events.JobFinished}}},
		{Events: []runner.TriggerEvent{{Type: events.A2AMessage}}, Resume: &runner.Resume{}},
	} {
		if !turn.WorkOf(&turn.Turn{Request: req}).Begun {
			t.Errorf("%+v counts as new work", req)
		}
	}
}

func TestALimitHidesNoLostSeatOrLiveProcess(t *testing.T) {
	for _, cause := range []error{runner.ErrFenced, subprocess.ErrAlive} {
		if err := turn.AfterLargeLimit(t.Context(), cause); !errors.Is(err, cause) {
			t.Errorf("%v becomes %v", cause, err)
		}
	}
}

func TestReportsAreKeptOnlyIfTheAgentMakesThem(t *testing.T) {
	var w turn.Worker

	if ofExec, ofCLI := turn.NewAbout(&w, program.Exec{}), turn.NewAbout(&w, program.CLI{}); ofExec == nil || ofCLI != nil {
		t.Errorf("got %v for a program, and %v for a command-line agent", ofExec, ofCLI)
	}
}
