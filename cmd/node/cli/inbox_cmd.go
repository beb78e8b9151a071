package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const maxWaitingPage = 100 // mail that one question lists, as the API has it

func (c *cli) inboxCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "inbox",
		Short: "waiting and parked mail",
		Long: `A seat's mail waits in its inbox until a turn on it has completed. Mail is parked if it
cannot be read, if its type runs no turn, or after 25 turns on it have failed. Parked mail
does not hold up other mail. It stays readable for 90 days, and you can replay or drop it.`,
		Example: "  tenure inbox ls writer\n  tenure inbox parked writer\n  tenure inbox replay writer --all --reason 'the provider is back'",
	}, c.inboxListCommand(), c.inboxPeekCommand(), c.inboxParkedCommand(), c.inboxReplayCommand(), c.inboxDropCommand())
}

const waitingFields = `position id type conversation source at state attempts run replayOf bytes undecodable ` + client.LastErrorFields

const waitingQuery = `query($handle: ID!, $first: Int, $after: String) {
  waitingMail(handle: $handle, first: $first, after: $after) { edges { node { ` + waitingFields + ` } } pageInfo { hasNextPage endCursor } }
}`

const peekQuery = `query($handle: ID!, $first: Int, $after: String) {
  waitingMail(handle: $handle, first: $first, after: $after) { edges { node { ` + waitingFields + ` data } } pageInfo { hasNextPage endCursor } }
}`

type waitingMail struct {
	Position     model.Position         `json:"position"`
	ID           *string                `json:"id"`
	Type         *string                `json:"type"`
	Conversation *string                `json:"conversation"`
	Source       *string                `json:"source"`
	At           time.Time              `json:"at"`
	State        model.WaitingMailState `json:"state"`
	Attempts     int                    `json:"attempts"`
	Run          *string                `json:"run"`
	ReplayOf     *model.Position        `json:"replayOf"`
	Bytes        int                    `json:"bytes"`
	Undecodable  *string                `json:"undecodable"`
	LastError    client.LastError       `json:"lastError"`
	Data         model.JSON             `json:"data,omitempty"`
}

// waits says in a word or two why it waits.
func (m waitingMail) waits() string {
	switch {
	case m.Undecodable != nil:
		return "unreadable"
	case m.Run != nil:
		return "held by " + display.Text(*m.Run)
	}
	return strings.ToLower(cell(m.State))
}

type waitingList struct {
	Mail []waitingMail `json:"mail"`
	More bool          `json:"more"`
	next *string       // cursor of the next page
}

func (c *cli) inboxListCommand() *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "ls HANDLE",
		Short: "mail that waits in a seat's inbox",
		Long: `Lists the mail in a seat's inbox that is not settled, oldest first, from the broker
and the seat's cursor as they are now. STATE is unread, read (no turn was started on
it yet), running, failed (it comes again), held behind a job, or unreadable. LAST ERROR
says when and why the newest turn on it failed, and when the seat tries again;
` + "`inbox peek`" + ` shows the whole error.`,
		Example: "  tenure inbox ls writer\n  tenure inbox ls writer --limit 100 -o jsonl",
		Args:    oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := validName(args[0]); err != nil {
				return err
			}
			if err := checkLimit(limit, maxWaitingPage); err != nil {
				return err
			}
			cl, err := c.client(cmd)
			if err != nil {
				return err
			}
			l, err := waiting(cmd, cl, waitingQuery, map[string]any{"handle": args[0], "first": limit})
			if err != nil {
				return err
			}
			if l.More {
				cl.Warn(moreToShow)
			}
			return c.writeWaiting(cmd, l)
		},
	}
	cmd.Flags().IntVar(&limit, "limit", 20, "how many at most")
	return cmd
}

// waiting asks for one page.
func waiting(cmd *cobra.Command, cl *client.Client, query string, variables map[string]any) (waitingList, error) {
	got, err := ask[struct {
		WaitingMail *client.Page[waitingMail] // nil: there is no mailbox
	}](cmd.Context(), cl, query, variables)
	if err != nil {
		return waitingList{}, err
	}
	if got.WaitingMail == nil {
		return waitingList{}, fmt.Errorf("seat %s has no mailbox; `tenure seat ls` shows which seats there are", variables["handle"])
	}
	page := got.WaitingMail.PageInfo
	return waitingList{got.WaitingMail.Nodes(), page.HasNextPage, page.EndCursor}, nil
}

