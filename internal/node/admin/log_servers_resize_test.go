package admin_test

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/projections"
)

const enough = time.Minute

func operatorOf(b *natstest.Brokers, store *broker.JetStream) *admin.Operator {
	return &admin.Operator{Deps: admin.Deps{
		Shell: commands.New(broker.NewLog(store), store.Subjects(), "n1:00000001"), Now: clock.System, Log: slog.New(slog.DiscardHandler),
		Copy:       func(events.Stream) projections.Copy { return projections.Copy{} },
		LogServers: &admin.LogServers{Server: b.Server(0), Store: store, Wanted: 3, Nodes: func() []string { return nil }},
	}}
}

// awaitVoters waits until the cluster has these voters beside its first three.
func awaitVoters(t *testing.T, b *natstest.Brokers, extra ...string) {
	t.Helper()
	poll.Until(t, enough, 50*time.Millisecond, "the voters", func() bool {
		voters, _ := b.Server(0).Voters()
		lacks := func(name string) bool {
			return !slices.ContainsFunc(voters, func(m server.Member) bool { return m.Name == name })
		}

		return len(voters) == 3+len(extra) && !slices.ContainsFunc(extra, lacks)
	})
}

// addVoters returns once new servers have a vote, and no replica.
func addVoters(t *testing.T, b *natstest.Brokers, names ...string) []*server.Server {
	t.Helper()
	added := startVoters(t, b, names...)
	awaitVoters(t, b, names...)

	return added
}

func startVoters(t *testing.T, b *natstest.Brokers, names ...string) (added []*server.Server) {
	t.Helper()
	for _, name := range names {
		cfg := b.ServerConfig(0)
		cfg.Name = name
		cfg.StoreDir = t.TempDir()
		cfg.Listen = ""
		cfg.Cluster.Listen = natstest.FreePorts(t, 1)[0]
		s, err := server.Start(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Shutdown)
		added = append(added, s)
	}

	return added
}

// Of two dead voters, only that of a removed node loses its vote by itself.
func TestServerOfARemovedNodeLosesItsVote(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	leveltest.Raise(t, store)
	for _, s := range addVoters(t, b, "kept", "gone") {
		s.Shutdown()
	}

	shell := commands.New(broker.NewLog(store), store.Subjects(), "n1:00000001")
	if _, err := shell.RemoveNode(t.Context(), events.NodeRemoved{Node: "gone", By: "admin", Reason: "retired"}); err != nil {
		t.Fatal(err)
	}

	ended := make(chan error)
	go func() { ended <- removed.DismissVoters(t.Context(), b.Server(0), store, slog.New(slog.DiscardHandler)) }()
	t.Cleanup(func() { <-ended })
	awaitVoters(t, b, "kept")
}

// Two voters without a replica make a majority with the one server that is left. That server may lack acknowledged writes.
func TestNoRemovalWhileAStreamHasNoMajority(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	addVoters(t, b, "n4", "n5")
	b.Stop(1)
	b.Stop(2)

	_, err := operatorOf(b, store).Operate(t.Context(), operation.Act{DryRun: true}, operation.RemoveLogServer{ID: "n2"})
	if !errcode.Is(err, errcode.NoQuorum) {
		t.Errorf("got %v", err)
	}
}

// A record that its source cannot read would be missing on both new servers.
func TestNoGrowthFromADamagedCopy(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	leveltest.Raise(t, store)
	addVoters(t, b, "n4", "n5")
	for _, text := range []string{"zebra", "after it"} {
		b.Publish(t, "crewlet.agent.ada.inbox", []byte(text))
	}

	block := filepath.Join(b.ServerConfig(0).StoreDir, "jetstream/$G/streams/CREWLET_MAIL/msgs/1.blk")
	var stored []byte
	poll.Until(t, enough, 50*time.Millisecond, "the mail is on the disk", func() bool {
		stored, _ = os.ReadFile(block)
		return bytes.Contains(stored, []byte("after it"))
	})
	if err := os.WriteFile(block, bytes.Replace(stored, []byte("zebra"), []byte("cobra"), 1), 0o600); err != nil {
		t.Fatal(err)
	}

	done, err := operatorOf(b, store).Operate(t.Context(), operation.Act{}, operation.ResizeLog{Servers: 5})
	if err != nil || !done.Resize.Waits || !strings.Contains(done.Resize.Step, "n1, which has a damaged copy") {
		t.Errorf("got %+v, %v", done.Resize, err)
	}
}

// The server that was forgotten is the one to name, and not only those that are right.
func TestListNamesTheServerThatMissedStepOne(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	b.Change(1, func(c *server.Config) {
		c.Cluster = new(*c.Cluster)
		c.Cluster.NextSecret = "next"
	})
	store := b.Store(0)

	var watching sync.WaitGroup
	t.Cleanup(watching.Wait)
	for i := range 2 {
		watching.Go(func() { _ = b.Server(i).Watch(t.Context(), store.Subjects()) })
	}

	servers := operatorOf(b, store).LogServers
	servers.Current = store.CurrentReplicas
	servers.Level = func() int { return level.Base }
	poll.Until(t, enough, 200*time.Millisecond, "n1 is named", func() bool {
		list, _ := servers.List(t.Context())
		return len(list) > 0 && list[0].Problem != nil && strings.Contains(*list[0].Problem, "accepts only one secret")
	})
}

// A script that starts two servers may ask before they have their votes.
func TestResizeWaitsForServersThatAreJoining(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	leveltest.Raise(t, store)
	awaitVoters(t, b)
	startVoters(t, b, "n4", "n5")

	began := time.Now()
	_, err := operatorOf(b, store).Operate(t.Context(), operation.Act{DryRun: true}, operation.ResizeLog{Servers: 5})
	if err != nil && time.Since(began) < 5*time.Second { // on a busy machine, they may take longer than it waits
		t.Errorf("it was refused without a wait: %v", err)
	}
}
