package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const flagFields = `eventId kind note by at`

// seatAndReply takes the handle of a seat, and the id of the mail that one of its replies answers.
func seatAndReply(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) != 2:
		return exitcode.Usagef("expected a seat handle and the id of a mail, got %s; usage: %s", display.Count(len(args), "argument"), usage(cmd))
	case args[1] == "":
		return exitcode.Usagef("the id of the mail is empty; `tenure conversation show` names the mail of each reply")
	}
	return validName(args[0])
}

func replyNamed(args []string) string {
	return "the reply of seat " + args[0] + " to " + display.Text(args[1])
}

func (c *cli) conversationFlagCommand() *cobra.Command {
	var note string
	cmd := &cobra.Command{
		Use:   "flag SEAT MAIL --note TEXT",
		Short: "flag an agent's reply with a note",
		Long: `Puts a note on the agent's reply to MAIL, or replaces the note that it has. "tenure conversation show"
names the mail of each reply. The note is kept for 30 days. The agent does not see it, but
"tenure sender export" includes it. It needs a token with the role operate.`,
		Example: "  tenure conversation flag support m-17 --note 'It promised a refund.'",
		Args:    seatAndReply,
	}
	cmd.Flags().StringVar(&note, "note", "", "what is wrong with the reply, in at most 2,000 bytes")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if strings.TrimSpace(note) == "" {
			return exitcode.Usagef("--note is missing or empty: write what is wrong with the reply")
		}
		got, err := askNode[struct{ FlagReply model.Flag }](c, cmd,
			`mutation($handle: ID!, $eventId: ID!, $note: String!) { flagReply(handle: $handle, eventId: $eventId, note: $note) { `+flagFields+` } }`,
			map[string]any{"handle": args[0], "eventId": args[1], "note": note})
		if err != nil {
			return err
		}
		o := c.output(cmd)
		if o.format != formatText {
			return o.json(got.FlagReply)
		}
		return o.table(nil, [][]string{{"flagged", replyNamed(args)}})
	}
	return cmd
}

func (c *cli) conversationUnflagCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "unflag SEAT MAIL",
		Short:   "take the note off a reply",
		Long:    "Removes the note from the agent's reply to MAIL, if it has one. A visitor's rating stays.",
		Example: "  tenure conversation unflag support m-17",
		Args:    seatAndReply,
		RunE: func(cmd *cobra.Command, args []string) error {
			got, err := askNode[struct{ UnflagReply bool }](c, cmd,
				`mutation($handle: ID!, $eventId: ID!) { unflagReply(handle: $handle, eventId: $eventId) }`,
				map[string]any{"handle": args[0], "eventId": args[1]})
			if err != nil {
				return err
			}
			switch o := c.output(cmd); {
			case o.format != formatText:
				return o.json(map[string]bool{"removed": got.UnflagReply})
			case got.UnflagReply:
				return o.table(nil, [][]string{{"unflagged", replyNamed(args)}})
			default:
				return o.table(nil, [][]string{{"unchanged", replyNamed(args) + " has no note"}})
			}
		},
	}
}

// flagKinds reads the value of --flagged.
func flagKinds(words []string) ([]model.FlagKind, error) {
	var kinds []model.FlagKind
	for _, word := range words {
		kinds = append(kinds, model.FlagKind(strings.ToUpper(strings.TrimSpace(word))))
	}
	if len(kinds) == 0 || slices.ContainsFunc(kinds, func(k model.FlagKind) bool { return !k.IsValid() }) {
		return nil, exitcode.Usagef("--flagged: write good, bad or noted, or several with commas, as in --flagged=bad,noted")
	}
	return kinds, nil
}

// flagLines shows the flags on the reply to a mail.
func flagLines(all []*model.Flag, mail string) string {
	var b strings.Builder
	for _, f := range all {
		switch {
		case f.EventID != mail:
		case f.Note != nil:
			fmt.Fprintf(&b, "  note by %s: %s\n", known(f.By), display.Text(*f.Note))
		default:
			fmt.Fprintf(&b, "  marked %s by the visitor\n", strings.ToLower(cell(f.Kind)))
		}
	}
	return b.String()
}

// flagCounts sums up a conversation's flags, as in "2 bad, 1 noted".
func flagCounts(all []*model.Flag) string {
	counts := map[model.FlagKind]int{}
	for _, f := range all {
		counts[f.Kind]++
	}
	var words []string
	for _, kind := range model.AllFlagKind {
		if counts[kind] > 0 {
			words = append(words, fmt.Sprint(counts[kind], " ", strings.ToLower(string(kind))))
		}
	}
	return strings.Join(words, ", ")
}
