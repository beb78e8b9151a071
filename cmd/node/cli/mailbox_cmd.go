package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) mailboxCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "mailbox",
		Short: "mailboxes, and what happens to those of removed seats",
		Long: `A seat's mailbox keeps mail until it is settled, whether or not a node holds the seat. When
the company removes the seat, its mailbox is kept for the time of mailbox.grace, then
retired: deleted, with its mail. The seat's memory stays.`,
		Example: "  tenure mailbox ls --state absent\n  tenure mailbox retire writer --now --reason 'never to come back'",
	}, c.mailboxListCommand(), c.mailboxShowCommand(), c.mailboxRetireCommand())
}

const mailboxFields = `handle agentId state pending oldestAge parked absentSince retiresAt refused retirementId retirementStep`

type apiMailbox struct {
	Handle         string             `json:"handle"`
	AgentID        string             `json:"agentId"`
	State          model.MailboxState `json:"state"`
	Pending        *int               `json:"pending"`
	OldestAge      *string            `json:"oldestAge"`
	Parked         *int               `json:"parked"`
	AbsentSince    *time.Time         `json:"absentSince"`
	RetiresAt      *time.Time         `json:"retiresAt"`
	Refused        *string            `json:"refused"`
	RetirementID   *string            `json:"retirementId"`
	RetirementStep *string            `json:"retirementStep"`
}

// oldest shows how long mail has waited. Without a count the broker did not answer, and this is not known either.
func (m apiMailbox) oldest() string {
	if m.Pending == nil {
		return unknown
	}
	return humanISO(m.OldestAge)
}

type mailboxList struct {
	AsOf      asOf         `json:"asOf"`
	Mailboxes []apiMailbox `json:"mailboxes"`
}

func (c *cli) mailboxListCommand() *cobra.Command {
	var state string
	var limit int
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "mailboxes, with what waits in them",
		Long: `Lists mailboxes by handle. PENDING counts the mail that is kept, OLDEST is the age of the
first unsettled message in the inbox, and PARKED counts parked mail. RETIRES
is when the grace period of a removed seat ends. HELD BY says what delays the deletion after
that: held (a node still holds the seat), or protocol (a node with an older protocol is
alive). The last three columns are empty for a seat that the company has.`,
		Example: "  tenure mailbox ls\n  tenure mailbox ls --state absent -o json | jq '.mailboxes[].retiresAt'",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkLimit(limit, maxPage); err != nil {
				return err
			}
			variables := map[string]any{"first": limit}
			if state != "" {
				switch state = strings.ToUpper(state); state {
				case "ACTIVE", "ABSENT", "RETIRING", "RETIRED":
					variables["filter"] = map[string]any{"state": state}
				default:
					return exitcode.Usagef("--state: write active, absent, retiring or retired")
				}
			}
			return c.listMailboxes(cmd, variables)
		},
	}
	cmd.Flags().StringVar(&state, "state", "", "only those that are active, absent, retiring or retired")
	cmd.Flags().IntVar(&limit, "limit", 100, "how many at most")
	return cmd
}

const mailboxesQuery = `query($filter: MailboxFilter, $first: Int) {
  mailboxes(filter: $filter, first: $first) { ` + asOfFields + ` edges { node { ` + mailboxFields + ` } } pageInfo { hasNextPage endCursor } }
}`

func (c *cli) listMailboxes(cmd *cobra.Command, variables map[string]any) error {
	got, err := askNode[struct{ Mailboxes client.Page[apiMailbox] }](c, cmd, mailboxesQuery, variables)
	if err != nil {
		return err
	}
	if err := c.writeMailboxes(cmd, mailboxList{got.Mailboxes.AsOf, got.Mailboxes.Nodes()}); err != nil {
		return err
	}
	if got.Mailboxes.PageInfo.HasNextPage {
		warn(cmd, moreToShow)
	}
	return nil
}

