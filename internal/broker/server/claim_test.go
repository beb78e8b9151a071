package server_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

// TestServerKeepsTheLogThatIsThere: no start deletes a log, neither that of a node that ran alone, nor the copy
// that a cluster's server kept under another name.
func TestServerKeepsTheLogThatIsThere(t *testing.T) {
	t.Parallel()
	ports := natstest.FreePorts(t, 3)
	cluster := &server.ClusterConfig{Name: "acme", Listen: ports[0]}
	for _, addr := range ports { // the others do not run
		cluster.Routes = append(cluster.Routes, "nats-route://"+addr)
	}
	alone, member := filepath.Join(t.TempDir(), "jetstream"), filepath.Join(t.TempDir(), "jetstream")
	for _, start := range []struct {
		what, dir, name string
		cluster         *server.ClusterConfig
		refused         string
	}{
		{"a node alone", alone, "n1", nil, ""},
		{"the same node in a cluster", alone, "n1", cluster, "has the log of a node that ran alone"},
		{"the same node alone, under another name", alone, "n2", nil, ""},
		{"a server of a cluster", member, "n1", cluster, ""},
		{"the same server under another name", member, "n2", cluster, "is the copy of node n1, and this node is n2"},
		{"the same server alone", member, "n1", nil, "has a cluster's log"},
		{"the same server again", member, "n1", cluster, ""},
		{"a server from before the file", member, "n1", cluster, ""},
	} {
		if strings.Contains(start.what, "before the file") {
			if err := os.Remove(filepath.Join(member, "SERVER")); err != nil {
				t.Error(err)
			}
		}
		s, err := server.Start(t.Context(), server.Config{Name: start.name, StoreDir: start.dir, Prefix: "crewlet", Cluster: start.cluster})
		switch {
		case start.refused != "":
			if !errors.Is(err, server.ErrOtherLog) || !strings.Contains(err.Error(), start.refused) {
				t.Errorf("%s: got %v, want %q", start.what, err, start.refused)
			}
		case err != nil:
			t.Fatalf("%s: %v", start.what, err)
		case start.cluster == nil:
			_ = inProcess(t, s).Close() // it has made the streams
		}
		if s != nil {
			s.Shutdown()
		}
	}
}
