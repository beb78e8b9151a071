package sandbox_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
)

func hostOf(machine sandbox.Machine) *sandbox.Host {
	return &sandbox.Host{
		Machine: machine, Self: "a.1", Total: 1,
		Check:    func(context.Context, string, events.SandboxSpec) error { return nil },
		Recorded: func(context.Context, sandbox.Ref) (bool, error) { return true, nil },
	}
}

func placedRef(id string) sandbox.Ref {
	return sandbox.Ref{Job: id, ID: id, Launch: 1, Spec: events.SandboxSpec{Placement: &events.SandboxPlacement{}, LostAfter: events.MillisOf(time.Hour)}}
}

func expectGrant(t *testing.T, h *sandbox.Host, id string, want bool) {
	t.Helper()
	if grant, err := h.Reserve(t.Context(), placedRef(id)); err != nil || (grant.By != "") != want {
		t.Errorf("%s: got %+v (%v), want a slot: %v", id, grant, err, want)
	}
}

func TestAHostCountsItsSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := &sandboxtest.Fake{}
		h := hostOf(machine)
		unplaced := placedRef("unplaced")
		unplaced.Spec.Placement = nil
		h.Start(t.Context(), unplaced, sandbox.Input{})

		expectGrant(t, h, "x", true)
		expectGrant(t, h, "x", true)
		expectGrant(t, h, "y", false)
		<-time.After(sandbox.ReserveFor)
		expectGrant(t, h, "y", true)

		if err := h.Start(t.Context(), placedRef("x"), sandbox.Input{}); err != nil {
			t.Errorf("a recorded start on a full node: %v", err)
		}
		h = hostOf(machine) // as after a restart
		expectGrant(t, h, "z", false)
		machine.Exit("x", sandbox.Status{})
		expectGrant(t, h, "z", true)

		h.Check = func(context.Context, string, events.SandboxSpec) error { return errors.New("no command") }
		expectGrant(t, h, "z", false)
	})
}

func TestAHostRefusesALateStart(t *testing.T) {
	for name, c := range map[string]struct {
		recorded bool
		unread   error
		host     events.Incarnation
	}{
		"the job has moved on":   {},
		"the record is unread":   {recorded: true, unread: events.ErrUnavailable},
		"the node has restarted": {recorded: true, host: "a.0"},
	} {
		machine := &sandboxtest.Fake{}
		h := hostOf(machine)
		h.Recorded = func(context.Context, sandbox.Ref) (bool, error) { return c.recorded, c.unread }

		err := h.Start(t.Context(), placedRef("x"), sandbox.Input{Host: c.host})
		if err == nil || errors.As(err, new(*sandbox.StartError)) || len(machine.Launches()) > 0 {
			t.Errorf("%s: got %v and %d launches", name, err, len(machine.Launches()))
		}
	}
}

func TestAHostDoesNotStopBetweenItsCheckAndAStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := &sandboxtest.Fake{}
		h := hostOf(machine)
		h.Start(t.Context(), placedRef("x"), sandbox.Input{})

		h.Recorded = func(ctx context.Context, ref sandbox.Ref) (bool, error) {
			go h.Stop(ctx, ref)
			synctest.Wait()
			return true, nil
		}
		h.Start(t.Context(), placedRef("x"), sandbox.Input{})
		synctest.Wait()

		if len(machine.Launches()) != 1 || len(machine.Live()) != 0 {
			t.Errorf("%d launches, and %d sandboxes are left", len(machine.Launches()), len(machine.Live()))
		}
	})
}

func TestAHostFindsItsKeepersAfterARestart(t *testing.T) {
	dir := t.TempDir()
	n := startNode(t, dir, true)
	running := shell("exec sleep 600")
	running.Spec.Placement = &events.SandboxPlacement{}
	retried := shell(`echo "${JOB_ANSWER-none}"`)
	retried.Spec.Placement = running.Spec.Placement
	retried.Launch = 2

	start(t, n, running, sandbox.Input{})
	start(t, n, retried, sandbox.Input{})
	if s := pollUntil(t, n, retried, ended); s.Stdout != "none\n" {
		t.Errorf("a retry has the answer %q", s.Stdout)
	}
	n.exit()

	h := hostOf(startNode(t, dir, true))
	expectGrant(t, h, "x", false)
	stop(t, h, running)
	expectGrant(t, h, "x", true)
}
