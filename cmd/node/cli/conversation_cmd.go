package cli

import (
	"cmp"
	"context"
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
	conversationFields = `handle conversation eventId customer customerName channel state delivery at summary question ` +
		`taking { job person by escalated reason since waitingSince returnsAt } asked lastRun` + runFields
	dialogueFields     = `id author from fromName at text attachments { name type bytes leftOut path } delivery why waitsForPerson eventId`
	conversationsQuery = `query($handle: ID, $state: ConversationState, $channel: String, $search: String, $first: Int, $after: String) {
  findConversations(handle: $handle, state: $state, channel: $channel, search: $search, first: $first, after: $after) {
    edges { node { ` + conversationFields + ` } } pageInfo { hasNextPage endCursor } openKnown
  }
}`
	flaggedFields = conversationFields + ` flags { ` + flagFields + ` }`
	flaggedQuery  = `query($kinds: [FlagKind!]!, $handle: ID, $state: ConversationState, $channel: String, $search: String, $first: Int, $after: String) {
  findConversations: flaggedConversations(kinds: $kinds, handle: $handle, state: $state, channel: $channel, search: $search, first: $first, after: $after) {
    edges { node { ` + flaggedFields + ` } } pageInfo { hasNextPage endCursor } openKnown
  }
}`
	conversationQuery = `query($handle: ID!, $conversation: String, $eventId: ID, $last: Int) {
  conversation(handle: $handle, conversation: $conversation, eventId: $eventId) { ` + flaggedFields + ` messages(last: $last) { ` + dialogueFields + ` } }
}`
	// As the API has them.
	maxConversationPage = 100
	maxDialogue         = 200
)

// listedConversation is a conversation as the API has it.
type listedConversation struct {
	Handle         string                  `json:"handle"`
	Conversation   *string                 `json:"conversation"`
	EventID        *string                 `json:"eventId"`
	Customer       *string                 `json:"customer"`
	CustomerName   *string                 `json:"customerName"`
	Channel        string                  `json:"channel"`
	State          model.ConversationState `json:"state"`
	Delivery       *model.Delivery         `json:"delivery"`
	At             time.Time               `json:"at"`
	Summary        string                  `json:"summary"`
	Question       *string                 `json:"question"`
	Taking         *model.Taking           `json:"taking"`
	Asked          *string                 `json:"asked"`
	LastRun        *string                 `json:"lastRun"`
	IssueURL       *string                 `json:"issueUrl"`
	PullRequestURL *string                 `json:"pullRequestUrl"`
	IssueTitle     *string                 `json:"issueTitle"`
	Usage          *model.JobUsage         `json:"usage"`
	Flags          []*model.Flag           `json:"flags,omitzero"` // nil: not asked for
}

// key returns what the other verbs take as its ID.
func (s listedConversation) key() string { return given(cmp.Or(s.Conversation, s.EventID)) }

// state does not call a conversation done whose last reply is not known to have arrived.
func (s listedConversation) state() string {
	if s.Delivery == nil || *s.Delivery == model.DeliveryDelivered {
		return cell(s.State)
	}
	return becameOf(s.Delivery, nil)
}

// with returns who answers the customer.
func (s listedConversation) with() string {
	if s.Taking == nil {
		return "agent"
	}
	return display.Text(s.Taking.Person)
}

// openedConversation is a conversation with its messages.
type openedConversation struct {
	listedConversation
	Flags    []*model.Flag                `json:"flags"`
	Messages []*model.ConversationMessage `json:"messages"`
}

func (c *cli) conversationCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "conversation",
		Short: "read conversations, and step into one",
		Long: `A person can take a conversation from its agent, reply to the customer, and give it back.
ID is the conversation's key, which "tenure conversation ls" shows.`,
		Example: `  tenure conversation ls --search refund
  tenure conversation show support order-17
  tenure conversation reply support order-17 --text 'I will look into it.'
  tenure conversation return support order-17`,
	}, c.conversationListCommand(), c.conversationShowCommand(), c.conversationTakeCommand(), c.conversationReplyCommand(), c.conversationReturnCommand(),
		c.conversationFlagCommand(), c.conversationUnflagCommand())
}

// seatAndConversation takes the handle of a seat, and the key of one of its conversations.
func seatAndConversation(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) == 3 && cmd.Flags().Lookup("text") != nil:
		return exitcode.Usagef("expected a seat handle and a conversation, got 3 arguments; the reply goes into --text")
	case len(args) != 2:
		return exitcode.Usagef("expected a seat handle and a conversation, got %s; usage: %s", display.Count(len(args), "argument"), usage(cmd))
	case args[1] == "":
		return exitcode.Usagef("the conversation is empty; `tenure conversation ls` shows the keys")
	}
	return validName(args[0])
}

