package server_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/resize"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// newcomer returns the settings of a further server, whose routes name the first two and itself.
func newcomer(t *testing.T, b *natstest.Brokers, name string) server.Config {
	t.Helper()
	cfg := b.ServerConfig(0)
	cfg.Name = name
	cfg.StoreDir = t.TempDir()
	cfg.Listen = ""
	cfg.Cluster.Listen = natstest.FreePorts(t, 1)[0]
	cfg.Cluster.Join = server.JoinWhenSafe
	cfg.Cluster.Routes = []string{cfg.Cluster.Routes[0], cfg.Cluster.Routes[1], "nats-route://" + cfg.Cluster.Listen}

	return cfg
}

func startNewcomer(t *testing.T, cfg server.Config) *server.Server {
	t.Helper()
	s, err := server.Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Shutdown)

	return s
}

func awaitVoters(t *testing.T, s *server.Server, voters, online int) {
	t.Helper()
	poll.UntilNil(t, enough, 50*time.Millisecond, "the voters", func() error { return hasVoters(s, voters, online) })
}

func hasVoters(s *server.Server, voters, online int) error {
	members, err := s.Voters()
	if err != nil {
		return err
	}

	running := slices.DeleteFunc(slices.Clone(members), func(m server.Member) bool { return !m.Online })
	if len(members) != voters || len(running) != online {
		return fmt.Errorf("got %+v", members)
	}

	return nil
}

// markedFleet returns a fleet whose FLEET has a message, as each has once a node has started.
func markedFleet(t *testing.T) (*natstest.Brokers, *broker.JetStream) {
	t.Helper()
	b := natstest.R3(t)
	store := b.Store(0)
	mustAppend(t, store.Stream(events.StreamFleet), write("crewlet.fleet.host.ada", "1", nil))

	return b, store
}

func TestRefusedServerGetsNoVote(t *testing.T) {
	t.Parallel()
	b, _ := markedFleet(t)
	errNode := errors.New("the node would be refused")
	refuse := func(ctx context.Context, conn *broker.Conn) error {
		store, err := broker.Open(ctx, conn, b.Config()) // the scout reaches the streams
		if err != nil {
			return err
		}

		return errors.Join(store.Close(), errNode)
	}

	refused := newcomer(t, b, "n4")
	refused.Cluster.Admit = refuse
	if _, err := server.Start(t.Context(), refused); !errors.Is(err, errNode) {
		t.Fatalf("a server whose node is refused: %v", err)
	}

	otherFleet := newcomer(t, b, "n5")
	otherFleet.Prefix = "other"
	if _, err := server.Start(t.Context(), otherFleet); !errors.Is(err, server.ErrNotAdmitted) || !strings.Contains(err.Error(), "stream.prefix") {
		t.Fatalf("a server of another fleet: %v", err)
	}

	startNewcomer(t, newcomer(t, b, "n6"))
	awaitVoters(t, b.Server(0), 4, 4)
	if _, err := server.Start(t.Context(), newcomer(t, b, "n7")); !errors.Is(err, server.ErrNotAdmitted) || !strings.Contains(err.Error(), "4 servers have a vote") {
		t.Fatalf("a second replacement: %v", err)
	}

	// A voter whose disk was emptied is no newcomer, and the others may need it to answer at all.
	b.Stop(2)
	awaitVoters(t, b.Server(0), 4, 3)
	b.Change(2, func(c *server.Config) {
		if err := os.RemoveAll(c.StoreDir); err != nil {
			t.Fatal(err)
		}
		c.Cluster.Join, c.Cluster.Admit = server.JoinWhenSafe, refuse
	})
	awaitVoters(t, b.Server(0), 4, 4)
}

// scaleAll gives each stream so many replicas, and returns once they are all current.
func scaleAll(t *testing.T, store *broker.JetStream, replicas int) (all []resize.Stream) {
	t.Helper()
	poll.UntilNil(t, 3*enough, 50*time.Millisecond, "the streams are scaled", func() (err error) {
		if all, err = store.Layout(t.Context()); err != nil {
			return err
		}

		for _, s := range all {
			if s.Replicas != replicas {
				err = errors.Join(err, store.Scale(t.Context(), s.Name, replicas))
			}
			if s.Replicas != replicas || s.Scaling || s.Current != replicas {
				err = errors.Join(err, fmt.Errorf("%+v", s))
			}
		}

		return err
	})

	return all
}

// A store that was opened with three replicas goes on with five and back, and so does one that opens with the other number.
func TestStreamsFollowAResize(t *testing.T) {
	t.Parallel()
	b, store := markedFleet(t)
	if err := store.Scale(t.Context(), "CREWLET_FLEET", 5); errors.Is(err, events.ErrUnknown) || !strings.Contains(fmt.Sprint(err), "no suitable peers") {
		t.Errorf("five replicas on three servers: %v", err)
	}

	var added []*server.Server
	for _, name := range []string{"n4", "n5"} {
		cfg := newcomer(t, b, name)
		cfg.Cluster.Routes = append(cfg.Cluster.Routes, "nats-route://"+b.Route(2), "nats-route://"+natstest.FreePorts(t, 1)[0])
		added = append(added, startNewcomer(t, cfg))
	}
	awaitVoters(t, b.Server(0), 5, 5)

	before := scaleAll(t, store, 5)
	if err := errors.Join(broker.CreateStreams(t.Context(), store, level.Max), broker.ObjectsOf(store).Create(t.Context())); err != nil {
		t.Fatal(err)
	}
	after, err := store.Layout(t.Context())
	if err != nil || len(after) <= len(before)+1 || after[0].Name != "CREWLET_FLEET" || after[len(after)-1].Name != "OBJ_CREWLET_FILES" {
		t.Fatalf("got %+v, %v", after, err)
	}
	if slices.ContainsFunc(after, func(s resize.Stream) bool { return s.Replicas != 5 }) {
		t.Errorf("streams that were created after the resize have the old number: %+v", after)
	}
	b.Store(1) // with three replicas in its settings, and no other setting of a stream has changed

	for _, s := range added {
		s.Shutdown()
	}
	awaitVoters(t, b.Server(0), 5, 3)
	for _, s := range added {
		if err := b.Server(0).RemoveMember(t.Context(), server.Member{ID: broker.ServerID(s.Name())}); err != nil {
			t.Fatal(err)
		}
	}
	scaleAll(t, store, 3)

	b.DeleteStream(t, "CREWLET_DEAD")
	stale := b.Config()
	stale.Replicas = 5
	if n, err := b.StoreWith(1, stale).Replicas(t.Context()); err != nil || n != 3 {
		t.Errorf("a store with five replicas in its settings has %d: %v", n, err)
	}
}
