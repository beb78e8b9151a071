package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) memoryPinCommand() *cobra.Command {
	var undo bool
	cmd := c.skillCommandOf("pin", "keep a skill that a seat does not use",
		`Keeps offering a skill to a seat's agent, even if the agent does not use it. Without a pin,
a skill that is not used for 90 days is archived. --undo removes the pin.`,
		"  tenure memory pin writer 'release notes' --reason 'needed once a year'\n  tenure memory pin writer 'release notes' --undo --reason 'the release is automatic now'",
		func(seat, skill string) (what, mutation string, arguments map[string]any) {
			what = fmt.Sprintf("pin the skill %q of %s", skill, seat)
			if undo {
				what = "un" + what
			}
			return what, "pinSkill", map[string]any{"pinned": !undo}
		})
	cmd.Flags().BoolVar(&undo, "undo", false, "remove the pin")
	return cmd
}

func (c *cli) memoryRestoreCommand() *cobra.Command {
	return c.skillCommandOf("restore", "offer an archived skill again",
		`Offers an archived skill to a seat's agent again. A skill is archived when it is not used.`,
		"  tenure memory restore writer 'release notes' --reason 'the releases are back'",
		func(seat, skill string) (what, mutation string, arguments map[string]any) {
			return fmt.Sprintf("restore the skill %q of %s", skill, seat), "restoreSkill", map[string]any{}
		})
}

// skillCommandOf is a verb on one skill of a seat. does says what the verb does, in words and as a mutation.
func (c *cli) skillCommandOf(verb, short, long, example string, does func(seat, skill string) (what, mutation string, arguments map[string]any)) *cobra.Command {
	var a act
	cmd := &cobra.Command{
		Use: verb + " HANDLE SKILL", Short: short, Long: long, Example: example,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return exitcode.Usagef("expected a seat's handle and the name of a skill; `tenure memory ls HANDLE --kind skill` lists skills")
			}
			return validName(args[0])
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			what, mutation, arguments := does(args[0], display.Text(args[1]))
			arguments["handle"], arguments["name"] = args[0], args[1]
			return c.operate(cmd, &a, what, mutation, arguments)
		},
	}
	a.add(cmd)
	return cmd
}
