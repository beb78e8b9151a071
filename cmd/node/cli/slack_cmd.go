package cli

import (
	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) slackCommand() *cobra.Command {
	const example = "  tenure slack manifest support --url https://hooks.example.com\n  tenure slack manifest support --socket"
	var base string
	var socket bool
	manifest := &cobra.Command{
		Use:   "manifest HANDLE",
		Short: "print the manifest of a seat's Slack app",
		Long: `Prints the JSON manifest from which Slack creates an app with the events and scopes
that a seat needs. No node is asked.`,
		Example: example,
		Args:    oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := events.ValidHandle(args[0]); err != nil {
				return exitcode.Usagef("%w", err)
			}
			requestURL, err := slack.RequestURL(args[0], base)
			switch {
			case socket && base != "":
				return exitcode.Usagef("an app in Socket Mode has no address: leave out --url or --socket")
			case !socket && err != nil:
				return exitcode.Usagef("--url: %w", err)
			}
			out := c.output(cmd)
			if out.format == formatText {
				out.format = formatJSON
			}
			return out.json(slack.Manifest(args[0], requestURL))
		},
	}
	manifest.Flags().StringVar(&base, "url", "", "public address of the nodes' hooks.listen (required without --socket)")
	manifest.Flags().BoolVar(&socket, "socket", false, "use Socket Mode, which needs no public address")
	return group(&cobra.Command{
		Use:     "slack",
		Short:   "connect seats to Slack",
		Long:    "Each seat that people talk to in Slack has an app of its own.",
		Example: example,
	}, manifest)
}
