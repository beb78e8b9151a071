package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const (
	defaultDeadline = 5 * time.Minute
	maxDeadline     = 24 * time.Hour // the most that a node drains

	seatsNamed = 5 // of those that are left, in one line
)

func (c *cli) nodeDrainCommand() *cobra.Command {
	var a act
	var deadline time.Duration
	var noWait bool
	cmd := &cobra.Command{
		Use:   "drain ID",
		Short: "empty a node, and wait until it is empty",
		Long: `Makes a node hand over all its seats, and take no new ones until "tenure node uncordon".
Each seat works until another node is ready for it, finishes its running turn, and moves. If
no other node has room for a seat, the node releases the seat after its running turn, and
the seat waits for a node. The command ends when the node has no seat left and no program of
a seat runs there any more. The node itself stays up. A seat with lease_ttl waits at most
that long for a model's turn, plus any outside call under way. The turn continues on the
other node.

A drain does not wait for sandboxes, and they keep running. The command names those of roles
with sandbox.placement on stderr. Let them end before you stop the machine.

If that takes longer than --deadline, the command ends with exit code 4. The node then stays
cordoned and keeps its remaining seats, and their turns go on. Ctrl-C ends the command, but
not the drain.`,
		Example: `  tenure node drain node-1 --reason 'kernel update'
  tenure node drain node-1 --deadline 15m --reason 'kernel update'
  tenure node drain node-1 --dry-run`,
		Args: oneArg("node id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := errors.Join(validName(args[0]), bounded("--deadline", deadline, maxDeadline)); err != nil {
				return exitcode.Usagef("%w", err)
			}
			if err := a.check(); err != nil {
				return err
			}
			cl, err := c.client(cmd)
			if err != nil {
				return err
			}
			if a.dryRun {
				return c.wouldDrain(cmd, cl, args[0])
			}
			if err := c.confirm(cmd, &a, "drain node "+args[0]); err != nil {
				return err
			}
			return c.drain(cmd, cl, &draining{node: args[0], reason: a.reason, deadline: deadline, noWait: noWait})
		},
	}
	a.add(cmd)
	cmd.Flags().DurationVar(&deadline, "deadline", defaultDeadline, "how long the drain may take")
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until it is empty")
	return cmd
}

// draining is one drain as its operator follows it.
type draining struct {
	node     string
	reason   string
	deadline time.Duration
	noWait   bool

	left map[string]bool // seats that the node has, by the log
	had  map[string]bool // and those that it had at any time since the command began
	read bool            // left has all of them
	from uint64          // position of the node's word that it takes nothing more
	show func(left []string)
}

func (c *cli) drain(cmd *cobra.Command, cl *client.Client, d *draining) error {
	began := c.now()
	d.had = map[string]bool{}
	if !d.noWait {
		// It may be empty before anybody can look again. Where this cannot be told the
		// node is drained all the same.
		_, _ = d.look(cmd.Context(), cl)
	}
	op, err := cl.Operate(cmd.Context(), "drainNode", map[string]any{"id": d.node, "deadline": writeISO(d.deadline), "reason": d.reason})
	if err != nil {
		return err
	}
	out := c.output(cmd)
	if d.noWait {
		warnOfSandboxes(cmd.Context(), cl, d.node)
		return out.accepted("drain node "+d.node, op)
	}
	if d.from, err = strconv.ParseUint(op.Position, 10, 64); err != nil {
		return fmt.Errorf("the node at %s accepted the command at %s, which is not a position", cl.Addr(), display.Text(op.Position))
	}
	show, done := drainProgress(cmd.ErrOrStderr(), d.node)
	d.show = show
	ctx, cancel := context.WithTimeoutCause(cmd.Context(), d.deadline, errNotEmpty)
	defer cancel()
	err = d.follow(ctx, cl)
	done()
	late := errors.Is(err, errNotEmpty) || errors.Is(context.Cause(ctx), errNotEmpty)
	switch {
	case err == nil:
	case late && (!d.read || len(d.left) == 0):
		return &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("timed out after %s; which seats node %s still has is unknown. It stays cordoned, and keeps running them. To go on, drain it again",
			human(d.deadline), d.node)}
	case late:
		return &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("node %s still has %s after %s: %s; it stays cordoned, and keeps running them. To go on, drain it again",
			d.node, display.Count(len(d.left), "seat"), human(d.deadline), named(d.handles()))}
	case cmd.Context().Err() != nil:
		return fmt.Errorf("interrupted; node %s goes on giving its seats up. To call that off: tenure node uncordon %[1]s", d.node)
	default:
		return err
	}

	took := c.now().Sub(began)
	warnOfSandboxes(cmd.Context(), cl, d.node)

	return out.drained(d, took)
}

