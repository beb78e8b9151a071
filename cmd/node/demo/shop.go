package demo

import (
	"context"
	"fmt"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/spf13/cobra"
)

// shopCommand gives the tutorial's model a tool, so that a newcomer need not bring a server.
func shopCommand() *cobra.Command {
	return &cobra.Command{
		Use: "demo-shop", Short: "serve the tutorial's shop over MCP", Hidden: true, Args: cobra.NoArgs,
		Long: `Serves a shop to try approvals with, as an MCP server on stdin and stdout. Its one tool,
refund, only says that it has refunded.

Name it in a company document: servers: {shop: {command: [tenure, demo-shop]}}`,
		Example: "  tenure demo-shop",
		RunE: func(cmd *cobra.Command, _ []string) error {
			s := mcp.NewServer(&mcp.Implementation{Name: "shop", Version: "1"}, nil)
			mcp.AddTool(s, &mcp.Tool{Name: "refund", Description: "Refunds an order."}, refund)
			return s.Run(cmd.Context(), &mcp.StdioTransport{})
		},
	}
}

type refundArgs struct {
	Order string `json:"order" jsonschema:"the order's number"`
}

func refund(_ context.Context, _ *mcp.CallToolRequest, args refundArgs) (*mcp.CallToolResult, any, error) {
	return said(fmt.Sprintf("Order %s is refunded.", args.Order)), nil, nil
}

// clerk stands in for the tutorial's model where that cannot call tools.
func clerk(a *agent, j job) (string, error) {
	switch {
	case j.outcome == "made":
		return a.stream("Your order is refunded.")
	case j.outcome != "":
		return a.stream("I am sorry, there is no refund.")
	}
	switch _, err := a.call("shop__refund", refundArgs{"A-17"}); {
	case err == nil: // the role needs no approval
		return a.stream("Your order is refunded.")
	case !strings.Contains(err.Error(), "approval required"):
		return "", err
	}
	return "", nil
}
