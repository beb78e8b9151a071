package node_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/node"
)

// expectRetryAfterStop silences the host of a task's first launch, so that the launch is lost and cannot be stopped.
func (d *placingDesk) expectRetryAfterStop(task string) {
	d.t.Helper()
	d.machines["b"].Silence(true)
	d.Until(func() bool { return len(d.job(task).Stop) > 0 })
	d.Advance(30 * time.Second)
	if len(d.machines["c"].Launches()) > 0 {
		d.t.Fatal("the retry has not waited for the stop")
	}
	d.expectWhy(task, "its earlier sandbox has not been stopped yet")

	d.machines["b"].Silence(false)
	d.Until(func() bool { return d.job(task).Sandbox.Launch == 2 })
}

func TestARetryWithoutCheckpointWaitsForTheStop(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		d.give("t1")
		d.expectRunning("b:t1")
		d.expectRetryAfterStop("t1")
	})
}

// An admittingMachine counts the polls that would admit a launch's model proxy.
type admittingMachine struct {
	sandbox.Machine
	admissions *atomic.Int32
}

func (m admittingMachine) Poll(ctx context.Context, ref sandbox.Ref, ttl time.Duration) (sandbox.Status, error) {
	if ttl > 0 {
		m.admissions.Add(1)
	}

	return m.Machine.Poll(ctx, ref, ttl)
}

// Otherwise a launch would keep itself admitted by its own steps.
func TestChargingForStepsAdmitsNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var admissions atomic.Int32
		d := &stepsDesk{files: map[string][]byte{}}
		d.placingDesk = newPlacingDesk(t, stepsDoc, func(g *node.Given) { g.SandboxMachine = admittingMachine{g.SandboxMachine, &admissions} })
		d.give("t1")
		d.expectRunning("b:t1")

		const rounds = 20
		admissions.Store(0)
		d.Advance(rounds * 3 * time.Second)
		idle := admissions.Swap(0)
		for range rounds {
			d.say("t1", "more")
			d.Advance(3 * time.Second)
		}

		if busy := admissions.Load(); busy > idle+1 || len(d.stored()) != rounds {
			t.Errorf("%d admissions with %d steps, and %d without any", busy, len(d.stored()), idle)
		}
	})
}

func TestTheLastStepsAreCopiedWhenTheirHostReturns(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		const second = "team/shop#2"
		d.revise("lost_after: 1m", "lost_after: 15m, checkpoint: 5s, model_provider: openai")
		d.cancel()
		d.expectRunning()
		d.label()
		d.expectRunning("b:" + second)

		steps := &stepsDesk{placingDesk: d.placingDesk, files: map[string][]byte{}}
		d.nodes["b"].twin.Conn.Faults.CutOff(true)
		steps.say(second, "unseen")
		d.Advance(4 * d.TTL)
		d.expectRunning("b:"+second, "c:"+second)
		steps.expectSteps(second)

		d.nodes["b"].twin.Conn.Faults.CutOff(false)
		d.Until(func() bool { return len(d.job(second).Stop) == 0 })
		d.expectRunning("c:" + second)
		steps.expectSteps(second, "1.1 unseen")
	})
}
