package chaos_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// clerk is a kept program that books each of its messages with the witness. It serves any number of turns at once.
type clerk struct {
	writing sync.Mutex
	calls   atomic.Int64
	waiting sync.Map // of chan clerkLine, by the id of a call
}

// clerkLine is a turn, or the result of a call.
type clerkLine struct {
	Type, Run, ID string
	Events        []struct{ Data booking }
	Value         json.RawMessage
}

func runClerk() int {
	var c clerk
	for in := json.NewDecoder(os.Stdin); ; {
		var line clerkLine
		if in.Decode(&line) != nil {
			return 0
		}
		switch line.Type {
		case "turn":
			go c.serve(line) // it ends with the process
		case "result":
			if result, waits := c.waiting.LoadAndDelete(line.ID); waits {
				result.(chan clerkLine) <- line
			}
		}
	}
}

// serve ignores `before`, so only the node keeps a rerun from booking twice. If the node cannot say that a call was
// made, the clerk does as it is told: it looks, and calls again if there is no booking.
func (c *clerk) serve(turn clerkLine) {
	for _, e := range turn.Events {
		for c.call(turn.Run, "witness__book", e.Data) == "" && !c.lookUp(turn.Run, e.Data) {
			<-time.After(100 * ms)
		}
	}
	c.write(map[string]any{"type": "done", "run": turn.Run})
}

func (c *clerk) lookUp(run string, b booking) bool {
	for ; ; <-time.After(100 * ms) {
		if value := c.call(run, "witness__lookup", b); value != "" {
			return strings.Contains(value, "booked: true")
		}
	}
}

// call returns the value, or "" if the call failed or was refused.
func (c *clerk) call(run, tool string, b booking) string {
	id, result := fmt.Sprint(c.calls.Add(1)), make(chan clerkLine, 1)
	c.waiting.Store(id, result)
	c.write(map[string]any{"type": "call", "run": run, "id": id, "tool": tool, "args": b})
	return string((<-result).Value)
}

func (c *clerk) write(line map[string]any) {
	c.writing.Lock()
	defer c.writing.Unlock()
	if json.NewEncoder(os.Stdout).Encode(line) != nil {
		os.Exit(1)
	}
}
