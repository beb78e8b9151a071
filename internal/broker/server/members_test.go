package server_test

import (
	"errors"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestRemovable(t *testing.T) {
	for _, c := range []struct {
		online, offline, remove string // a letter for each server
		replicas                int
		want                    errcode.Code
	}{
		{"abd", "c", "c", 3, ""},
		{"abd", "c", broker.ServerID("c"), 3, ""},
		{"abd", "c", "x", 3, errcode.UnknownServer},
		{"abd", "c", "a", 3, errcode.ServerOnline},
		{"ab", "c", "c", 3, errcode.TooFewServers},
		{"abde", "c", "c", 5, errcode.TooFewServers},
		{"a", "bc", "c", 3, errcode.NoQuorum},
		{"ad", "bc", "c", 3, errcode.NoQuorum},
	} {
		var members []server.Member
		for i, name := range c.online + c.offline {
			members = append(members, server.Member{ID: broker.ServerID(string(name)), Online: i < len(c.online)})
		}
		got, err := server.Removable(members, c.remove, c.replicas)
		if c.want == "" && got.ID != broker.ServerID("c") || c.want != "" && !errcode.Is(err, c.want) {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}

// TestSystemUserAdmitsNobody: a server without a listener for senders still asks every client for the secret.
func TestSystemUserAdmitsNobody(t *testing.T) {
	route := natstest.FreePorts(t, 1)[0]
	s, err := server.Start(t.Context(), server.Config{
		Name: "a", StoreDir: t.TempDir(), Prefix: "p",
		Cluster: &server.ClusterConfig{Name: "c", Listen: route, Routes: []string{"nats-route://" + route}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Shutdown()
	nc, err := nats.Connect(s.ClientURL())
	if err == nil {
		nc.Close()
	}
	if !errors.Is(err, nats.ErrAuthorization) {
		t.Errorf("an anonymous client got %v, want a refusal", err)
	}
}
