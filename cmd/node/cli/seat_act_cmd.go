package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// seatVerb is one thing to do to a seat.
type seatVerb struct {
	handle, verb string
	act          string // of the API
	arguments    map[string]any
	wait         time.Duration // for the handoff; 0: not at all
	dropMail     bool          // drop waiting mail, after a stop
}

func (c *cli) seatReleaseCommand() *cobra.Command {
	return c.seatCommandOf("release", "make the holder give a seat back",
		`Makes the node that holds a seat release it after the running turn. Any node with room takes
it at its next sweep, even the same one; until then no node runs it. To choose the node, and
with only milliseconds of downtime, use "tenure seat move".`,
		"  tenure seat release writer --reason 'start it afresh'\n  tenure seat release writer --dry-run",
		nil, nil)
}

func (c *cli) seatFenceCommand() *cobra.Command {
	return c.seatCommandOf("fence", "end a holder's lease from outside",
		`Records in the event log that a seat's lease cannot be renewed, whether or not its holder
answers. A healthy holder stops at its next renewal and releases the seat. Any node with
room then claims it, even the same one, and runs the unfinished turns again. If the holder
does not answer, the seat is unserved until its lease is over, even if it is quick. If the
holder is healthy, "tenure seat release" or "tenure seat move" is faster and gentler.`,
		"  tenure seat fence writer --reason 'its node does not answer and does not die'",
		nil, nil)
}

func (c *cli) seatPauseCommand() *cobra.Command {
	var stop bool
	return c.seatCommandOf("pause", "hold a seat's mail",
		`A paused seat starts no turn until you resume it, even if it moves to another node. Its mail
is kept. Turns that are running go on, and the command says so. --stop-turn ends them, as
"tenure seat stop" does.`,
		"  tenure seat pause writer --reason 'answers too fast'\n  tenure seat pause writer --stop-turn --reason 'runs in circles'",
		func(v *seatVerb) error {
			v.arguments["stopTurn"] = stop
			return nil
		}, func(cmd *cobra.Command) {
			cmd.Flags().BoolVar(&stop, "stop-turn", false, "end the running turns too")
		})
}

func (c *cli) seatResumeCommand() *cobra.Command {
	cmd := c.seatCommandOf("resume", "end a pause", "Ends a pause. The seat works through the mail that has waited. --all ends every seat's pause.",
		"  tenure seat resume writer --reason 'looked into'",
		nil, nil)
	orAllSeats(cmd, new(bool))

	return unasked(cmd, "resumed by hand") // many messages name the command without a reason
}

func (c *cli) seatMoveCommand() *cobra.Command {
	var to string
	var wait time.Duration
	var cmd *cobra.Command
	cmd = c.seatCommandOf("move", "hand a seat over to a node",
		`Moves a seat to another node. The running turn ends first, and then no node runs the seat
for some milliseconds. The new node must match the seat's placement, and have room for it:
a node releases seats beyond its share. A seat with lease_ttl waits at most that long for a
model's turn, plus any outside call under way. The turn continues on the new node.

With --wait the command ends when the new node runs the seat. The exit code is 0 then, 1
if the move failed, and 4 if the command timed out.`,
		`  tenure seat move writer --to node-2 --reason 'closer to its data' --wait
  tenure seat move writer --to node-2 --dry-run`,
		func(v *seatVerb) error {
			if to == "" {
				return exitcode.Usagef("--to: name the node to move the seat to; `tenure node ls` lists the nodes")
			}
			if err := validName(to); err != nil {
				return exitcode.Usagef("--to: %w", err)
			}
			if cmd.Flags().Changed("wait") {
				if err := bounded("--wait", wait, maxDeadline); err != nil {
					return err
				}
			}
			v.wait = wait
			v.arguments["to"] = to
			return nil
		}, func(cmd *cobra.Command) {
			cmd.Use = "move HANDLE --to NODE"
			cmd.Flags().StringVar(&to, "to", "", "node to move the seat to")
			cmd.Flags().DurationVar(&wait, "wait", 0, "wait until the seat runs there: --wait for "+human(defaultWait)+", --wait=5m for another time")
			cmd.Flags().Lookup("wait").NoOptDefVal = defaultWait.String()
		})
	return cmd
}

