package broker_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

// A server or a connection that starts later uses what the node has loaded, whatever has become of the files.
func TestLoadedCertificatesAreNotReadAnew(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	files := natstest.Certificates(t, t.TempDir())
	loaded, err := files.Load(log)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(files.CA); err != nil {
		t.Fatal(err)
	}

	server, err := server.Start(t.Context(), server.Config{
		Name: "n1", StoreDir: filepath.Join(t.TempDir(), "jetstream"), Prefix: natstest.Prefix, Listen: "127.0.0.1:0", Certificates: files, Loaded: loaded,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Shutdown()

	conn, err := broker.Connect(t.Context(), broker.ConnectConfig{URLs: []string{server.NodeURL()}, Certificates: files, Loaded: loaded, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
}
