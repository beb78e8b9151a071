package node_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
)

func TestAQuickRetryChargesItsLostLaunchAndRepliesBeforeItsStop(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		const second = "team/shop#2"
		d.revise("lost_after: 1m", "lost_after: 15m, checkpoint: 5s, model_provider: openai")
		d.cancel()
		d.expectRunning()
		d.machines["b"].Run = func(sandboxtest.Launch) (time.Duration, sandbox.Status) {
			return time.Hour, sandbox.Status{Usage: []byte(`{"input_tokens":4321}`)}
		}
		d.label()
		d.expectRunning("b:" + second)
		lost := d.lastLaunch("b")

		d.nodes["b"].stop()
		d.Advance(2 * d.TTL)
		d.expectRunning("b:"+second, "c:"+second)

		d.Op.Send(t.Context(), lost.Report(sandbox.EventExited, sandbox.Status{State: sandbox.Exited, Stdout: "late"}).Mail("dev"))
		d.Advance(time.Second)
		d.machines["c"].Exit(lost.Job, sandbox.Status{Stdout: "fix"})
		d.expectReply(second, "Pushed main+fix to")
		if len(d.job(second).Stop) == 0 {
			t.Error("the reply has waited for the stop, or that is given up")
		}

		charged := map[string]events.Usage{}
		for _, r := range d.History(events.StreamUsage) {
			for _, e := range events.ChargesOf(r.Event) {
				charged[e.Attempt] = e.Total
			}
		}
		if name := lost.Job + ".1." + lost.ID; charged[name+".usage"].Input != 4321 || charged[name+".unknown"].Unreported != 1 {
			t.Errorf("the charges are %+v", charged)
		}

		d.join("b", "1")
		d.Advance(30 * time.Second)
		d.expectRunning()
	})
}
