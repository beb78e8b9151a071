package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	erasureFields = `id kind subject by reason requested completed done seats found { place count what } shared { handle id }
		maskedUntil masked { place what stays } unreached { place what stays }`
	receiptFields = erasureFields + ` copies { conversations { handle conversation shared jobs command } more }`

	erasurePoll = time.Second
	erasureWait = 10 * time.Minute // after which the command ends, and the erasure goes on
)

type eraseFlags struct {
	act
	sender, conversation string
}

func (c *cli) eraseCommand() *cobra.Command {
	var f eraseFlags
	cmd := &cobra.Command{
		Use:   "erase",
		Short: "erase a customer from all seats",
		Long: `Stops the work of one sender or conversation, and deletes its memory, records, sessions,
attachments, mail, jobs and transcripts, also where colleagues worked on it. Replies are masked
until they expire. This cannot be undone, and needs a token with the role admin.

It prints a receipt, which says what it cannot reach. The erasure goes on if the command ends.
The log keeps the reason for good, so leave the customer's name out of it.`,
		Example: `  tenure erase --sender ada --dry-run
  tenure erase --sender email:ada@example.org --reason 'request 1042'
  tenure erase --conversation order-7 --reason 'request 1043' --yes`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return exitcode.Usagef("name the customer with --sender or --conversation; `tenure erasure ls` lists earlier erasures")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return c.erase(cmd, &f) },
	}
	f.add(cmd)
	cmd.Flags().StringVar(&f.sender, "sender", "", "the customer, as its mail names the sender")
	cmd.Flags().StringVar(&f.conversation, "conversation", "", "one conversation")
	cmd.MarkFlagsMutuallyExclusive("sender", "conversation")
	return cmd
}

// target returns what is to be erased, as the API's argument and its value.
func (f *eraseFlags) target() (kind, name string, err error) {
	if kind, name = "sender", strings.TrimSpace(f.sender); name == "" {
		kind, name = "conversation", strings.TrimSpace(f.conversation)
	}
	if name == "" {
		return "", "", exitcode.Usagef("name the customer with --sender or --conversation")
	}
	return kind, name, f.check()
}

func (c *cli) erase(cmd *cobra.Command, f *eraseFlags) error {
	kind, name, err := f.target()
	if err != nil {
		return err
	}
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	erase := func(dryRun bool, reason string) (model.Erasure, error) {
		got, err := ask[struct{ Erase model.Erasure }](cmd.Context(), cl,
			`mutation($name: String, $dryRun: Boolean, $reason: String!) { erase(`+kind+`: $name, dryRun: $dryRun, reason: $reason) { `+receiptFields+` } }`,
			map[string]any{"name": name, "dryRun": dryRun, "reason": reason})

		if said, ok := errors.AsType[*client.APIError](err); ok && !dryRun && said.Extensions.Code == client.CodeUnavailable {
			err = fmt.Errorf("%w; the erasure may not have begun, so run this command again", err)
		}
		return got.Erase, err
	}
	var e model.Erasure
	if f.dryRun || !f.yes && c.attended(cmd) {
		if e, err = erase(true, lookOnly); err != nil {
			return err
		}
	}
	if !f.dryRun {
		if err := c.confirm(cmd, &f.act, fmt.Sprintf("erase %s %s for good (found %s)", kind, display.Text(name), foundIn(e))); err != nil {
			return err
		}
		if e, err = erase(false, f.reason); err == nil && !e.Done {
			begun := e
			e, err = awaitErasure(cmd, cl, *e.ID)
			e.Copies = cmp.Or(e.Copies, begun.Copies) // only the node that began it knows them
		}
		if err != nil {
			return err
		}
	}
	if len(e.Found) == 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "nothing matched the %s %s; %s\n", kind, display.Text(name), spellings[kind])
	}
	return c.output(cmd).receipt(e)
}

var spellings = map[string]string{
	"sender":       "write it as `tenure turn ls` shows it, such as email:ada@example.org, slack:U0456 or web:support:user:42",
	"conversation": "write it as `tenure turn ls` shows it",
}

// awaitErasure returns the receipt of an erasure once it is done.
func awaitErasure(cmd *cobra.Command, cl *client.Client, id string) (model.Erasure, error) {
	later := "`tenure erasure show " + display.Text(id) + "` shows how far it is"
	fmt.Fprintln(cmd.ErrOrStderr(), "waiting for the erasure, which goes on if you stop this command;", later)
	ctx, cancel := context.WithTimeout(cmd.Context(), erasureWait)
	defer cancel()
	for {
		e, err := readErasure(ctx, cl, id)
		switch {
		case e != nil && e.Done: // nil until the node's view has it
			return *e, nil
		case err != nil && ctx.Err() == nil:
			return model.Erasure{}, fmt.Errorf("%w; the erasure goes on, and %s", err, later)
		case !retry.Sleep(ctx, erasurePoll):
			return model.Erasure{}, &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("the erasure has not ended yet, and the nodes log why as erasure_delayed; %s", later)}
		}
	}
}

func readErasure(ctx context.Context, cl *client.Client, id string) (*model.Erasure, error) {
	got, err := ask[struct{ Erasure *model.Erasure }](ctx, cl, `query($id: ID!) { erasure(id: $id) { `+receiptFields+` } }`, map[string]any{"id": id})
	return got.Erasure, err
}

// foundIn sums up what an erasure found, in one line.
func foundIn(e model.Erasure) string {
	if len(e.Found) == 0 {
		return "nothing"
	}
	counts := make([]string, len(e.Found))
	for i, f := range e.Found {
		counts[i] = fmt.Sprintf("%s %d", display.Text(f.Place), f.Count)
	}
	return strings.Join(counts, ", ")
}