var errNotEmpty = errors.New("the node is not empty yet")

func (d *draining) handles() []string { return slices.Sorted(maps.Keys(d.left)) }

// named lists seats, not too many of them.
func named(handles []string) string {
	shown := handles[:min(len(handles), seatsNamed)]
	text := strings.Join(shown, ", ")
	if more := len(handles) - len(shown); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// look reads which seats the node has.
func (d *draining) look(ctx context.Context, cl *client.Client) (first asOf, err error) {
	d.left = map[string]bool{}
	first, _, err = cl.Seats(ctx, map[string]any{"node": d.node}, func(page []apiSeat) error {
		for _, s := range page {
			d.left[s.Handle], d.had[s.Handle] = true, true
		}
		return nil
	})
	return first, err
}

// follow reads which seats the node has, and then what becomes of them. The list
// may take several answers; the events begin at the position of the first, and what
// they say twice changes nothing.
func (d *draining) follow(ctx context.Context, cl *client.Client) error {
	first, err := d.look(ctx, cl)
	if err != nil {
		return err
	}
	d.read = true
	after, err := strconv.ParseUint(first.Position, 10, 64)
	if err != nil {
		return fmt.Errorf("the node at %s answered with the position %s, which is not a number", cl.Addr(), display.Text(first.Position))
	}
	d.show(d.handles())
	if len(d.left) == 0 && after >= d.from {
		return nil
	}
	return cl.FollowFleet(ctx, after, d.event)
}

// event takes in one event and says whether the node is empty. A fence does not
// make it so: what was fenced may run there until its holder has let go.
func (d *draining) event(r events.Recorded) (bool, error) {
	before := len(d.left)
	switch e := r.Event.(type) {
	case events.LeaseClaimed:
		if err := d.claimed(e); err != nil {
			return false, err
		}
	case events.LeaseReleased:
		if e.Lease.Kind == events.KindSeat && e.Owner.NodeID() == d.node {
			delete(d.left, e.Lease.ID)
		}
	case events.NodeReported:
		if e.Lease == events.NodeLease(d.node) && r.Seq > d.from && !emptying(&e.Node) {
			return false, fmt.Errorf("the drain of node %s was called off at position %d by %s; it still has %s",
				d.node, r.Seq, display.Text(r.Meta.Actor), display.Count(len(d.left), "seat"))
		}
	}
	if len(d.left) != before {
		d.show(d.handles())
	}
	return len(d.left) == 0 && r.Seq >= d.from, nil
}

func (d *draining) claimed(e events.LeaseClaimed) error {
	switch {
	case e.Lease.Kind == events.KindSeat && e.Owner.NodeID() == d.node:
		d.left[e.Lease.ID], d.had[e.Lease.ID] = true, true
	case e.Lease.Kind == events.KindSeat:
		delete(d.left, e.Lease.ID)
	case e.Lease == events.NodeLease(d.node) && !emptying(e.Node): // a process that was only cut off goes on
		return fmt.Errorf("node %s was started again, which ends a drain: drain it again", d.node)
	}
	return nil
}

// emptying says whether a node that says this of itself is being drained.
func emptying(said *events.NodeFacts) bool { return said != nil && (said.Cordoned || said.Draining) }

// drainProgress shows on a terminal what the node still has; elsewhere it says
// nothing.
func drainProgress(stderr io.Writer, node string) (show func([]string), done func()) {
	if !display.Terminal(stderr) {
		return func([]string) {}, func() {}
	}
	return func(left []string) {
			fmt.Fprintf(stderr, "\r\x1b[K%s still has %s: %s", node, display.Count(len(left), "seat"), named(left))
		}, func() {
			fmt.Fprint(stderr, "\r\x1b[K")
		}
}

func (o output) drained(d *draining, took time.Duration) error {
	if o.format != formatText {
		return o.json(struct {
			Node  string `json:"node"`
			Seats int    `json:"seats"`
			Took  string `json:"took"`
		}{d.node, len(d.had), writeISO(took)})
	}
	return o.table(nil, [][]string{{"drained", d.node}, {"gave up", display.Count(len(d.had), "seat")}, {"took", human(took)}})
}
