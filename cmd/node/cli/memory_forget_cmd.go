package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/lib/display"
)

func (c *cli) memoryForgetCommand() *cobra.Command {
	var a act
	cmd := &cobra.Command{
		Use:   "forget HANDLE ID",
		Short: "have a seat forget something for good",
		Long: `Erases one row of a seat's memory from the log. You cannot undo this. The agent cannot store
a forgotten fact again in the same words, but if somebody repeats the fact, the seat
remembers that turn. The output lists where copies may remain, such as backups and other
rows of the same turn.

Forgetting a turn also erases its attachments, and its conversation's session with all files
in the agent's working folder.

It also drops a row that nodes cannot read, even while that row keeps the seat from starting.`,
		Example: "  tenure memory forget writer note-0a1b2c3d4e5f60718293a4b5c6d7e8f9 --reason 'asked for by its subject'\n  tenure memory forget writer note-0a1b2c3d4e5f60718293a4b5c6d7e8f9 --dry-run",
		Args:    handleAndRow,
		RunE: func(cmd *cobra.Command, args []string) error {
			what := fmt.Sprintf("forget %s of %s for good", display.Text(args[1]), args[0])
			return c.operate(cmd, &a, what, "forgetMemory", map[string]any{"handle": args[0], "id": args[1]})
		},
	}
	a.add(cmd)
	return cmd
}
