package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/cmd/node/setup"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const (
	copyTheRest = "Copy the other nodes' changed node.yaml to them too. They need no restart: it applies at their next start.\n"
	restartEach = "Restart them one at a time. After each, wait until `tenure server ls` shows all servers current.\n"
	goOn        = "Run this command again once `tenure server ls` shows each server at this step. Doing so earlier can stop the fleet.\n"
)

// rotationSteps says, by step, what is true after its restarts, and what the operator does then.
var rotationSteps = map[int]struct{ meaning, then string }{
	1: {"the servers accept the new secret too", goOn},
	2: {"all nodes use the new secret", "Programs that send mail with the secret need the new one before step 3. It is the password in a server's routes.\n" + goOn},
	3: {"the servers refuse the old secret", "The rotation is complete when `tenure server ls` shows all servers online, and none mentions it.\n"},
}

// initChange runs the flags of init that write no new node.
func (c *cli) initChange(cmd *cobra.Command, dir string, f initFlags) (err error) {
	var r setup.Result
	switch {
	case f.renew:
		r, err = setup.Renew(dir, f.node, c.now())
	case f.rotate:
		r, err = setup.Rotate(dir)
	default:
		r, err = setup.Remove(dir, f.remove)
	}
	if err != nil {
		return err
	}

	out := c.output(cmd)
	if out.format != formatText {
		return out.json(r)
	}
	printChanged(cmd.OutOrStdout(), cmd.ErrOrStderr(), r)
	fmt.Fprint(cmd.ErrOrStderr(), "\n", afterChange(r, f))
	if r.Servers > 0 { // only a change of the servers concerns the other nodes
		fmt.Fprint(cmd.ErrOrStderr(), copyTheRest)
	}

	return nil
}

func printChanged(out, warnings io.Writer, r setup.Result) {
	for _, path := range r.Changed {
		fmt.Fprintln(out, "wrote", display.Text(path))
	}
	if r.Removed != "" {
		fmt.Fprintln(out, "renamed the node's folder to", display.Text(r.Removed))
	}
	for _, warning := range r.Warnings {
		fmt.Fprintln(warnings, "warning:", display.Text(warning))
	}
}

// afterChange says what the operator does next.
func afterChange(r setup.Result, f initFlags) string {
	var ids []string
	for _, n := range r.Nodes {
		ids = append(ids, n.ID)
	}
	nodes := strings.Join(ids, ", ")

	switch {
	case f.rotate:
		step := rotationSteps[r.Step]
		return fmt.Sprintf("This is step %d of 3: %s.\nCopy node.yaml to each of these nodes: %s.\n", r.Step, step.meaning, nodes) + restartEach + step.then
	case strings.Contains(f.node, "="):
		return fmt.Sprintf("Stop %s, copy its changed files to it, and start it at the new address. Its API is then %s.\n", nodes, r.Nodes[0].API)
	case f.renew:
		return "Copy the changed files of these nodes to their machines: " + nodes + ".\n" + restartEach +
			"If the old certificates have expired already, restart all without waiting.\n" +
			"Replace your other copies of ca.pem too, such as those for SSL_CERT_FILE and Prometheus.\n"
	}

	return "This does not change the running fleet. If you have not done so, refuse the node with `tenure node remove " + f.remove + "`.\n"
}
