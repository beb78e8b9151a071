package turn_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestTheFileWithTheMostTokensGivesWay(t *testing.T) {
	said := []llm.ChatMessage{{Files: []llm.File{
		{Name: "photo", MediaType: "image/png", Data: strings.Repeat("a", 2<<20)},
		{Name: "manual", MediaType: llm.PDF, Data: strings.Repeat("a", 1<<20)},
		{Name: "note", Data: strings.Repeat("a", 100<<10)},
	}}}
	shrunk := turn.ShrinkFile(said, 0)
	if f := said[0].Files; !shrunk || f[0].LeftOut != "" || f[1].LeftOut == "" || len(f[2].Data) != 100<<10 {
		t.Errorf("shrunk: %t; the files have %d, %d and %d bytes", shrunk, len(f[0].Data), len(f[1].Data), len(f[2].Data))
	}
}

func TestWorkThatAJobContinuesHasBegun(t *testing.T) {
	for _, req := range []turn.Request{
		{Events: []turn.TriggerEvent{{Type: events.JobFinished}}},
		{Events: []turn.TriggerEvent{{Type: events.A2AMessage}}, Resume: &turn.Resume{}},
	} {
		if !turn.WorkOf(&turn.Turn{Request: req}).Begun {
			t.Errorf("%+v counts as new work", req)
		}
	}
}

func TestALimitHidesNoLostSeatOrLiveProcess(t *testing.T) {
	for _, cause := range []error{turn.ErrFenced, subprocess.ErrAlive} {
		if err := turn.AfterLargeLimit(t.Context(), cause); !errors.Is(err, cause) {
			t.Errorf("%v becomes %v", cause, err)
		}
	}
}