func (c *cli) conversationListCommand() *cobra.Command {
	state := word{words: []string{"WORKING", "WAITING", "FAILED", "QUEUED", "DONE", "STOPPED"}}
	channel := word{words: []string{"WEB", "EMAIL", "SLACK", "REPOSITORY", "WEBHOOK", "SCHEDULE", "SEAT", "API"}}
	var search string
	var flagged []string
	var limit int
	cmd := &cobra.Command{
		Use:   "ls [SEAT]",
		Short: "list or search conversations, open ones first",
		Long: `Lists the conversations of a seat, or of all seats, each with the customer's newest message.
WITH is the person who has the conversation, or the agent. --search finds those that have
all the words in their messages, or in the customer's name or id. --flagged finds those with
a reply that a visitor has rated as bad or that has a note; to find other flags, name their
kind, as in --flagged=good.

An issue is listed by its title, with its pull request and its cost. If it is WAITING,
"tenure conversation show" has the question.`,
		Example: "  tenure conversation ls\n  tenure conversation ls support --state waiting\n  tenure conversation ls --flagged\n  tenure conversation ls --search 'refund A-17' --channel email",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			variables := map[string]any{}
			for name, value := range map[string]string{"state": state.value, "channel": channel.value, "search": search} {
				if value != "" {
					variables[name] = value
				}
			}
			if len(args) > 0 {
				if err := validName(args[0]); err != nil {
					return err
				}
				variables["handle"] = args[0]
			}
			if cmd.Flags().Changed("flagged") {
				kinds, err := flagKinds(flagged)
				if err != nil {
					return err
				}
				variables["kinds"] = kinds
			}
			if err := checkLimit(limit, maxPage); err != nil {
				return err
			}
			return c.listConversations(cmd, variables, limit)
		},
	}
	cmd.Flags().StringVar(&search, "search", "", "only those that have all these words")
	cmd.Flags().Var(&state, "state", "only those in this state: "+state.choices())
	cmd.Flags().Var(&channel, "channel", "only those of this channel: "+channel.choices())
	cmd.Flags().StringSliceVar(&flagged, "flagged", nil, "only those with a flag of these `KINDS`: good, bad or noted")
	cmd.Flags().Lookup("flagged").NoOptDefVal = "bad,noted"
	cmd.Flags().IntVar(&limit, "limit", 50, "how many at most")
	complete(cmd, "state", state.words)
	complete(cmd, "channel", channel.words)
	return cmd
}

func (c *cli) listConversations(cmd *cobra.Command, variables map[string]any, limit int) error {
	query, header := conversationsQuery, []string{"SEAT", "ID", "STATE", "WITH", "LAST", "CUSTOMER", "QUESTION"}
	_, flagged := variables["kinds"]
	if flagged {
		query, header = flaggedQuery, append(header, "FLAGS")
	}
	all, openKnown, more := []listedConversation{}, true, true
	for more && len(all) < limit { // a page may be short or empty although the list goes on
		variables["first"] = min(limit-len(all), maxConversationPage)
		got, err := askNode[struct {
			FindConversations struct {
				client.Page[listedConversation]
				OpenKnown bool
			}
		}](c, cmd, query, variables)
		if err != nil {
			return err
		}
		page := got.FindConversations
		for _, e := range page.Edges { // one whose open work ends meanwhile comes again
			if !slices.ContainsFunc(all, func(s listedConversation) bool { return s.Handle == e.Node.Handle && s.key() == e.Node.key() }) {
				all = append(all, e.Node)
			}
		}
		more, variables["after"], openKnown = page.PageInfo.HasNextPage, page.PageInfo.EndCursor, openKnown && page.OpenKnown
	}
	if more {
		warn(cmd, moreToShow)
	}
	if !openKnown {
		warn(cmd, "not all waiting mail was read, so some conversations or their states may be missing")
	}
	if slices.ContainsFunc(all, func(s listedConversation) bool { return s.IssueTitle != nil }) {
		header[slices.Index(header, "QUESTION")] = "ABOUT"
	}

	l := listing[listedConversation]{
		whole: map[string]any{"conversations": all, "openKnown": openKnown}, items: all,
		header: header,
		row: func(s listedConversation) []string {
			customer := brief(*cmp.Or(s.CustomerName, s.Customer, new(unknown)))
			row := []string{display.Text(s.Handle), s.key(), s.state(), s.with(), ago(&s.At, c.now()), customer, brief(*cmp.Or(s.IssueTitle, s.Question, new(none)))}
			if flagged {
				row = append(row, cmp.Or(flagCounts(s.Flags), none))
			}
			return row
		},
	}
	l = withColumn(l, "PR", func(s listedConversation) bool { return s.PullRequestURL != nil }, func(s listedConversation) string { return numberIn(s.PullRequestURL) })
	l = withColumn(l, "COST", func(s listedConversation) bool { return s.Usage != nil }, func(s listedConversation) string { return runCostCell(s.Usage, s.LastRun != nil) })

	return l.write(c.output(cmd))
}

