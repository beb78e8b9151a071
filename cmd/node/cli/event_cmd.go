package cli

import (
	"github.com/spf13/cobra"
)

func (c *cli) eventCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "event",
		Short: "the log: what happened, in order",
		Long: `Everything that decides who holds a seat is an event in the log. FLEET has the leases,
the company and the nodes' reports, CURSOR has what mailboxes have settled, WORK the
completions, and DEAD the parked mail.`,
		Example: "  tenure event tail --seat writer\n  tenure event export --file history.jsonl",
	}, c.eventTailCommand(), c.eventExportCommand())
}
