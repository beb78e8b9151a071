package broker_test

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// A fleet is not founded with fewer copies of its log than servers. Earlier builds did so: one that
// exists works on.
func TestFewerCopiesThanServers(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	cfg := b.Config()
	cfg.Servers = 3
	for range 2 { // the first refusal leaves no stream behind
		if _, err := broker.Open(t.Context(), b.Conn(0), cfg); !errors.Is(err, broker.ErrFewCopies) || !strings.HasSuffix(err.Error(), "; write 3 on each") {
			t.Fatalf("a new fleet: %v", err)
		}
	}
	mustAppend(t, b.Store(0).Stream(events.StreamFleet), write("crewlet.fleet.host.ada", "", nil))
	if info, err := b.StoreWith(0, cfg).Stream(events.StreamFleet).Info(t.Context()); err != nil || info.Last != 1 {
		t.Errorf("a fleet of an earlier build: %+v, %v", info, err)
	}
	cfg.Replicas = 3
	if _, err := broker.Open(t.Context(), b.Conn(0), cfg); err == nil || !strings.Contains(err.Error(), "num_replicas is 1, needed is 3; write stream.replicas: 1, or ") {
		t.Errorf("with another number of copies: %v", err)
	}
}

// An operator may copy a cluster's log to its other servers while nodes run. So also while it has one copy, nodes
// ask for the position of a leader that answers "not there". Nodes without a log know no routes.
func TestOneCopyMayBecomeThree(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	cfg := b.Config()
	cfg.Replicas = 1
	store := b.StoreWith(0, cfg)
	absent := func() error {
		_, err := store.Stream(events.StreamWork).Last(t.Context(), "crewlet.work.ada.none")
		return err
	}

	// The cluster's leader may not know the new stream yet.
	answered(t, func() error {
		err := absent()
		if errors.Is(err, events.ErrNotFound) {
			return nil
		}

		return errors.Join(errors.New("want ErrNotFound for what is not there"), err)
	})

	restore, err := b.Redirect(0, "$JS.API.STREAM.INFO.CREWLET_WORK", "nowhere")
	if err != nil {
		t.Fatal(err)
	}
	defer restore()
	if err := absent(); !errors.Is(err, events.ErrUnavailable) {
		t.Errorf("what is not there, from a leader that does not tell its position: %v", err)
	}
}

// A server whose disk is lost comes back under its old name with an empty directory. Then the log lives through the
// loss of another one. A server of another name would not replace it: the cluster would wait for both.
func TestReplacedServerTakesItsPlace(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	fleet := store.Stream(events.StreamFleet)
	js, err := jetstream.New(dial(t, b.Server(0).NodeURL()))
	if err != nil {
		t.Fatal(err)
	}
	await := func(what string, there func() (bool, error)) {
		t.Helper()
		poll.UntilNil(t, time.Minute, 50*time.Millisecond, what, func() error {
			if is, err := there(); !is {
				return errors.Join(errors.New("it has not happened"), err)
			}
			return nil
		})
	}
	missing := func(want ...string) func() (bool, error) {
		return func() (bool, error) {
			info, err := fleet.Info(t.Context())
			return err == nil && slices.Equal(info.Missing, want), err
		}
	}
	await("all are there", missing())
	b.AwaitReplicas(t)
	b.Stop(2)
	await("one is missing", missing(broker.ServerID("n3")))
	b.Stop(0)
	b.Stop(1)
	b.Start(0)
	b.Start(1)
	await("one is missing that the others have not seen since their start", missing(broker.ServerID("n3")))
	b.Change(2, func(c *server.Config) { c.StoreDir = filepath.Join(t.TempDir(), "n3") })
	await("it is back", missing())
	log := broker.NewLog(store)
	if _, err := log.Append(t.Context(), events.StreamFleet, write(grammar.Tenure(ada), "", grammar.FamilyCheck(ada, 0))); err != nil {
		t.Fatal(err)
	}
	await("it has copied the log", func() (bool, error) {
		s, err := js.Stream(t.Context(), "CREWLET_FLEET")
		return err == nil && !slices.ContainsFunc(s.CachedInfo().Cluster.Replicas, func(p *jetstream.PeerInfo) bool { return !p.Current }), err
	})
	b.Stop(1)
	if _, err := log.Append(t.Context(), events.StreamFleet, write(grammar.Tenure(bob), "", grammar.FamilyCheck(bob, 0))); err != nil {
		t.Errorf("with the replaced server and one other: %v", err)
	}
}
