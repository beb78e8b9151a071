package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) inboxReplayCommand() *cobra.Command {
	var a act
	var all bool
	cmd := &cobra.Command{
		Use:   "replay HANDLE [POSITION]...",
		Short: "send parked mail to its seat again",
		Long: `Sends parked mail to its seat again, with a new budget of attempts. First correct the sender
or the agent. Each mail is replayed once, however often you ask, and the seat does not repeat
work that it has done since. If one of the positions cannot be replayed, none is. --all
leaves out mail that was lost, too large to keep whole, or under an erased id.`,
		Example: "  tenure inbox replay writer 12 14 --reason 'the provider is back'\n  tenure inbox replay writer --all --dry-run",
		Args:    handleAndPositions("parked", maxAtOnce),
		RunE: func(cmd *cobra.Command, args []string) error {
			if all == (len(args) > 1) {
				return exitcode.Usagef("say which: positions of `tenure inbox parked %s`, or --all", args[0])
			}
			return c.decide(cmd, &a, decision{
				handle: args[0], positions: args[1:], verb: "replay", act: "replayParked",
			})
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "all parked mail that was kept whole, and was neither replayed nor dropped")
	a.add(cmd)
	return cmd
}

func (c *cli) inboxDropCommand() *cobra.Command {
	var a act
	var waits, all bool
	cmd := &cobra.Command{
		Use:   "drop HANDLE [POSITION]...",
		Short: "drop parked or waiting mail",
		Long: `Drops parked mail: it is no longer listed or counted as parked, and cannot be replayed.
With --waiting, drops mail that waits in the inbox, so that no turn runs on it: name the
positions that "tenure inbox ls" lists, or --all. Mail that a turn works on now is not
dropped; "tenure seat stop" ends such a turn. Mail that the event log has lost is given up
in the same way, by the positions that its alarm names.

The record of dropped mail stays readable until it is 90 days old, with who dropped it
and why. If one of the positions cannot be dropped, none is.`,
		Example: "  tenure inbox drop writer 12 --reason 'a test'\n  tenure inbox drop writer --waiting 4711 --reason 'a test'\n  tenure inbox drop writer --waiting --all --dry-run",
		Args:    handleAndPositions("parked", maxAtOnce),
		RunE: func(cmd *cobra.Command, args []string) error {
			d := decision{handle: args[0], positions: args[1:], verb: "drop", act: "dropParked"}
			if waits {
				d.act = dropMail
			}
			if all && !waits || all == (len(args) > 1) {
				return exitcode.Usagef("say which: positions of `tenure inbox parked %s`, or --waiting and positions of `tenure inbox ls %s`, or --waiting --all", args[0], args[0])
			}
			return c.decide(cmd, &a, d)
		},
	}
	cmd.Flags().BoolVar(&waits, "waiting", false, "drop waiting mail instead of parked mail")
	cmd.Flags().BoolVar(&all, "all", false, "with --waiting: drop all of it")
	a.add(cmd)
	return cmd
}

// decision says what to do with parked or waiting mail.
type decision struct {
	handle    string
	positions []string // none: all
	listed    bool     // positions are all that waited, and the seat may have worked on some since
	verb      string
	act       string // of the API
}

// dropMail is the mutation that drops waiting mail.
const dropMail = "dropWaiting"

// all lists what the decision is about when no positions are given.
func (d decision) all(cmd *cobra.Command, cl *client.Client) ([]string, error) {
	if d.act != dropMail {
		return whole(cmd, cl, d.handle)
	}
	positions, err := waitingPositions(cmd, cl, d.handle, true)
	if err == nil && len(positions) == 0 {
		err = d.nothingWaits()
	}
	return positions, err
}

func (d decision) nothingWaits() error {
	return fmt.Errorf("nothing waits in the inbox of %s", d.handle)
}

func (c *cli) decide(cmd *cobra.Command, a *act, d decision) error {
	if err := a.check(); err != nil {
		return err
	}
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	if len(d.positions) == 0 {
		if d.positions, err = d.all(cmd, cl); err != nil {
			return err
		}
		d.listed = d.act == dropMail
	}
	if a.dryRun {
		return c.wouldDecide(cmd, cl, d)
	}
	kind := "parked"
	if d.act == dropMail {
		kind = "waiting"
	}
	what := func(n int) string { return fmt.Sprintf("%s %d %s mail of %s", d.verb, n, kind, d.handle) }
	if err := c.confirm(cmd, a, what(len(d.positions))); err != nil {
		return err
	}
	first, done, err := d.do(cmd, cl, a.reason)
	if err != nil {
		return err
	}
	if d.listed && done == 0 {
		return d.nothingWaits()
	}
	return c.output(cmd).accepted(what(done), first)
}

// mostTries is how often a drop of all waiting mail is tried while the seat works on some of it.
const mostTries = 5

// do carries the decision out. It returns the first answer, and how many mails are done. Of listed mail
// it leaves out what the seat has worked on since.
func (d decision) do(cmd *cobra.Command, cl *client.Client, reason string) (first client.Accepted, done int, err error) {
	for try := 1; ; try++ {
		op, n, err := d.once(cmd, cl, reason)
		if done == 0 {
			first = op
		}
		done += n
		running := client.TurnRunning(err)
		if !d.listed || try == mostTries || !client.MailGone(err) && !running {
			return first, done, err
		}
		waits, failed := waitingPositions(cmd, cl, d.handle, false)
		if failed != nil {
			return first, done, failed
		}
		before := len(d.positions)
		d.positions = slices.DeleteFunc(d.positions, func(p string) bool { return !slices.Contains(waits, p) })
		if running && (len(d.positions) == before || len(d.positions) == 0 && done == 0) {
			return first, done, err
		}
		if len(d.positions) == 0 {
			return first, done, nil
		}
	}
}

func (d decision) once(cmd *cobra.Command, cl *client.Client, reason string) (first client.Accepted, done int, err error) {
	for i, arguments := range d.parts(reason) {
		op, err := cl.Operate(cmd.Context(), d.act, arguments)
		if err != nil && i > 0 {
			return first, done, fmt.Errorf("%d of %d were done before this: %w", done, len(d.positions), err)
		}
		if err != nil {
			return first, 0, err
		}
		if i == 0 {
			first = op
		}
		done = min(done+maxAtOnce, len(d.positions))
	}
	return first, done, nil
}

// parts are the arguments of one mutation after the other. Without positions there is one
// all the same: the node says why there is nothing to do.
func (d decision) parts(reason string) []map[string]any {
	if len(d.positions) == 0 {
		return []map[string]any{{"handle": d.handle, "reason": reason}}
	}
	var parts []map[string]any
	for some := range slices.Chunk(d.positions, maxAtOnce) {
		parts = append(parts, map[string]any{"handle": d.handle, "positions": some, "reason": reason})
	}
	return parts
}

func (c *cli) wouldDecide(cmd *cobra.Command, cl *client.Client, d decision) error {
	var would []string
	var last asOf
	for _, arguments := range d.parts(lookOnly) {
		found, err := cl.Would(cmd.Context(), d.act, arguments)
		if err != nil {
			return err
		}
		would, last = append(would, found.Would), found.AsOf
	}
	return c.output(cmd).would(strings.Join(would, "; "), last)
}

// whole lists what is parked and undecided, in the order of its arrival. What was too large to be kept
// whole is left out: one such mail would keep all others parked.
func whole(cmd *cobra.Command, cl *client.Client, handle string) (positions []string, err error) {
	var kept []parkedMail
	clipped := 0
	for variables := (map[string]any{"handle": handle, "first": maxPage}); ; {
		l, more, err := parkedOf(cmd, cl, variables)
		if err != nil {
			return nil, err
		}
		for _, m := range l.Mail {
			if m.Clipped {
				clipped++
				continue
			}
			kept = append(kept, m)
		}
		if more == nil {
			break
		}
		variables["after"] = *more
	}
	if clipped > 0 && len(kept) > 0 {
		cl.Warn(fmt.Sprintf("left out %s that was lost, was too large to be kept whole, or has the id of erased mail: have it sent with a new id, smaller if it was too large, and drop it", display.Count(clipped, "mail")))
	}

	slices.SortFunc(kept, func(a, b parkedMail) int {
		return cmp.Or(cmp.Compare(a.MailSequence, b.MailSequence), cmp.Compare(a.Position, b.Position))
	})
	for _, m := range kept {
		positions = append(positions, cell(m.Position))
	}

	return positions, nil
}
