package graph_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"

	"github.com/seat-tenure/tenure/graph"
)

// A node serves its API to those who show one of its tokens.
func Example() {
	tokens, err := graph.ParseTokens("tokens", "ann:8oVqZs1gUO0hV9mKQ4nTfXq2 operate\nprometheus:Zk3vB7yQeR5tN1mWc9xLpD4s read\n")
	if err != nil {
		fmt.Println(err)
		return
	}
	listener, err := net.Listen("tcp", "127.0.0.1:8420")
	if err != nil {
		fmt.Println(err)
		return
	}
	deps := graph.Deps{Tokens: func() *graph.Tokens { return tokens }} // package node fills in the rest
	_ = graph.Serve(context.Background(), listener, graph.New(deps), slog.Default())
}
