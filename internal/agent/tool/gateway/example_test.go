package gateway_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
)

// An agent that speaks MCP gets the tools of its turn under an address and a token,
// both of which it can use until the turn ends.
func Example() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		fmt.Println(err)
		return
	}
	g := gateway.New(listener)
	go func() { _ = g.Serve(ctx) }()

	var tools []tool.Tool // of the seat
	turn := g.Open(ctx, tools, func(_ context.Context, _, name string, _ json.RawMessage) (json.RawMessage, error) {
		return json.RawMessage(`"done"`), nil
	})
	defer turn.Close()
	fmt.Println("start the agent with", g.URL(), turn.Token)
}
