package node_test

import (
	"context"
	"fmt"
	"os"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/node"
)

// This is `tenure run --company company.yaml`, but for its flags.
func Example() {
	cfg, _, err := nodeconfig.Load("node.yaml", os.Environ(), nil)
	if err != nil {
		fmt.Println(err)
		return
	}
	company, err := roster.ReadDocument("company.yaml")
	if err != nil {
		fmt.Println(err)
		return
	}
	err = node.Run(context.Background(), node.Start{Config: cfg, Company: company, Version: "v1.4.0", Stderr: os.Stderr})
	fmt.Println("the node has ended:", err)
}
