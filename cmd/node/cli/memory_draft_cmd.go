package cli

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) memoryDraftCommand() *cobra.Command {
	var like []string
	cmd := &cobra.Command{
		Use:   "draft SKILL",
		Short: "combine the texts that seats have for a skill, with a language model",
		Long: `Has the node's language model combine the texts that seats have for a skill, and prints
the result. Nothing is stored: read the text, correct it, and give it to seats with
"tenure memory teach". The node needs a language model, in the section chat of its file.`,
		Example: "  tenure memory draft 'release notes' --like writer,editor,ops --timeout 5m > notes.md\n  tenure memory teach writer editor ops --skill 'release notes' --file notes.md --reason 'one text for all'",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return exitcode.Usagef("expected the name of one skill, got %d; write names with spaces in quotes", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, seat := range like {
				if err := validName(seat); err != nil {
					return exitcode.Usagef("--like: %w", err)
				}
			}
			got, err := askNode[struct{ DraftSkill string }](c, cmd, `mutation($name: String!, $like: [ID!]!) { draftSkill(name: $name, like: $like) }`,
				map[string]any{"name": args[0], "like": like})
			if err != nil {
				return err
			}
			if out := c.output(cmd); out.format != formatText {
				return out.json(skillText{Name: args[0], Body: got.DraftSkill})
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Map(func(r rune) rune {
				if r == '\n' || r == '\t' || unicode.IsPrint(r) {
					return r
				}
				return -1 // it may move the cursor
			}, got.DraftSkill))
			return err
		},
	}
	cmd.Flags().StringSliceVar(&like, "like", nil, "seats whose texts to combine, 5 at most")
	_ = cmd.MarkFlagRequired("like")
	return cmd
}
