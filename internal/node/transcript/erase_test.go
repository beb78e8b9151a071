package transcript_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/node/transcript"
)

func TestEraseKeepsTheLinesOfOtherMail(t *testing.T) {
	t.Parallel()
	all, his, reflection := transcript.New(), on("dev"), on("dev")
	his.Events, reflection.Events = []runner.TriggerEvent{{ID: "mail-2"}}, []runner.TriggerEvent{{ID: "due", Type: events.ReflectionDue}}
	all.Wrote(on("dev"), "hers", false)
	all.Wrote(his, "his", false)
	all.Wrote(reflection, "of both", false)
	all.Wrote(runner.Request{Seat: "dev"}, "between turns", false)
	all.Wrote(on("ops"), "of another seat", false)
	all.Erase(func(seat string) bool { return seat == "dev" }, func(_, id string) bool { return id == "mail-1" })
	want(t, all.Since("dev", 0, 9), "line 1 (erased)", "line 2 his", "line 3 (erased)", "line 4 (erased)")
	want(t, all.Since("ops", 0, 9), "line 1 of another seat")
}