func (c *cli) conversationShowCommand() *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "show SEAT ID",
		Short: "what was said in a conversation, and what was delivered",
		Long: `Shows who has a conversation, and its newest messages, oldest first: the customer's, the
agent's, people's replies and the fixed notices. For each outgoing message, it says whether
it was delivered. A reply of the agent names the mail that it answers, and has its flags
below it. To see mail that has no conversation, give the mail's id as ID.`,
		Example: "  tenure conversation show support order-17\n  tenure conversation show support order-17 --limit 200 -o json",
		Args:    seatAndConversation,
	}
	cmd.Flags().IntVar(&limit, "limit", 50, "how many messages at most")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := checkLimit(limit, maxDialogue); err != nil {
			return err
		}
		cl, err := c.client(cmd)
		if err != nil {
			return err
		}
		s, err := openConversation(cmd.Context(), cl, args[0], args[1], limit)
		if err != nil {
			return err
		}
		if len(s.Messages) == limit {
			warn(cmd, "there may be earlier messages; show more with --limit")
		}
		return c.output(cmd).conversation(s)
	}
	return cmd
}

func openConversation(ctx context.Context, cl *client.Client, handle, id string, last int) (*openedConversation, error) {
	for _, by := range []string{"conversation", "eventId"} {
		got, err := ask[struct{ Conversation *openedConversation }](ctx, cl, conversationQuery, map[string]any{"handle": handle, by: id, "last": last})
		if err != nil || got.Conversation != nil {
			return got.Conversation, err
		}
	}
	return nil, fmt.Errorf("seat %s has no conversation %q that you may read; `tenure conversation ls %[1]s` lists them", handle, id)
}

func (o output) conversation(s *openedConversation) error {
	if o.format != formatText {
		return o.json(s)
	}
	head := s.listedConversation
	rows := [][]string{
		{"seat", display.Text(s.Handle)}, {"id", head.key()}, {"customer", remarked(s.Customer, s.CustomerName)},
		{"channel", display.Text(s.Channel)}, {"state", head.state()}, {"with", head.with()},
	}
	rows = append(rows, head.runRows()...)

	if t := s.Taking; t != nil {
		rows = append(rows, []string{"since", wallTime(&t.Since)})
		if t.Reason != nil {
			rows = append(rows, []string{"reason", display.Line(*t.Reason)})
		}
		if t.ReturnsAt != nil {
			rows = append(rows, []string{"returns", wallTime(t.ReturnsAt) + ", unless somebody replies"})
		}
	}
	if len(s.Flags) > 0 {
		rows = append(rows, []string{"flags", flagCounts(s.Flags)})
	}
	if err := o.table(nil, rows); err != nil {
		return err
	}
	var b strings.Builder
	for _, m := range s.Messages {
		fmt.Fprintf(&b, "\n%s\n", messageHead(m))
		for line := range strings.Lines(m.Text) { // indented, so that no text can pose as a headline
			fmt.Fprintf(&b, "    %s\n", display.Text(strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    ")))
		}
		for _, file := range m.Attachments {
			fmt.Fprintf(&b, "  file: %s\n", remarked(&file.Name, file.LeftOut))
		}
		if m.Author == model.MessageAuthorAgent && m.EventID != nil {
			fmt.Fprintf(&b, "  answers: %s\n%s", display.Text(*m.EventID), flagLines(s.Flags, *m.EventID))
		}
	}
	_, err := fmt.Fprint(o.w, b.String())
	return err
}

// runRows describe the issue and the runs of a conversation.
func (s listedConversation) runRows() (rows [][]string) {
	add := func(name string, text *string) {
		for line := range strings.Lines(*cmp.Or(text, new(""))) {
			rows = append(rows, []string{name, printableLine(line)})
			name = ""
		}
	}

	add("title", s.IssueTitle)
	add("issue", s.IssueURL)
	add("pull request", s.PullRequestURL)
	add("last run", s.LastRun)
	rows = append(rows, usageRows(s.Usage)...)
	if s.Asked != nil {
		add("question", s.Asked)
		add("answer", new(answerOnIssue))
	}

	return rows
}

const answerOnIssue = "to instruct the agent, comment on the issue; `tenure conversation reply` does not reach it"

// remarked shows an id with a remark that a stranger may have written.
func remarked(id, remark *string) string {
	if remark == nil {
		return known(id)
	}
	return known(id) + " (" + brief(*remark) + ")"
}

// messageHead says who wrote a message, and what became of it.
func messageHead(m *model.ConversationMessage) string {
	words := []string{wallTime(&m.At), strings.ToLower(cell(m.Author))}
	if m.From != nil {
		words[1] += " " + remarked(m.From, m.FromName)
	}
	if m.WaitsForPerson {
		words = append(words, "waits for a person")
	}
	if became := becameOf(m.Delivery, m.Why); became != "" {
		words = append(words, became)
	}
	return strings.Join(words, "  ")
}

// becameOf words a message's delivery and its reason, of which either may be nil.
func becameOf(delivery *model.Delivery, why *string) string {
	var words []string
	if delivery != nil {
		words = append(words, cmp.Or(deliveries[*delivery], cell(*delivery)))
	}
	if why != nil {
		words = append(words, display.Line(*why))
	}
	return strings.Join(words, ": ")
}

var deliveries = map[model.Delivery]string{
	model.DeliverySending: "still being sent", model.DeliveryDelivered: "delivered", model.DeliveryFailed: "not delivered",
	model.DeliveryNotSent: "not sent", model.DeliveryUnknown: "delivery not known",
}
