package cli

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/cmd/node/setup"
	"github.com/seat-tenure/tenure/examples"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

type initFlags struct {
	servers                []string
	company, add, replace  string
	node, remove           string
	replica, renew, rotate bool
}

func (c *cli) initCommand() *cobra.Command {
	var f initFlags
	cmd := &cobra.Command{
		Use:        "init DIR",
		SuggestFor: []string{"setup", "bootstrap"},
		Short:      "write the files of a new fleet, or renew and change them",
		Long: `Writes a directory DIR/ID for each of three or five servers. Copy each to its machine, and
run the node in it. Without --server it writes node-0, on loopback and without TLS.

PORT, 8420 by default, is the API's. Clients of the event log use PORT+1, and the servers
reach each other on PORT+2. Both need the cluster's secret.

DIR must be new or empty. Keep it: it has admin.token, and the authority (ca.pem, ca.key)
that --add and --renew need. The nodes' certificates are valid for 825 days.
Comments at the end of each node.yaml show the keys for the archive and scheduled backups.
If the company names secrets, each node reads them from a folder "secrets" in its directory.
Create that folder, with one file for each secret.

--add writes a further node, which runs seats but has no replica of the event log. With
--replica, it writes a fourth or fifth server, and with --replace, a server that takes the
place of a lost one. Each gets the settings of a server in DIR, but not the files in its
secrets.dir. --remove takes a node out of DIR, and renames its folder.

--renew gives the nodes' certificates 825 days from now, and the authority five years, also after
they have expired. Old and new files trust each other. With --node ID=HOST, it also gives
that node a new address. --rotate-secret takes the next of the three steps that change the
cluster's secret.

These flags only change files in DIR, and keep your edits of them. Each says which files to
copy to the machines. If one is interrupted, repeat it.

Only you can enter DIR. If a role names a user, set data_dir to a path outside it that this
user can reach, such as /var/lib/tenure.`,
		Example: "  tenure init laptop\n" +
			"  tenure init fleet --server a=10.0.0.1 --server b=10.0.0.2 --server c=10.0.0.3\n" +
			"  tenure init fleet --add e=10.0.0.5\n" +
			"  tenure init fleet --add d=10.0.0.4 --replace c\n" +
			"  tenure init fleet --add d=10.0.0.4 --replica\n" +
			"  tenure init fleet --renew\n" +
			"  tenure init fleet --renew --node c=10.0.0.33\n" +
			"  tenure init fleet --rotate-secret",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return exitcode.Usagef("expected one directory, got %d; usage: %s", len(args), usage(cmd))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			write := c.initFleet
			switch given := cmd.Flags().Changed; {
			case given("replace") && !given("add"):
				return exitcode.Usagef("--replace needs --add, which names the new server")
			case given("replace") && f.replace == "":
				return exitcode.Usagef("--replace is empty; name the lost server, or leave it out for a node without a replica")
			case given("replica") && !given("add"):
				return exitcode.Usagef("--replica needs --add, which names the new server")
			case given("node") && !f.renew:
				return exitcode.Usagef("--node needs --renew")
			case given("node") && f.node == "":
				return exitcode.Usagef("--node is empty; name a node, or leave it out to renew all")
			case f.renew || f.rotate || given("remove"):
				return c.initChange(cmd, args[0], f)
			case given("add"):
				write = c.initAdded
			case given("server") && len(f.servers) == 0:
				return exitcode.Usagef("--server is empty; write ID=HOST[:PORT], or leave it out for a single node")
			case given("company") && f.company == "":
				return exitcode.Usagef("--company is empty; name a company file, or leave it out")
			}
			result, err := write(args[0], f)
			if err != nil {
				return err
			}

			return c.printInit(cmd, result, f)
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&f.servers, "server", nil, "a server, as `ID=HOST[:PORT]`; repeat it for each")
	flags.StringVar(&f.company, "company", "", "company `file` to give each node, in place of six seats that echo their mail")
	flags.StringVar(&f.add, "add", "", "a further node for the fleet in DIR, as `ID=HOST[:PORT]`")
	flags.StringVar(&f.replace, "replace", "", "the `id` of the server that it replaces")
	flags.BoolVar(&f.replica, "replica", false, "make the added node a further server, with a replica of the event log")
	flags.StringVar(&f.remove, "remove", "", "the `id` of a node to take out of DIR")
	flags.BoolVar(&f.renew, "renew", false, "renew the authority and the certificates in DIR")
	flags.StringVar(&f.node, "node", "", "renew only this node, as `ID[=HOST[:PORT]]`; a host is its new address")
	flags.BoolVar(&f.rotate, "rotate-secret", false, "take the next step of changing the cluster's secret")

	cmd.MarkFlagsMutuallyExclusive("add", "renew", "remove", "rotate-secret", "server")
	cmd.MarkFlagsMutuallyExclusive("add", "renew", "remove", "rotate-secret", "company")
	cmd.MarkFlagsMutuallyExclusive("replica", "replace")

	return cmd
}

