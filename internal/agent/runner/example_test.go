package runner_test

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// A runner does one attempt at one turn. Echo, the simplest, answers with what it was sent.
func Example() {
	mail := runner.TriggerEvent{ID: "order-1", Type: "task_assigned", Data: json.RawMessage(`{"text":"hello"}`)}
	reply, err := runner.Echo{}.Run(context.Background(), runner.Request{
		Seat: "writer", Epoch: 1, Attempt: 1, Events: []runner.TriggerEvent{mail},
	}, nil)
	fmt.Println(string(reply.JSON), err)
	// Output: {"echo":{"text":"hello"}} <nil>
}
