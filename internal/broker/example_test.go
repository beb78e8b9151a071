package broker_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// Two writers have read the same position of the log. The broker takes the first
// write and refuses the second. NewMemory is a broker without a network, for tests.
func Example() {
	store, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: 15 * time.Second})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer store.Close()
	log := broker.NewLog(store)
	for i, owner := range []events.Incarnation{"node-1:0000000a", "node-2:0000000b"} {
		write, err := events.Encode(store.Subjects(), events.Meta{ID: fmt.Sprint(i), Command: fmt.Sprint(i), Source: owner, Time: time.Now()},
			events.LeaseClaimed{Lease: events.SeatLease("writer"), Epoch: 1, Owner: owner, TTL: 15_000, Protocol: 4})
		if err != nil {
			fmt.Println(err)
			return
		}
		write.Check = &events.Check{Subject: write.Subject, Last: 0} // nothing may be there yet
		_, err = log.Append(context.Background(), events.StreamFleet, write)
		fmt.Println(owner, "was too late:", errors.Is(err, events.ErrConflict))
	}
	// Output:
	// node-1:0000000a was too late: false
	// node-2:0000000b was too late: true
}
