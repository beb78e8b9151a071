package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const maxReason = 500 // bytes, as the API has it

// act is what every verb that changes something has: why, and the ways to look
// before leaping.
type act struct {
	reason string
	dryRun bool
	yes    bool
}

func (a *act) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&a.reason, "reason", "", "why you do this; the event log records it with your name")
	flags.BoolVar(&a.dryRun, "dry-run", false, "say what would be done, and change nothing")
	flags.BoolVar(&a.yes, "yes", false, "do not ask for confirmation; without a terminal on stdin the command never asks")
}

// unasked gives a verb the reason that it has when a person gives none.
func unasked(cmd *cobra.Command, reason string) *cobra.Command {
	flag := cmd.Flags().Lookup("reason")
	flag.DefValue = reason
	_ = flag.Value.Set(reason)
	return cmd
}

// check judges the reason; a dry run needs none.
func (a *act) check() error {
	switch {
	case a.reason == "" && a.dryRun:
		return nil
	case strings.TrimSpace(a.reason) == "":
		return exitcode.Usagef("--reason is missing: say why; the log keeps it")
	case len(a.reason) > maxReason || strings.ContainsFunc(a.reason, unicode.IsControl):
		return exitcode.Usagef("--reason: write at most %d bytes, in one line", maxReason)
	}
	a.reason = strings.TrimSpace(a.reason)
	return nil
}

// errNotConfirmed: the person at the terminal said no.
var errNotConfirmed = errors.New("nothing was done")

// confirm asks the person at the terminal, if there is one.
func (c *cli) confirm(cmd *cobra.Command, a *act, what string) error {
	if a.yes || !c.attended(cmd) {
		return nil
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "%s? [y/N] ", what)
	said, err := bufio.NewReader(io.LimitReader(stdin(cmd), 64)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	switch strings.ToLower(strings.TrimSpace(said)) {
	case "y", "yes":
		return nil
	}
	return errNotConfirmed
}

// attended says whether somebody sits there to answer.
func (c *cli) attended(cmd *cobra.Command) bool {
	if c.terminal != nil {
		return c.terminal()
	}
	return display.Terminal(cmd.InOrStdin()) && display.Terminal(cmd.ErrOrStderr())
}

// operate has the node carry out a mutation, or say what it would do.
func (c *cli) operate(cmd *cobra.Command, a *act, what, mutation string, arguments map[string]any) error {
	if err := a.check(); err != nil {
		return err
	}
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	if a.dryRun {
		return c.would(cmd, cl, mutation, arguments)
	}
	if err := c.confirm(cmd, a, what); err != nil {
		return err
	}
	arguments["reason"] = a.reason
	op, err := cl.Operate(cmd.Context(), mutation, arguments)
	if err != nil {
		return err
	}
	return c.output(cmd).accepted(what, op)
}

// accepted prints what was accepted.
func (o output) accepted(what string, op client.Accepted) error {
	if o.format != formatText {
		return o.json(op)
	}
	rows := [][]string{{"accepted", what}, {"position", display.Text(op.Position) + " or later"}}
	if op.SagaID != nil {
		rows = append(rows, []string{"saga", display.Text(*op.SagaID)})
	}
	for _, place := range op.Copies {
		rows = append(rows, []string{"copies", display.Text(place)})
	}
	return o.table(nil, append(rows, cancelledRows(op.Cancelled)...))
}

// would asks the node what an act would do, and prints it with what the command would do after it.
func (c *cli) would(cmd *cobra.Command, cl *client.Client, act string, arguments map[string]any, after ...string) error {
	arguments["reason"] = lookOnly
	found, err := cl.Would(cmd.Context(), act, arguments)
	if err != nil {
		return err
	}
	found.Would = strings.Join(append([]string{found.Would}, after...), "; ")

	return c.output(cmd).dryRun(found)
}

// lookOnly is the reason of a dry run: the API requires one, and keeps it nowhere.
const lookOnly = "what it would change"

func (o output) would(what string, at asOf) error {
	return o.dryRun(client.DryRun{Would: what, AsOf: at})
}

func (o output) dryRun(found client.DryRun) error {
	if o.format != formatText {
		return o.json(struct {
			AsOf      asOf                  `json:"asOf"`
			Would     string                `json:"would"`
			Cancelled *client.CancelledWork `json:"cancelled,omitempty"`
		}{found.AsOf, found.Would, found.Cancelled})
	}
	return o.table(nil, append([][]string{{"would", display.Text(found.Would)}}, cancelledRows(found.Cancelled)...))
}

// validName judges the name of a seat or a node before anybody is asked.
func validName(name string) error {
	if err := events.ValidHandle(name); err != nil {
		return exitcode.Usagef("%w", err)
	}
	return nil
}

// bounded judges how long a command is to wait.
func bounded(flag string, d, limit time.Duration) error {
	if d <= 0 || d > limit {
		return exitcode.Usagef("%s: %s is not above zero and at most %s", flag, d, human(limit))
	}
	return nil
}
