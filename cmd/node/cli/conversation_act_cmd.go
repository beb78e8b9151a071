package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const (
	// lostReplies is how often a reply is sent whose answer was lost. Its id makes that safe.
	lostReplies = 3
	// ownReplyWithin is among how many of the newest messages a reply is looked for.
	ownReplyWithin = 20
)

// stepIn is a verb that changes who speaks in a conversation. It asks nothing first, since a customer is waiting.
type stepIn struct {
	mutation  string
	arguments map[string]any
	dryRun    bool
}

func newStepIn(cmd *cobra.Command, mutation string) *stepIn {
	s := &stepIn{mutation: mutation, arguments: map[string]any{}}
	cmd.Args = seatAndConversation
	cmd.Flags().BoolVar(&s.dryRun, "dry-run", false, "say what would be done, and change nothing")
	cmd.Flags().Bool("yes", false, "has no effect, since the command never asks")
	return s
}

// run has the seat's holder carry out s, and gives its answer to done. A dry run prints what it would do instead.
func (s *stepIn) run(c *cli, cmd *cobra.Command, args []string, done func(client.Accepted) error) error {
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	ctx := cmd.Context()
	s.arguments["handle"], s.arguments["conversation"] = args[0], args[1]
	if s.dryRun {
		found, err := cl.Would(ctx, s.mutation, s.arguments)
		if err != nil {
			return err
		}
		return c.output(cmd).would(found.Would, found.AsOf)
	}
	var op client.Accepted
	id, isReply := s.arguments["id"].(string)
	for range lostReplies {
		err = throughFailover(ctx, cl, "no node answers for seat "+args[0], func() (err error) {
			op, err = cl.Operate(ctx, s.mutation, s.arguments)
			return err
		})
		if !isReply || ctx.Err() != nil || !errors.As(err, new(*client.LostError)) {
			break
		}
		warn(cmd, "the reply may have been stored; if you run the command again, add --id "+display.Text(id))
	}
	if err != nil {
		return err
	}
	return done(op)
}

// steppedIn prints what was accepted, with what the agent had begun.
func (o output) steppedIn(whole any, op client.Accepted, rows ...[]string) error {
	if o.format != formatText {
		return o.json(whole)
	}
	for _, u := range op.UnderWay {
		rows = append(rows, []string{"under way", display.Line(u.Text)})
	}
	return o.table(nil, rows)
}

func conversationNamed(args []string) string {
	return "conversation " + display.Text(args[1]) + " of seat " + args[0]
}

const untilReturned = "begins nothing here until `tenure conversation return`"

func (c *cli) conversationTakeCommand() *cobra.Command {
	var person string
	cmd := &cobra.Command{
		Use:        "take SEAT ID",
		SuggestFor: []string{"hold", "takeover", "assign"},
		Short:      "give a conversation to a person",
		Long: `Stops the agent in one conversation, and keeps the customer's mail for a person. The seat's
other conversations go on. The command lists what the agent had begun and may still finish,
such as a call. If the conversation was escalated and nobody replies, it still returns to
the agent after escalate_within. The command needs a token with the role operate.`,
		Example: "  tenure conversation take support order-17\n  tenure conversation take support order-17 --for ada",
	}
	s := newStepIn(cmd, "takeConversation")
	cmd.Flags().StringVar(&person, "for", "", "give it to this `PERSON` of the company, who gets a notice; by default you take it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		what := "take " + conversationNamed(args)
		if cmd.Flags().Changed("for") {
			if err := validName(person); err != nil {
				return exitcode.Usagef("--for: %w", err)
			}
			s.arguments["for"], what = person, what+" for "+person
		}
		return s.run(c, cmd, args, func(op client.Accepted) error {
			rows := [][]string{{"accepted", what}, {"agent", untilReturned + ", or until an escalation lapses"}}
			if len(op.UnderWay) == 0 {
				rows = append(rows, []string{"under way", "nothing"})
			}
			return c.output(cmd).steppedIn(op, op, rows...)
		})
	}
	return cmd
}

func (c *cli) conversationReturnCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "return SEAT ID",
		Short: "give a conversation back to its agent",
		Long: `The agent gets what the customer and the person wrote, and answers the mail that came after
the person's last reply. Nothing changes if the agent has the conversation already.`,
		Example: "  tenure conversation return support order-17",
	}
	s := newStepIn(cmd, "returnConversation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return s.run(c, cmd, args, func(op client.Accepted) error {
			return c.output(cmd).steppedIn(op, op, []string{"accepted", "return " + conversationNamed(args)})
		})
	}
	return cmd
}

