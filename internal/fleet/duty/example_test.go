package duty_test

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/duty"
)

// Every node runs this, and one of them at a time does the work.
func Example() {
	var deps duty.Deps // package node fills them in
	runner := duty.NewRunner(duty.Config{NodeID: "node-1", TTL: 15 * time.Second, Protocol: 4}, deps, duty.Duty{
		Name:  "report",
		Every: time.Hour,
		Tick: func(context.Context) error {
			fmt.Println("the fleet is well")
			return nil
		},
	})
	_ = runner.Run(context.Background())
}
