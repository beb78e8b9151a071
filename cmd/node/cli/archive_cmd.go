package cli

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) archiveCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "archive",
		Short: "signed evidence of claims, calls and approvals that outlasts the fleet",
		Long: `With the key "archive" in the company file, a node copies claims, revisions, calls and their
approvals into signed files, in a folder or an S3 bucket. "tenure audit", "tenure call ls",
"tenure seat who" and "tenure event export" read these with --archive and --key, and need no node.`,
		Example: "  tenure archive keygen --file archive.key\n  tenure audit --archive evidence --key archive.key.pub",
	}, c.archiveKeygenCommand())
}

func (c *cli) archiveKeygenCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "keygen",
		Short: "make the key that signs an archive",
		Long: `Writes a private key to --file, which only you can read, and its public key beside it with the
ending .pub. It prints the public key. If either file exists, it changes nothing and exits with 1.`,
		Example: "  tenure archive keygen --file archive.key",
		Args:    noArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return c.keygen(cmd, file) },
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "write the private key to this new file")
	return cmd
}

func (c *cli) keygen(cmd *cobra.Command, file string) error {
	if file == "" || file == "-" {
		return exitcode.Usagef("--file: name the file to write, such as archive.key")
	}
	public, err := archive.GenerateKey(file)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w; a key is never overwritten, so choose another name", err)
	}
	if err != nil {
		return err
	}

	out := c.output(cmd)
	if out.format != formatText {
		return out.json(map[string]string{"file": file, "publicFile": file + ".pub", "publicKey": public})
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "set archive.key_file to %s in the node file, and give %s to auditors\n", display.Text(file), display.Text(file+".pub"))
	_, err = fmt.Fprintln(out.w, public)

	return err
}
