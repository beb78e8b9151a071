package cli

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// Variables by which an agent's program tells `tenure mcp` where the seat's tools are.
const (
	mcpURL   = "SEAT_MCP_URL"
	mcpToken = "SEAT_MCP_TOKEN"
)

func (c *cli) mcpCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "mcp",
		Short: "give an agent the tools of its seat over stdin and stdout",
		Long: `Serves the tools of a seat as an MCP server on stdin and stdout, for agents that can start
such a server but cannot connect to a URL. The command needs the environment variables
SEAT_MCP_URL and SEAT_MCP_TOKEN. In the company file, give them to the agent:

  cli:
    command: [my-agent]
    env: {SEAT_MCP_URL: "{url}", SEAT_MCP_TOKEN: "{token}"}

and have the agent start "tenure mcp". The token ends with the turn.`,
		Example: "  tenure mcp",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			url, token := os.Getenv(mcpURL), os.Getenv(mcpToken)
			if url == "" || token == "" {
				return &exitcode.Error{Code: exitcode.Usage, Err: errors.New(mcpURL + " and " + mcpToken + " are not set; only an agent that works on a seat has them, see `tenure mcp --help`")}
			}
			return gateway.Bridge(cmd.Context(), stdin(cmd), cmd.OutOrStdout(), url, token)
		},
	}
}