func (c *cli) conversationReplyCommand() *cobra.Command {
	var text, id string
	var keepAgent bool
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "reply SEAT ID --text TEXT",
		Short: "write to a conversation's customer",
		Long: `Sends TEXT to the customer under the name of your token, and takes the conversation unless
--keep-agent is given. TEXT may have 64 KiB; - reads it from stdin.

The command waits briefly, and says whether the reply was delivered or is still being sent. The
seat goes on trying by itself, so do not send it again. The exit code is 1 if the reply was
refused or given up. A repeat with the same --id sends nothing more.

A reply is no answer to a question that a run has asked on its issue: it is posted as the
bot, and starts no run. To instruct the agent, write a comment on the issue.`,
		Example: `  tenure conversation reply support order-17 --text 'Your parcel leaves today.'
  tenure conversation reply support order-17 --text 'Your parcel has left.' --keep-agent`,
	}
	s := newStepIn(cmd, "replyToConversation")
	cmd.Flags().StringVar(&text, "text", "", "what to write; - reads it from stdin")
	cmd.Flags().BoolVar(&keepAgent, "keep-agent", false, "leave the conversation with the agent, if it has it")
	cmd.Flags().StringVar(&id, "id", "", "your own id for the reply, which makes a repeat safe (default a new one)")
	cmd.Flags().DurationVar(&wait, "wait", 5*time.Second, "how long to wait for the delivery")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		said, err := replyText(cmd, text)
		if err := cmp.Or(bounded("--wait", wait, time.Hour), err); err != nil {
			return err
		}
		id := cmp.Or(id, c.newID())
		s.arguments["text"], s.arguments["keepAgent"], s.arguments["id"] = said, keepAgent, id
		return s.run(c, cmd, args, func(op client.Accepted) error {
			r := sentReply{Accepted: op, ID: id}
			r.await(cmd.Context(), c.node, args, said, wait)
			return c.output(cmd).sentReply(args, r)
		})
	}
	return cmd
}

func replyText(cmd *cobra.Command, text string) (string, error) {
	if text == "-" {
		_, read, err := readWhole(cmd, "reply", text, maxJobAnswer) // the node refuses what is longer
		text = string(read)
		if err != nil || len(read) > maxJobAnswer {
			return text, err
		}
		text = strings.TrimRight(text, "\r\n")
	}
	if strings.TrimSpace(text) == "" {
		return "", exitcode.Usagef("--text is missing or empty: write what the customer is to read")
	}
	return text, nil
}

// sentReply is a reply that the seat has stored.
type sentReply struct {
	client.Accepted
	ID       string  `json:"id"`
	Delivery string  `json:"delivery"`
	Why      *string `json:"why"`
	taken    bool
	issue    *string
}

// await finds out what became of the newest reply with that text. The reply is stored whatever happens here.
func (r *sentReply) await(ctx context.Context, cl *client.Client, args []string, text string, wait time.Duration) {
	_ = repeatUntil(ctx, time.After(wait), func() bool { // an interrupt ends only the wait
		r.Delivery, r.Why = string(model.DeliveryUnknown), new("`tenure conversation show` has it")
		s, err := openConversation(ctx, cl, args[0], args[1], ownReplyWithin)
		if err != nil {
			r.Why = new(err.Error())
			return false
		}
		r.taken = s.Taking != nil
		r.issue = s.IssueURL
		for _, m := range slices.Backward(s.Messages) {
			if m.Author == model.MessageAuthorPerson && m.Text == text && m.Delivery != nil {
				r.Delivery, r.Why = string(*m.Delivery), m.Why
				break
			}
		}
		return r.Delivery != string(model.DeliverySending)
	})
}

func (o output) sentReply(args []string, r sentReply) error {
	delivery := model.Delivery(r.Delivery)
	rows := [][]string{{"accepted", "reply in " + conversationNamed(args)}, {"reply", becameOf(&delivery, r.Why)}}
	if delivery == model.DeliverySending {
		rows[1][1] += "; the seat goes on trying, and `tenure conversation show` says when it has arrived"
	}
	if r.taken {
		rows = append(rows, []string{"agent", untilReturned})
	}
	if r.issue != nil {
		rows = append(rows, []string{"issue", display.Text(*r.issue)}, []string{"note", answerOnIssue})
	}

	err := o.steppedIn(r, r.Accepted, rows...)
	if err == nil && (delivery == model.DeliveryFailed || delivery == model.DeliveryNotSent) {
		return fmt.Errorf("the reply was %s", becameOf(&delivery, r.Why))
	}
	return err
}