func (c *cli) initFleet(dir string, f initFlags) (_ setup.Result, err error) {
	servers := make([]setup.Server, len(f.servers))
	for i, text := range f.servers {
		if servers[i], err = setup.ParseServer(text); err != nil {
			return setup.Result{}, err
		}
	}
	if f.company == "" {
		return setup.Init(dir, servers, examples.FleetCompany, c.now())
	}
	text, acme, err := readCompanyFile(f.company)
	if err != nil {
		return setup.Result{}, err
	}

	return setup.Init(dir, servers, text, c.now(), acme.SecretNames()...)
}

func (c *cli) initAdded(dir string, f initFlags) (setup.Result, error) {
	added, err := setup.ParseServer(f.add)
	if err != nil {
		return setup.Result{}, err
	}
	if f.replica || f.replace != "" {
		return setup.AddServer(dir, f.replace, added, c.now())
	}

	return setup.Add(dir, added, c.now())
}

func (c *cli) printInit(cmd *cobra.Command, r setup.Result, f initFlags) error {
	out := c.output(cmd)
	if out.format != formatText {
		return out.json(r)
	}
	var rows [][]string
	for _, n := range r.Nodes {
		rows = append(rows, []string{n.ID, display.Text(n.Config), n.API})
	}
	if err := out.table([]string{"NODE", "CONFIG", "API"}, rows); err != nil {
		return err
	}
	w := cmd.ErrOrStderr()
	if f.add != "" {
		fmt.Fprintln(w)
		printChanged(w, w, r)
	}
	if f.replica && r.Servers == 4 {
		fmt.Fprint(w, "\nA fleet has three servers or five. Add a fifth in the same way before you copy or start anything.\n")
		return nil
	}

	fmt.Fprint(w, "\nStart each node in its directory:\n  tenure run --config node.yaml --company company.yaml\n")

	if len(r.Secrets) > 0 {
		fmt.Fprintf(w, "Before that, give each node these secrets, each as a file of that name with mode 600:\n  %s\n", strings.Join(r.Secrets, ", "))
		fmt.Fprintf(w, "Create the folder for them beside its node.yaml, as in:\n  mkdir -m 700 %s\n", display.Text(filepath.Join(filepath.Dir(r.Nodes[0].Config), r.SecretsDir)))
	} else if r.SecretsDir != "" {
		fmt.Fprintf(w, "Before that, copy the fleet's secrets into its secrets.dir, which this command does not write:\n  %s\n", display.Text(r.SecretsDir))
	}
	if f.replace != "" {
		fmt.Fprintf(w, "Then run `tenure server remove %s`, and give the other nodes their updated node.yaml.\n", f.replace)
	}
	if f.replica {
		fmt.Fprint(w, "When both new servers run, use `tenure server resize 5`.\n"+copyTheRest)
	}
	if f.add != "" {
		return nil
	}

	fmt.Fprintf(w, "For commands, set:\n  TENURE_ADDR=%s\n  TENURE_TOKEN_FILE=%s\n", r.Nodes[0].API, display.Text(r.TokenFile))
	if r.CAFile != nil {
		fmt.Fprintf(w, "  SSL_CERT_FILE=%s\nOpen the two ports after the API's to the fleet only.\n", display.Text(*r.CAFile))
	}
	return nil
}
