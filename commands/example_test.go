package commands_test

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// A node claims a seat, and another one that wants it is refused.
func Example() {
	store, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: 15 * time.Second})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer store.Close()
	claim := commands.Claim{TTL: 15 * time.Second, Protocol: 4}
	unseen := func(uint64) (time.Duration, bool) { return 0, true } // the log has only just moved
	for _, self := range []events.Incarnation{"node-1:0000000a", "node-2:0000000b"} {
		shell := commands.New(broker.NewLog(store), store.Subjects(), self)
		tenure, err := shell.Claim(context.Background(), events.SeatLease("writer"), claim, unseen)
		fmt.Println(tenure.Epoch, err)
	}
	// Output:
	// 1 <nil>
	// 0 seat:writer is held by node-1:0000000a at epoch 1
}