func (c *cli) writeWaiting(cmd *cobra.Command, l waitingList) error {
	return listing[waitingMail]{
		whole: l, items: l.Mail,
		header: []string{"MAIL", "ID", "TYPE", "CONVERSATION", "STATE", "ATTEMPTS", "SENT", "BYTES", "LAST ERROR"},
		row: func(m waitingMail) []string {
			return []string{
				cell(m.Position), given(m.ID), given(m.Type), given(m.Conversation), m.waits(),
				strconv.Itoa(m.Attempts), ago(&m.At, c.now()), strconv.Itoa(m.Bytes), errorCell(m.LastError, c.now()),
			}
		},
	}.write(c.output(cmd))
}

func (c *cli) inboxPeekCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "peek HANDLE [POSITION]",
		Short: "show one waiting mail",
		Long: `Shows the content of one mail that waits in a seat's inbox: the oldest, or the one at
the position that you name.`,
		Example: "  tenure inbox peek writer\n  tenure inbox peek writer 4711 -o json | jq .data",
		Args:    handleAndPositions("ls", 1),
		RunE: c.connected(func(cmd *cobra.Command, cl *client.Client, args []string) error {
			variables := map[string]any{"handle": args[0], "first": 1}
			if len(args) > 1 {
				variables["after"] = before(args[1])
			}
			l, err := waiting(cmd, cl, peekQuery, variables)
			switch {
			case err != nil:
				return err
			case len(l.Mail) == 0 && len(args) == 1:
				return fmt.Errorf("nothing waits in the inbox of %s", args[0])
			case len(l.Mail) == 0 || len(args) > 1 && cell(l.Mail[0].Position) != args[1]:
				return fmt.Errorf("no mail of %s waits at %s; `tenure memory ls %[1]s` lists finished turns, and `tenure inbox parked %[1]s` lists parked mail", args[0], args[1])
			}
			return c.output(cmd).waiting(l.Mail[0], c.now())
		}),
	}
}

func (o output) waiting(m waitingMail, now time.Time) error {
	if o.format != formatText {
		return o.json(m)
	}
	rows := [][]string{
		{"mail", cell(m.Position)}, {"id", given(m.ID)}, {"type", given(m.Type)}, {"conversation", given(m.Conversation)},
		{"source", given(m.Source)}, {"sent", wallTime(&m.At)}, {"state", m.waits()}, {"attempts", strconv.Itoa(m.Attempts)},
	}
	rows = append(rows, errorRows(m.LastError, false, now)...)
	if m.Undecodable != nil {
		rows = append(rows, []string{"why", display.Text(*m.Undecodable)})
	}
	return o.table(nil, append(rows, []string{"says", said(m.Data, m.Bytes)}))
}

// said shows what mail says on one line.
func said(data []byte, size int) string {
	var compact bytes.Buffer
	if len(data) == 0 || string(data) == "null" && size != len("null") || json.Compact(&compact, data) != nil {
		return display.Count(size, "byte") + ", not JSON"
	}
	return display.Text(compact.String())
}

// handleAndPositions takes a seat and at most that many positions, which the verb list shows.
func handleAndPositions(list string, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || len(args) > 1+most {
			return exitcode.Usagef("expected a seat handle and at most %s, got %s; usage: %s",
				display.Count(most, "position"), display.Count(len(args), "argument"), usage(cmd))
		}
		if err := validName(args[0]); err != nil {
			return err
		}
		for i, position := range args[1:] {
			// As it is listed: "012" would be another word for 12, and not found by it.
			n, err := strconv.ParseUint(position, 10, 64)
			if err != nil || n == 0 || strconv.FormatUint(n, 10) != position {
				return exitcode.Usagef("%q is not a position; `%s` lists them", position, "tenure inbox "+list+" "+args[0])
			}
			if slices.Contains(args[1:1+i], position) {
				return exitcode.Usagef("position %s is given twice", position)
			}
		}
		return nil
	}
}
