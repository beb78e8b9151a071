package operate_test

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/broker/natstest"
	"github.com/seat-tenure/tenure/clock"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/check/poll"
	"github.com/seat-tenure/tenure/internal/fleet/level/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/operate"
	"github.com/seat-tenure/tenure/refusal"
)

const enough = time.Minute

// With an older build in the fleet, a resize would keep that node from starting again.
func TestResizeNeedsLevelSix(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	o := &operate.Operator{Deps: operate.Deps{
		Shell: commands.New(broker.NewLog(store), store.Subjects(), "n1:00000001"), Now: clock.System,
		LogServers: &operate.LogServers{Server: b.Server(0), Store: store, Wanted: 3, Nodes: func() []string { return nil }},
	}}
	dryRun := func() error {
		_, err := o.Operate(t.Context(), graph.Act{DryRun: true}, graph.ResizeLog{Servers: 3})
		return err
	}

	if err := dryRun(); !refusal.Is(err, refusal.NeedsUpgrade) {
		t.Errorf("at level 1: %v", err)
	}
	leveltest.Raise(t, store)
	poll.UntilNil(t, enough, 50*time.Millisecond, "the dry run passes", dryRun)
}

// Of two dead voters, only that of a removed node loses its vote by itself.
func TestServerOfARemovedNodeLosesItsVote(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	leveltest.Raise(t, store)
	awaitVoters := func(want ...string) {
		poll.Until(t, enough, 50*time.Millisecond, "the voters", func() bool {
			voters, _ := b.Server(0).Voters()
			lacks := func(name string) bool {
				return !slices.ContainsFunc(voters, func(m broker.Member) bool { return m.Name == name })
			}

			return len(voters) == len(want) && !slices.ContainsFunc(want, lacks)
		})
	}

	var extra []*broker.Server
	for _, name := range []string{"kept", "gone"} {
		cfg := b.ServerConfig(0)
		cfg.Name, cfg.StoreDir, cfg.Listen = name, t.TempDir(), ""
		cfg.Cluster.Listen = natstest.FreePorts(t, 1)[0]
		s, err := broker.StartServer(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Shutdown)
		extra = append(extra, s)
	}
	awaitVoters("n1", "n2", "n3", "kept", "gone")
	for _, s := range extra {
		s.Shutdown()
	}

	shell := commands.New(broker.NewLog(store), store.Subjects(), "n1:00000001")
	if _, err := shell.RemoveNode(t.Context(), events.NodeRemoved{Node: "gone", By: "admin", Reason: "retired"}); err != nil {
		t.Fatal(err)
	}

	ended := make(chan error)
	go func() { ended <- removed.DismissVoters(t.Context(), b.Server(0), store, slog.New(slog.DiscardHandler)) }()
	t.Cleanup(func() { <-ended })
	awaitVoters("n1", "n2", "n3", "kept")
}
