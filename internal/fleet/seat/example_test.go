package seat_test

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/seat"
)

// The host takes this node's share of the seats. Before each turn the node asks it
// whether the seat is still its own.
func Example() {
	var deps seat.Deps // package node fills them in
	host := seat.New(seat.Config{
		NodeID: "node-1", TTL: 15 * time.Second, SweepInterval: 10 * time.Second, RunsSeats: true, Protocol: seat.Protocol,
	}, deps)
	go func() { _ = host.Run(context.Background()) }()

	epoch, err := host.MayStart("writer")
	if err != nil {
		fmt.Println("do not start:", err)
		return
	}
	// … the turn runs, and asks before each thing that it does outside:
	if err := host.Fence("writer", epoch); err != nil {
		fmt.Println("stop:", err)
	}
}
