package server_test

import (
	"context"
	"fmt"
	"os"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

// A node that runs alone starts a server without a listener, and reaches the event log within its own process.
func Example() {
	dir, err := os.MkdirTemp("", "store")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer os.RemoveAll(dir)

	ctx := context.Background()
	s, err := server.Start(ctx, server.Config{Name: "node-1", StoreDir: dir, Prefix: "acme"})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer s.Shutdown()

	conn, err := broker.Connect(ctx, broker.ConnectConfig{Name: "node-1", Server: s})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer conn.Close()

	fmt.Println("connected:", conn.Connected(), "listens:", s.ClientURL() != "")
	// Output: connected: true listens: false
}
