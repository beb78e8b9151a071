package cli

import (
	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/slack"
	"github.com/seat-tenure/tenure/plain/exit"
)

func (c *cli) slackCommand() *cobra.Command {
	const example = "  tenure slack manifest support --url https://hooks.example.com"
	var base string
	manifest := &cobra.Command{
		Use:   "manifest HANDLE",
		Short: "print the manifest of a seat's Slack app",
		Long: `Prints the JSON manifest from which Slack creates an app with the events and scopes
that a seat needs. No node is asked.`,
		Example: example,
		Args:    oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := events.ValidHandle(args[0]); err != nil {
				return exit.Usagef("%w", err)
			}
			m, err := slack.Manifest(args[0], base)
			if err != nil {
				return exit.Usagef("--url: %w", err)
			}
			out := c.output(cmd)
			if out.format == formatText {
				out.format = formatJSON
			}
			return out.json(m)
		},
	}
	manifest.Flags().StringVar(&base, "url", "", "public address of the nodes' hooks.listen (required)")
	return group(&cobra.Command{
		Use:     "slack",
		Short:   "connect seats to Slack",
		Long:    "Each seat that people talk to in Slack has an app of its own.",
		Example: example,
	}, manifest)
}