func (c *cli) writeMailboxes(cmd *cobra.Command, l mailboxList) error {
	return writeAsOf(c, cmd, listing[apiMailbox]{
		whole: l, items: l.Mailboxes,
		header: []string{"MAILBOX", "STATE", "PENDING", "OLDEST", "PARKED", "ABSENT SINCE", "RETIRES", "HELD BY"},
		row: func(m apiMailbox) []string {
			return []string{
				display.Text(m.Handle), cell(m.State), known(m.Pending), m.oldest(), known(m.Parked),
				wallTime(m.AbsentSince), wallTime(m.RetiresAt), given(m.Refused),
			}
		},
	}, l.AsOf)
}

type mailboxShown struct {
	AsOf    asOf        `json:"asOf"`
	Mailbox *apiMailbox `json:"mailbox"`
}

const mailboxQuery = `query($handle: ID!) { ` + asOfFields + ` mailbox(handle: $handle) { ` + mailboxFields + ` } }`

// mailboxOf reads one mailbox; an error when there is none.
func (c *cli) mailboxOf(cmd *cobra.Command, handle string) (mailboxShown, error) {
	got, err := askNode[mailboxShown](c, cmd, mailboxQuery, map[string]any{"handle": handle})
	if err == nil && got.Mailbox == nil {
		err = fmt.Errorf("no mailbox of %q was ever registered; `tenure mailbox ls` lists those that were", handle)
	}
	return got, err
}

func (c *cli) mailboxShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "show HANDLE",
		Short:   "one mailbox",
		Long:    "Shows one mailbox: what waits in it, and how far its retirement is if its seat was removed.",
		Example: "  tenure mailbox show writer",
		Args:    oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			got, err := c.mailboxOf(cmd, args[0])
			if err != nil {
				return err
			}
			out, m := c.output(cmd), got.Mailbox
			if out.format != formatText {
				return out.json(got)
			}
			if err := out.table(nil, [][]string{
				{"mailbox", display.Text(m.Handle)}, {"agent", display.Text(m.AgentID)}, {"state", cell(m.State)},
				{"pending", known(m.Pending)}, {"oldest", m.oldest()}, {"parked", known(m.Parked)},
				{"absent since", wallTime(m.AbsentSince)}, {"retires", wallTime(m.RetiresAt)}, {"held by", given(m.Refused)},
				{"retirement", given(m.RetirementID)}, {"step", given(m.RetirementStep)},
			}); err != nil {
				return err
			}
			c.standing(cmd, got.AsOf)
			return nil
		},
	}
}

const retireMailbox = "retireMailbox"

func (c *cli) mailboxRetireCommand() *cobra.Command {
	var a act
	var now bool
	cmd := &cobra.Command{
		Use:   "retire HANDLE",
		Short: "delete a removed seat's mailbox",
		Long: `Deletes the mailbox of a removed seat, with its mail. Nodes do this by themselves when
the grace is over; --now does not wait for that. The command is refused while the company
has the seat, while a node still holds it, and while a node with an older lease protocol is
alive. The seat's memory stays. You cannot undo this.

If the stream MAIL was swapped for another one, you can retire the mailbox only with --now.
That gives up any mail that the lost stream had for the seat.`,
		Example: "  tenure mailbox retire writer --now --reason 'never to come back'\n  tenure mailbox retire writer --now --dry-run",
		Args:    oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.check(); err != nil {
				return err
			}
			cl, err := c.client(cmd)
			if err != nil {
				return err
			}
			arguments := map[string]any{"handle": args[0], "now": now}
			if a.dryRun {
				return c.would(cmd, cl, retireMailbox, arguments)
			}
			if !a.yes && c.attended(cmd) {
				arguments["reason"] = lookOnly
				found, err := cl.Would(cmd.Context(), retireMailbox, arguments)
				if err != nil {
					return err
				}
				if err := c.confirm(cmd, &a, display.Text(found.Would)); err != nil {
					return err
				}
			}
			arguments["reason"] = a.reason
			op, err := cl.Operate(cmd.Context(), retireMailbox, arguments)
			if err != nil {
				return err
			}
			return c.output(cmd).accepted("retire the mailbox of "+args[0], op)
		},
	}
	cmd.Flags().BoolVar(&now, "now", false, "do not wait for the rest of the grace period")
	a.add(cmd)
	return cmd
}
