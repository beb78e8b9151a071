package bus_test

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// A node answers a question, here its own. NewMemory is a broker without a network, for tests.
func Example() {
	store, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: 15 * time.Second})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer store.Close()

	logClock := broker.NewLogClock(store.Stream(events.StreamFleet), clock.System, store.LeaseTTL()) // only commands need it to run
	node, err := bus.New(bus.Config{Over: store, Prefix: "acme", Self: "node-1:0000000a", Moments: logClock})
	if err != nil {
		fmt.Println(err)
		return
	}
	node.Answer("seats", func(context.Context, bus.Request) (json.RawMessage, error) {
		return json.Marshal([]string{"writer"})
	})

	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = node.Run(ctx) })
	defer running.Wait()
	defer stop()
	<-node.Running()

	var seats []string
	if err := node.Inquire(ctx, "node-1", "seats", nil, &seats); err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(seats)
	// Output: [writer]
}
