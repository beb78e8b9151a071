package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

func (c *cli) openCommand() *cobra.Command {
	return &cobra.Command{
		Use:        "open",
		SuggestFor: []string{"console", "ui", "web", "browser", "login", "dashboard"},
		Short:      "open the node's console in a browser",
		Long: `Signs a browser in to the console of the node at --addr: it prints an address, and on a
desktop opens it. The address works once and within a minute; the browser then stays signed
in for 12 hours, and can do what your token can.`,
		Example: "  tenure open\n  tenure open --addr https://node-1.acme.example:8420",
		Args:    noArgs,
		RunE: c.connected(func(cmd *cobra.Command, cl *client.Client, _ []string) error {
			address, err := cl.SignIn(cmd.Context())
			if err != nil {
				return err
			}
			return c.writeAddress(cmd.Context(), cmd, address)
		}),
	}
}

// writeAddress prints the console's address, and opens it on a desktop.
func (c *cli) writeAddress(ctx context.Context, cmd *cobra.Command, address string) error {
	out := c.output(cmd)
	if out.format != formatText {
		return out.json(map[string]string{"url": address})
	}
	if _, err := fmt.Fprintln(out.w, address); err != nil {
		return err
	}
	if open := browser(); open != "" && display.Terminal(cmd.OutOrStdout()) {
		// The address is printed: where this fails, a person opens it.
		_ = exec.CommandContext(ctx, open, address).Run()
	}
	return nil
}

// browser is the program that opens addresses on this desktop; "" if there is no desktop.
func browser() string {
	switch {
	case runtime.GOOS == "darwin":
		return "open"
	case os.Getenv("DISPLAY") != "" || os.Getenv("WAYLAND_DISPLAY") != "":
		return "xdg-open"
	}
	return ""
}
