package sandbox_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
)

func TestAnAbsenceCountsOnlyWhileOthersRenew(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const maxGap = 25 * time.Second
		var watched, want time.Duration
		a := &sandbox.Absences{MaxGap: maxGap, Watched: func() time.Duration { return watched }}
		a.Saw("host", 2)

		for i, gap := range rapid.SliceOf(rapid.IntRange(0, 100)).Draw(t, "gaps") {
			watched += time.Duration(gap) * time.Second
			want += min(time.Duration(gap)*time.Second, maxGap)
			a.Saw("host", 1) // its claim, once its renewals are pruned
			a.Saw("other", uint64(3+i))
			if a.Of("host") != want || a.Of("never seen") != want || a.Of("other") != 0 {
				t.Fatalf("the host is absent for %v, want %v; the other for %v", a.Of("host"), want, a.Of("other"))
			}
		}
	})
}

// ttlMachine notes the TTL of the last poll.
type ttlMachine struct {
	sandboxtest.Fake
	ttl time.Duration
}

func (m *ttlMachine) Poll(_ context.Context, _ sandbox.Ref, ttl time.Duration) (sandbox.Status, error) {
	m.ttl = ttl
	return sandbox.Status{}, nil
}

func TestALatePollDoesNotAdmitAReplacedLaunch(t *testing.T) {
	for name, c := range map[string]struct {
		checkpoint events.Millis
		recorded   bool
		unread     error
		want       time.Duration
	}{
		"the job has it":       {checkpoint: 5000, recorded: true, want: time.Hour},
		"the job has moved on": {checkpoint: 5000},
		"the record is unread": {checkpoint: 5000, recorded: true, unread: events.ErrUnavailable},
		"without checkpoints":  {unread: events.ErrUnavailable, want: time.Hour},
	} {
		machine := &ttlMachine{ttl: -1}
		h := hostOf(machine)
		h.Recorded = func(context.Context, sandbox.Ref) (bool, error) { return c.recorded, c.unread }
		ref := placedRef("x")
		ref.Spec.Checkpoint = c.checkpoint

		if _, err := h.Poll(t.Context(), ref, time.Hour); err != nil || machine.ttl != c.want {
			t.Errorf("%s: the keeper got a TTL of %v (%v), want %v", name, machine.ttl, err, c.want)
		}
	}
}

// holderOf returns the router of a holder, whose only other node is "host".
func holderOf(machine sandbox.Provider, gone *time.Duration, unknown *error) *sandbox.Router {
	handlers := map[[2]string]bus.Handler{}
	holder := &sandbox.Router{LeaseTTL: 3 * time.Second, Gone: func(context.Context, string) (time.Duration, error) { return *gone, *unknown }}
	holder.Serve(fakeBus{"holder", handlers}, "holder:00000001")
	(&sandbox.Router{Local: machine}).Serve(fakeBus{"host", handlers}, "host:00000001")

	return holder
}

func TestALaunchWithCheckpointsAndItsAbsentHost(t *testing.T) {
	gone := time.Minute
	var unknown error
	machine := &sandboxtest.Fake{}
	holder := holderOf(machine, &gone, &unknown)

	ref := placedRef("x")
	ref.Node = "host"
	ref.Spec.Checkpoint = 5000
	ref.Spec.Model = &events.ModelProviderSpec{}
	if err := holder.Start(t.Context(), ref, sandbox.Input{}); err != nil {
		t.Fatal(err)
	}
	if admitted := machine.Launches()[0].PollWithin.Duration(); admitted > holder.LeaseTTL {
		t.Errorf("its proxy is admitted for %v, and so after its retry has begun", admitted)
	}

	if err := holder.Stop(t.Context(), ref); !errors.Is(err, events.ErrUnavailable) || len(machine.Live()) == 0 {
		t.Errorf("the stop has asked an absent node, or is given up: %v", err)
	}

	unknown = events.ErrUnavailable
	if absent := holder.Absence(t.Context(), ref); absent != 0 {
		t.Errorf("an unknown presence counts as an absence of %v", absent)
	}
	if err := holder.Stop(t.Context(), ref); err != nil || len(machine.Live()) > 0 {
		t.Errorf("the stop has not reached the node: %v", err)
	}
}