func erasureState(e model.Erasure) string {
	switch {
	case e.ID == nil:
		return "dry run: nothing was changed"
	case e.Completed == nil:
		return "running"
	}
	return "done"
}

func (o output) receipt(e model.Erasure) error {
	if o.format != formatText {
		return o.json(e)
	}
	var rows [][]string
	add := func(label string, lines ...string) {
		for _, line := range lines {
			rows, label = append(rows, []string{label, display.Text(line)}), ""
		}
	}
	verb := "found"
	if e.ID != nil {
		add("erasure", *e.ID)
		add("of", e.Kind+" with the digest "+e.Subject)
		add("asked", fmt.Sprintf("%s by %s: %s", utc(e.Requested), e.By, e.Reason))
	}
	if e.Completed != nil {
		verb = "erased"
		add("done", utc(e.Completed))
	} else {
		add("state", erasureState(e))
	}
	if len(e.Found) == 0 {
		add(verb, "nothing")
		return o.table(nil, rows)
	}
	add("seats", strings.Join(e.Seats, ", "))
	add(verb, eachAsLine(e.Found, func(f *model.ErasedCount) string { return f.What + ": " + strconv.Itoa(f.Count) })...)
	add("kept", eachAsLine(e.Shared, func(r *model.SharedRow) string {
		return "a shared row of memory; read it, then: tenure memory forget " + r.Handle + " " + r.ID
	})...)
	add("copies", copyLines(e.Copies)...)
	add("masked on disk", eachAsLine(e.Masked, func(r *model.Remnant) string {
		if r.Place == "WORK" && e.MaskedUntil != nil {
			return r.What + ": until " + utc(e.MaskedUntil)
		}
		return r.What + ": " + r.Stays
	})...)
	add("cannot reach", eachAsLine(e.Unreached, func(r *model.Remnant) string { return r.What + ": " + r.Stays })...)
	return o.table(nil, rows)
}

// copyLines tells the operator which conversations to look at next.
func copyLines(copies *model.ErasureCopies) (lines []string) {
	if copies == nil {
		return []string{"not known: only the node that began the erasure lists the conversations that may quote the customer, and only for ten minutes"}
	}
	for _, c := range copies.Conversations {
		line := c.Handle + " recalled the customer in another conversation"
		if c.Shared {
			line = c.Handle + " has a conversation that the customer shared with others"
		}
		if len(c.Jobs) > 0 {
			line += " (still open: " + strings.Join(c.Jobs, ", ") + ")"
		}
		lines = append(lines, line+"; read it, then: "+c.Command+" --reason REASON")
	}
	if copies.More > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", copies.More))
	}

	return lines
}

func eachAsLine[T any](list []T, line func(T) string) []string {
	all := make([]string, len(list))
	for i, item := range list {
		all[i] = line(item)
	}
	return all
}

func utc(t *time.Time) string {
	if t == nil {
		return unknown
	}
	return t.UTC().Format(time.RFC3339)
}

func (c *cli) erasureCommand() *cobra.Command {
	var limit int
	ls := &cobra.Command{
		Use:     "ls",
		Short:   "list erasures, newest first",
		Long:    "Lists who asked for each erasure, why, and what it found. The log does not keep the customers' names.",
		Example: "  tenure erasure ls",
		Args:    noArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return c.listErasures(cmd, limit) },
	}
	ls.Flags().IntVar(&limit, "limit", 50, "how many, at most 500")
	return group(&cobra.Command{
		Use:     "erasure",
		Short:   "receipts of erased customers",
		Long:    `Shows what "tenure erase" has done. It needs a token with the role admin, except in a replay.`,
		Example: "  tenure erasure ls",
	}, ls, &cobra.Command{
		Use:     "show ID",
		Short:   "print the receipt of an erasure",
		Long:    "Prints what an erasure removed, what it masked and what it cannot reach, or how far it has got.",
		Example: "  tenure erasure show 5f2c9a1e",
		Args:    oneArg("id"),
		RunE:    c.connected(c.showErasure),
	})
}

func (c *cli) showErasure(cmd *cobra.Command, cl *client.Client, args []string) error {
	e, err := readErasure(cmd.Context(), cl, args[0])
	if err != nil {
		return err
	}
	if e == nil {
		return fmt.Errorf("there is no erasure %s; `tenure erasure ls` lists them", display.Text(args[0]))
	}
	return c.output(cmd).receipt(*e)
}

func (c *cli) listErasures(cmd *cobra.Command, limit int) error {
	if err := checkLimit(limit, client.MaxPage); err != nil {
		return err
	}
	got, err := askNode[struct{ Erasures client.Page[model.Erasure] }](c, cmd,
		`query($first: Int) { erasures(first: $first) { edges { node { `+erasureFields+` } } pageInfo { hasNextPage } } }`, map[string]any{"first": limit})
	if err != nil {
		return err
	}
	if got.Erasures.PageInfo.HasNextPage {
		fmt.Fprintln(cmd.ErrOrStderr(), moreToShow)
	}
	all := got.Erasures.Nodes()
	return listing[model.Erasure]{
		whole: map[string]any{"erasures": all}, items: all,
		header: []string{"ID", "STATE", "ASKED", "BY", "REASON", "FOUND"},
		row: func(e model.Erasure) []string {
			return []string{display.Text(*e.ID), erasureState(e), ago(e.Requested, c.now()), display.Text(e.By), display.Text(e.Reason), foundIn(e)}
		},
	}.write(c.output(cmd))
}
