package broker_test

import (
	"slices"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// A server that was stopped still gets its share of the direct gets. What it does not answer, another
// one does.
func TestDirectGetStoppedServer(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	fleet := b.Store(0).Stream(events.StreamFleet)
	mustAppend(t, fleet, write("crewlet.fleet.company", "{}", nil))
	nc, err := nats.Connect(b.Server(0).NodeURL())
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	const stopped = "stopped.server"
	swallowed := make(chan struct{}, 1)
	restore, err := b.Redirect(0, "$JS.API.DIRECT.GET.CREWLET_FLEET", stopped)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := nc.Subscribe(stopped, func(*nats.Msg) { restore(); swallowed <- struct{}{} }); err != nil {
		t.Fatal(err)
	}
	if err := nc.Flush(); err != nil {
		t.Fatal(err)
	}
	msgs, err := fleet.LastPerSubject(t.Context(), "crewlet.fleet.company")
	if err != nil || len(msgs) != 1 {
		t.Errorf("got %d messages, %v", len(msgs), err)
	}
	select {
	case <-swallowed:
	default:
		t.Error("the question did not go to the stopped server first")
	}
}

// TestGetEachOfSilentReplicas: what no replica gives comes from the leader.
func TestGetEachOfSilentReplicas(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	fleet := b.Store(0).Stream(events.StreamFleet)
	want := mustAppend(t, fleet, write("crewlet.fleet.company", "", nil))
	restore, err := b.Redirect(0, "$JS.API.DIRECT.GET.CREWLET_FLEET", "stopped.server")
	if err != nil {
		t.Fatal(err)
	}
	defer restore()
	if got, err := fleet.GetEach(t.Context(), want); err != nil || !slices.Equal(seqsOf(got), []uint64{want}) {
		t.Errorf("got %v, %v", seqsOf(got), err)
	}
}
