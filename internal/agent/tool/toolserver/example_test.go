package toolserver_test

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// The node starts an MCP server for a seat, and the seat's agent has its tools.
func Example() {
	ctx := context.Background()
	all := toolserver.New(ctx, func(_ context.Context, _ string) ([]toolserver.Spec, error) {
		return []toolserver.Spec{{Name: "shop", Command: []string{"shop-mcp", "--region", "eu"}}}, nil
	}, subprocess.Mark{}, slog.Default())
	defer all.Close()

	var held component.Held // the tenure of the seat writer
	if err := all.Up(ctx, held); err != nil {
		fmt.Println("this node cannot run the seat:", err)
		return
	}
	for _, t := range all.Tools(ctx, "writer") {
		fmt.Println(t.Name, "does", t.Does)
	}
}