// seatCommandOf is a verb on one seat. fill, unless nil, completes what is asked for once the
// flags are read.
func (c *cli) seatCommandOf(verb, short, long, example string, fill func(*seatVerb) error, flags func(*cobra.Command)) *cobra.Command {
	var a act
	cmd := &cobra.Command{
		Use: verb + " HANDLE", Short: short, Long: long, Example: example, Args: oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			handle := cmp.Or(args...)
			all := len(args) == 0 // see orAllSeats
			if err := validName(handle); err != nil && !all {
				return err
			}
			if err := a.check(); err != nil {
				return err
			}
			v := seatVerb{handle: handle, verb: verb, act: verb + "Seat", arguments: map[string]any{"handle": handle}}
			if fill != nil {
				if err := fill(&v); err != nil {
					return err
				}
			}
			if all {
				return c.onAllSeats(cmd, &a, v)
			}
			return c.seatOperation(cmd, &a, v)
		},
	}
	a.add(cmd)
	if flags != nil {
		flags(cmd)
	}
	return cmd
}

func (c *cli) seatOperation(cmd *cobra.Command, a *act, v seatVerb) error {
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	out := c.output(cmd)
	what, after := v.verb+" seat "+v.handle, []string(nil)
	if v.dropMail {
		const drop = "drop its waiting mail"
		what, after = what+" and "+drop, []string{drop}
	}
	if a.dryRun {
		return c.would(cmd, cl, v.act, v.arguments, after...)
	}
	if err := c.confirm(cmd, a, what); err != nil {
		return err
	}
	v.arguments["reason"] = a.reason
	op, err := cl.Operate(cmd.Context(), v.act, v.arguments)
	if err != nil {
		return err
	}
	if v.act == "pauseSeat" {
		return c.paused(cmd, cl, a, v, op)
	}
	if v.act == stopConversation {
		return out.stoppedConversation(v, op)
	}
	if v.wait == 0 {
		return out.accepted(v.verb+" seat "+v.handle, op)
	}
	done := showWait(cmd.ErrOrStderr(), "for the handoff, "+human(v.wait)+" at most")
	dark, err := awaitHandoff(cmd.Context(), cl, op, v.wait)
	done()
	if err != nil {
		return err
	}
	return out.moved(v, op, dark)
}

// awaitHandoff follows the handoff to its end and returns for how long the seat
// was dark.
func awaitHandoff(ctx context.Context, cl *client.Client, op client.Accepted, wait time.Duration) (dark string, err error) {
	if op.SagaID == nil {
		return "", fmt.Errorf("the node at %s named no saga to wait for", cl.Addr())
	}
	after, err := strconv.ParseUint(op.Position, 10, 64)
	if err != nil {
		return "", fmt.Errorf("the node at %s accepted the command at %s, which is not a position", cl.Addr(), display.Text(op.Position))
	}
	ctx, cancel := context.WithTimeoutCause(ctx, wait, errNotMoved)
	defer cancel()
	err = cl.FollowFleet(ctx, after, func(r events.Recorded) (bool, error) {
		e, is := r.Event.(events.HandoffEvent)
		if !is {
			return false, nil
		}
		if _, body := e.Handoff(); body.ID() != *op.SagaID {
			return false, nil
		}
		switch e := e.(type) {
		case events.HandoffCompleted:
			dark = writeISO(e.DarkFor.Duration())
			return true, nil
		case events.HandoffDeclined:
			return false, fmt.Errorf("node %s declined the seat: %s", e.To.NodeID(), display.Text(string(e.Cause)))
		case events.HandoffAbandoned:
			return false, abandoned(e)
		}
		return false, nil
	})
	if errors.Is(err, errNotMoved) || errors.Is(context.Cause(ctx), errNotMoved) {
		return "", &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("the seat is not served there after %s; the handoff goes on: tenure saga ls --open", human(wait))}
	}
	return dark, err
}

func abandoned(e events.HandoffAbandoned) error {
	if e.Step == events.StepRequested && e.Cause == events.AbandonDeadline {
		return fmt.Errorf("node %s could not prepare the seat in time, so the seat stays where it is; seat_target_not_ready in that node's log says why", e.To.NodeID())
	}
	return fmt.Errorf("the handoff was abandoned when it was %s: %s", display.Text(string(e.Step)), display.Text(string(e.Cause)))
}

var errNotMoved = errors.New("the handoff has not ended yet")

func (o output) moved(v seatVerb, op client.Accepted, dark string) error {
	if o.format != formatText {
		return o.json(struct {
			client.Accepted
			DarkFor string `json:"darkFor"`
		}{op, dark})
	}
	return o.table(nil, [][]string{
		{"moved", v.handle}, {"to", fmt.Sprint(v.arguments["to"])}, {"saga", given(op.SagaID)}, {"dark", humanISO(&dark)},
	})
}
