package cli

import (
	"context"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/config/statedir"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/durable"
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
		_ = openPrivately(ctx, open, address)
	}
	return nil
}

// openPrivately hands the browser a page that leads to the address. Every process can read a command line, and the first to
// use the address is signed in. The page is in a folder that agents do not see, and replaces the one before.
func openPrivately(ctx context.Context, open, address string) error {
	path, err := statedir.Path("open.html")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}

	const page = `<!doctype html><meta charset="utf-8"><meta http-equiv="refresh" content="0;url=%[1]s"><a href="%[1]s">Open Tenure's console</a>`
	if err := durable.WriteFile(path, fmt.Appendf(nil, page, html.EscapeString(address))); err != nil {
		return err
	}

	return exec.CommandContext(ctx, open, path).Run()
}

// browser is the program that opens pages on this desktop; "" if there is no desktop.
func browser() string {
	switch {
	case runtime.GOOS == "darwin":
		return "open"
	case os.Getenv("DISPLAY") != "" || os.Getenv("WAYLAND_DISPLAY") != "":
		return "xdg-open"
	}
	return ""
}
