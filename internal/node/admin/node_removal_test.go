package admin_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/resize"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/admin"
)

// fromClient returns the servers as a node without one sees them. Of the fleet's nodes, those in serverless say that they
// host none, and the others do not answer.
func fromClient(b *natstest.Brokers, nodes string, serverless ...string) *admin.LogServers {
	return &admin.LogServers{
		Store: b.Store(0),
		Nodes: func() []string { return strings.Fields(nodes) },
		CountVoters: func(_ context.Context, node string) (model.LogReplicas, error) {
			if slices.Contains(serverless, node) {
				return (&admin.LogServers{}).Voters()
			}

			return model.LogReplicas{}, events.ErrUnavailable
		},
	}
}

func TestNodeWithAReplicaIsNotRemoved(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	hosting := fromClient(b, "n1 n2 n3", "n2")
	hosting.Server = b.Server(0)
	cases := []struct {
		name    string
		servers *admin.LogServers
		id      string
		refused bool
	}{
		{"a node without a replica", fromClient(b, "n1 n2 n3 e", "e"), "e", false},
		{"a server that is down", fromClient(b, "n1 n2 n3 e", "e"), "n3", true},
		{"a server that runs", fromClient(b, "n1 n2 n3 e", "e"), "n2", true},
		{"without a view", fromClient(b, ""), "n3", true},
		{"the view has read of only one server", fromClient(b, "n3 e"), "n3", true},
		{"asked of a server", hosting, "n3", true},
		{"the operator's servers are named like the nodes", fromClient(b, "n1 n2 n3", "n1"), "n3", false},
	}

	b.Stop(2)
	for _, c := range cases {
		poll.UntilNil(t, time.Minute, 100*time.Millisecond, c.name, func() error { // an election may come first
			err := admin.RefuseReplicaHost(c.servers, t.Context(), c.id)
			switch {
			case err == nil && c.refused:
				t.Fatalf("%s: not refused", c.name)
			case err != nil && (!c.refused || !errcode.Is(err, errcode.HostsReplica)):
				return fmt.Errorf("got %w", err)
			}

			return nil
		})
	}

	b.Stop(0)
	if err := admin.RefuseReplicaHost(hosting, t.Context(), "e"); err == nil {
		t.Error("not refused, although no server answers")
	}
}

func TestNodeWithTheOnlyServerIsNotRemoved(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	name := b.Server(0).Name()
	servers := fromClient(b, name+" e", "e")

	if err := admin.RefuseReplicaHost(servers, t.Context(), name); !errcode.Is(err, errcode.HostsReplica) || !strings.Contains(err.Error(), "only copy") {
		t.Errorf("got %v", err)
	}
	if err := admin.RefuseReplicaHost(servers, t.Context(), "e"); err != nil {
		t.Error(err)
	}
}

func TestReplicaHostsAreUnknownDuringAResize(t *testing.T) {
	layout := []resize.Stream{{Name: "FLEET", Hosts: []string{"a", "b"}}, {Name: "MAIL", Hosts: []string{"b", "c"}}}
	if hosts, err := admin.ReplicaHosts(layout); err != nil || len(hosts) != 3 {
		t.Errorf("got %v, %v; want the hosts of both streams", hosts, err)
	}

	layout[1].Scaling = true
	if hosts, err := admin.ReplicaHosts(layout); !errors.Is(err, events.ErrUnavailable) {
		t.Errorf("while MAIL is scaled: got %v, %v", hosts, err)
	}
}
