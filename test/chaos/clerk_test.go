package chaos_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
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
	Before        []pastBooking
	Value         json.RawMessage
}

type pastBooking struct {
	Args  booking
	Value json.RawMessage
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

// serve books again what has a result, so only the node keeps a rerun from booking that twice. No person is there to ask.
// So the clerk confirms its calls, and first looks for a booking whose result is not known.
func (c *clerk) serve(turn clerkLine) {
	for _, e := range turn.Events {
		unknown := slices.ContainsFunc(turn.Before, func(p pastBooking) bool { return p.Args == e.Data && p.Value == nil })
		book := map[string]any{"tool": "witness__book", "args": e.Data}
		for (!unknown || !c.lookUp(turn.Run, e.Data)) && c.call(turn.Run, "confirm_call", book) == "" {
			unknown = true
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
func (c *clerk) call(run, tool string, args any) string {
	id, result := fmt.Sprint(c.calls.Add(1)), make(chan clerkLine, 1)
	c.waiting.Store(id, result)
	c.write(map[string]any{"type": "call", "run": run, "id": id, "tool": tool, "args": args})
	return string((<-result).Value)
}

func (c *clerk) write(line map[string]any) {
	c.writing.Lock()
	defer c.writing.Unlock()
	if json.NewEncoder(os.Stdout).Encode(line) != nil {
		os.Exit(1)
	}
}
