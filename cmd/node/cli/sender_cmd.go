package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const senderBlockFields = `digest blocked by at`

func (c *cli) senderCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "sender",
		Short: "block a sender, or export what is stored about her",
		Long: `Write a sender as the console and "tenure turn ls" show her, such as email:ada@example.org,
slack:U0456 or web:support:user:42. An e-mail address needs no prefix, and may be in any case.`,
		Example: "  tenure sender block spam@example.net",
	}, &cobra.Command{
		Use:   "block ID",
		Short: "drop a sender's mail at all seats",
		Long: `Drops the sender's mail before it is stored, counted or answered, and also the mail that waits
already. A turn that runs goes on, and so do her jobs. It needs a token with the role operate.
The event log names her only by a keyed digest.`,
		Example: "  tenure sender block email:spam@example.net",
		Args:    oneArg("id"),
		RunE:    c.askSenderBlock("mutation", "blockSender"),
	}, &cobra.Command{
		Use:     "unblock ID",
		Short:   "take a sender's mail again",
		Long:    `Ends a block. ID is the sender, or a digest that "tenure sender ls" shows. Mail that was dropped does not come back.`,
		Example: "  tenure sender unblock email:spam@example.net",
		Args:    oneArg("id"),
		RunE:    c.askSenderBlock("mutation", "unblockSender"),
	}, &cobra.Command{
		Use:     "show ID",
		Short:   "say whether a sender is blocked",
		Long:    "Says whether a sender is blocked, by whom and since when.",
		Example: "  tenure sender show email:spam@example.net",
		Args:    oneArg("id"),
		RunE:    c.askSenderBlock("query", "senderBlock"),
	}, &cobra.Command{
		Use:     "ls",
		Short:   "list the blocked senders, newest first",
		Long:    `Lists the blocks. The event log does not keep the senders' names; "tenure sender show" gives the digest of a name.`,
		Example: "  tenure sender ls",
		Args:    noArgs,
		RunE:    c.listSenderBlocks,
	}, c.senderExportCommand())
}

// askSenderBlock makes the RunE of a verb that asks one field about a sender, and prints her state.
func (c *cli) askSenderBlock(operation, field string) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		id := strings.TrimSpace(args[0])
		got, err := askNode[struct{ Block model.SenderBlock }](c, cmd,
			fmt.Sprintf(`%s($id: String!) { block: %s(id: $id) { %s } }`, operation, field, senderBlockFields), map[string]any{"id": id})
		if err != nil {
			return err
		}
		o, b := c.output(cmd), got.Block
		if o.format != formatText {
			return o.json(b)
		}
		state := "no"
		if b.Blocked {
			state = "since " + utc(b.At) + ", by " + blockedBy(b)
		}
		rows := [][]string{{"sender", display.Text(id)}, {"blocked", state}}
		if b.Digest != "" {
			rows = append(rows, []string{"digest", display.Text(b.Digest)})
		}
		return o.table(nil, rows)
	}
}

func blockedBy(b model.SenderBlock) string {
	if b.By == nil {
		return unknown
	}
	return display.Text(*b.By)
}

func (c *cli) listSenderBlocks(cmd *cobra.Command, _ []string) error {
	got, err := askNode[struct{ SenderBlocks []model.SenderBlock }](c, cmd, `query { senderBlocks { `+senderBlockFields+` } }`, nil)
	if err != nil {
		return err
	}
	return listing[model.SenderBlock]{
		whole: map[string]any{"senderBlocks": got.SenderBlocks}, items: got.SenderBlocks,
		header: []string{"DIGEST", "BLOCKED", "BY"},
		row: func(b model.SenderBlock) []string {
			return []string{display.Text(b.Digest), ago(b.At, c.now()), blockedBy(b)}
		},
	}.write(c.output(cmd))
}
