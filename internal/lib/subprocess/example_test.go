package subprocess_test

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// A program is started for a seat. When End returns nil, the program is gone, and so
// is everything that it started.
func Example() {
	subprocess.KeepIfAsked() // first in main

	ctx := context.Background()
	program, err := subprocess.Program{Command: []string{"python3", "agent.py"}, Of: "writer", Epoch: 1}.Start()
	if err != nil {
		fmt.Println(err)
		return
	}
	program.Write(ctx, []byte(`{"type":"turn"}`))
	for line := range program.Lines {
		fmt.Printf("it says %s\n", line)
	}
	if err := program.End(ctx, subprocess.Farewell{Polite: true}); err != nil {
		fmt.Println("another node must not run the seat yet:", err)
	}
}
