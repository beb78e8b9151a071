package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

func (c *cli) serverCommand() *cobra.Command {
	var a act
	remove := &cobra.Command{
		Use:   "remove ID",
		Short: "remove a dead server from the event log's cluster",
		Long: `Takes a dead server's vote away and moves its replicas to the replacement, which must be
running. Afterwards update stream.cluster.routes on the other servers, and wipe the old disk:
it has a copy of the event log. It needs a token with the role admin.

Refusals: UNKNOWN_SERVER, SERVER_ONLINE, TOO_FEW_SERVERS (start the replacement first),
NO_QUORUM (restore a backup instead), NOT_EMBEDDED (ask a node that hosts a server).`,
		Example: "  tenure server remove node-3 --dry-run\n  tenure server remove node-3 --reason 'disk failed'",
		Args:    oneArg("node id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.operate(cmd, &a, "remove server "+display.Text(args[0]), "removeLogServer", map[string]any{"id": args[0]})
		},
	}
	a.add(remove)
	return group(&cobra.Command{
		Use:     "server",
		Short:   "the embedded servers that host the event log",
		Long:    "Three or five nodes of a fleet each host a server with a replica of the event log. A server\nhas the id of its node.",
		Example: "  tenure server ls",
	}, &cobra.Command{
		Use:   "ls",
		Short: "list the servers, and whether each is online and current",
		Long: `A server is online if it answers the node that you ask within two seconds, and current if it
keeps up with every stream. That is unknown while a stream has no leader. Lines below the table
name the leader, and each server with a damaged copy, a slow disk, a flapping link or no replica.
During a rotation of the secret they give each server's step, and who still uses the old secret.`,
		Example: "  tenure server ls\n  tenure server ls -o json",
		Args:    noArgs,
		RunE:    c.listServers,
	}, c.leadServerCommand(), c.resizeServersCommand(), remove)
}

func (c *cli) leadServerCommand() *cobra.Command {
	var a act
	lead := &cobra.Command{
		Use:   "lead ID",
		Short: "make a server the leader of the event log",
		Long: `Moves the lead to that server, as before the maintenance of the present leader. Seats keep
their holders. The server leads until the next election, or until its disk becomes slow.

Refusals: UNKNOWN_SERVER, SERVER_UNFIT (it is offline, behind, damaged or much slower than
the others), NOT_EMBEDDED (ask a node that hosts a server).`,
		Example: "  tenure server lead node-2 --reason 'node-1 gets a new disk'",
		Args:    oneArg("node id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.operate(cmd, &a, "make server "+display.Text(args[0])+" the leader", "leadLogServer", map[string]any{"id": args[0]})
		},
	}
	a.add(lead)

	return unasked(lead, "moved by hand")
}

func (c *cli) listServers(cmd *cobra.Command, _ []string) error {
	got, err := askNode[struct {
		Servers []model.LogServer `json:"servers"`
	}](c, cmd, `query { servers: logServers { id online current leads problem } }`, nil)
	if err != nil {
		return err
	}
	out := c.output(cmd)
	if out.format != formatText {
		return listing[model.LogServer]{whole: got, items: got.Servers}.write(out)
	}
	words := map[bool]string{true: "yes", false: "no"}
	var rows [][]string
	for _, s := range got.Servers {
		current := unknown
		if s.Current != nil {
			current = words[*s.Current]
		}
		rows = append(rows, []string{display.Text(s.ID), words[s.Online], current})
	}

	notes := serverNotes(got.Servers)
	if err := out.table([]string{"SERVER", "ONLINE", "CURRENT"}, rows); err != nil || len(notes) == 0 {
		return err
	}
	if _, err := fmt.Fprintln(out.w); err != nil {
		return err
	}

	return out.table(nil, notes)
}

// serverNotes names the leader, and then each server that has a problem.
func serverNotes(servers []model.LogServer) (rows [][]string) {
	for _, s := range servers {
		if s.Leads != nil && *s.Leads {
			rows = slices.Insert(rows, 0, []string{"leader", display.Text(s.ID)})
		}
		if s.Problem != nil {
			rows = append(rows, []string{"problem", display.Text(s.ID + " " + *s.Problem)})
		}
	}

	return rows
}

// replicaRows returns the rows of `tenure fleet` about a replicated event log.
func replicaRows(r *model.LogReplicas) [][]string {
	if r == nil {
		return nil
	}
	text := fmt.Sprintf("%s of %d current", known(r.Current), r.Wanted)
	if r.Current == nil || *r.Current < r.Wanted {
		text += "; see `tenure server ls`"
	}

	rows := [][]string{{"replicas", text}}
	if r.Voters != nil && r.VotersOnline != nil {
		rows = append(rows, []string{"voters", voterText(*r.Voters, *r.VotersOnline, r.Wanted)})
	}
	switch {
	case r.Voters != nil && r.VotersOnline != nil && *r.VotersOnline <= *r.Voters/2:
		rows = append(rows, []string{"warning", "the server that was asked reaches no majority; start the others, or check its network"})
	case hasNoSpareServer(r):
		rows = append(rows, []string{"warning", "the loss of one more server can stop the fleet"})
	}

	return rows
}

func voterText(voters, online, replicas int) string {
	text := fmt.Sprintf("%d of %d online", online, voters)
	switch {
	case online == 5 && replicas == 3:
		return text + "; give each a replica with `tenure server resize 5`"
	case online < voters && voters > replicas:
		return text + "; start the others, or take the vote from dead ones with `tenure server remove`"
	}

	return text
}

// hasNoSpareServer reports whether the voters or a stream's replicas are known to have no more than a bare majority.
func hasNoSpareServer(r *model.LogReplicas) bool {
	bare := func(have *int, of int) bool { return have != nil && *have <= of/2+1 }
	return bare(r.Current, r.Wanted) || (r.Voters != nil && bare(r.VotersOnline, *r.Voters))
}
