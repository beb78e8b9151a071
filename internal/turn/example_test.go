package turn_test

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/internal/turn"
)

// A runner does one attempt at one turn. Echo, the simplest, answers with what it was sent.
func Example() {
	mail := turn.TriggerEvent{ID: "order-1", Type: "task_assigned", Data: json.RawMessage(`{"text":"hello"}`)}
	reply, err := turn.Echo{}.Run(context.Background(), turn.Request{
		Seat: "writer", Epoch: 1, Attempt: 1, Events: []turn.TriggerEvent{mail},
	}, nil)
	fmt.Println(string(reply.JSON), err)
	// Output: {"echo":{"text":"hello"}} <nil>
}
