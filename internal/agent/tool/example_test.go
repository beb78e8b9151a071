package tool_test

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// A tool is a function with typed arguments. The agent sees their JSON schema.
func Example() {
	type order struct {
		What string `json:"what" jsonschema:"what to buy"`
	}
	buy := tool.New("buy", "Orders something for the office.", true, func(_ context.Context, by tool.Call, o order) (any, error) {
		return fmt.Sprintf("%s ordered %s", by.Seat, o.What), nil
	})
	kit, err := tool.NewKit(tool.Run{ID: "run-1", Seat: "clerk", Epoch: 1}, []tool.Tool{buy})
	if err != nil {
		fmt.Println(err)
		return
	}
	result, err := kit.Call(context.Background(), "buy", json.RawMessage(`{"what":"paper"}`))
	fmt.Println(string(result), err)
	// Output: "clerk ordered paper" <nil>
}
