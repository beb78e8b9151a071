package demo

import (
	"maps"
	"slices"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/spf13/cobra"
)

// Commands returns the programs of the demo company. Nodes start them, so that help does not show them.
func Commands() []*cobra.Command {
	agents := &cobra.Command{
		Use: "demo-agent ROLE", Short: "do a turn of the demo company", Hidden: true,
		Long: `Does a turn as one of the demo company's agents. It reads the turn from stdin and writes
its calls and its answer to stdout, as every program on a seat does.`,
		Example: "  cat turn.jsonl | tenure demo-agent writer",
		Args:    cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs), ValidArgs: slices.Sorted(maps.Keys(team)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return run(team[args[0]], cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	server := &cobra.Command{
		Use: "demo-press", Short: "serve the demo company's printing press over MCP", Hidden: true, Args: cobra.NoArgs,
		Long: `Serves a printing press to try tools with, as an MCP server on stdin and stdout. The tool
paper says whether there is paper, and print prints. The paper runs out now and then, and
is back after paper was called three times.

Name it in a company document: servers: {press: {command: [tenure, demo-press]}}`,
		Example: "  tenure demo-press",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return (&press{}).serve(cmd.Context(), &mcp.StdioTransport{})
		},
	}
	return []*cobra.Command{agents, server, shopCommand()}
}
