package witness_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/witness"
)

func TestSecretGoesToLoopbackOnlyOnOneMachine(t *testing.T) {
	advertised := []string{"nats://b.example:4222", "nats://127.0.0.1:39001", "nats://[::1]:39002"}
	for route, want := range map[string][]string{
		"nats-route://node:s%2F@10.0.0.2:6222":   {"nats://node:s%2F@b.example:4222"},
		"nats-route://node:s%2F@b.example:6222/": {"nats://node:s%2F@b.example:4222"},
		"node:s%2F@localhost:6223":               {"nats://node:s%2F@127.0.0.1:39001", "nats://node:s%2F@[::1]:39002", "nats://node:s%2F@b.example:4222"},
	} {
		cluster := nodeconfig.ClusterSection{Routes: []string{"nats-route://node:s%2F@127.0.0.1:6222", route}}
		if got := witness.Servers(cluster, advertised); !slices.Equal(got, want) {
			t.Errorf("with the route %s: got %q, want %q", route, got, want)
		}
	}
}
