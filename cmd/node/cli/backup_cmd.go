package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node"
)

func (c *cli) backupCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "backup",
		Short: "back up a running fleet, and restore it",
		Long: `A backup is one file with everything that the fleet stores, as it was at one instant.
It has no node files and no secrets. Restoring it is also how one node grows into three.`,
		Example: "  tenure backup create --file fleet.backup\n  tenure backup verify --file fleet.backup",
	}, c.backupCreateCommand(), c.backupVerifyCommand(), c.backupRestoreCommand())
}

// addLogFlags adds the flags of "tenure run", and lists only those that say where the log is.
func addLogFlags(flags *pflag.FlagSet) {
	nodeconfig.AddFlags(flags)
	flags.VisitAll(func(f *pflag.Flag) { f.Hidden = f.Name != "config" && f.Name != "data-dir" })
}

func (c *cli) backupCreateCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "create",
		Short: "write a backup to a file",
		Long: `Asks the node at --addr for a backup, verifies it and writes it to --file, whole or not at
all. Only the file's owner can read it. The fleet keeps running; a busy one delays its writes
for up to a second. It needs a token with the role admin.

With --config or --data-dir, the command reads a stopped single node instead.

With --file -, the backup goes to stdout and the summary to stderr. If the command fails, what
it has written is not a backup, so check its exit code (set -o pipefail).`,
		Example: "  tenure backup create --file fleet.backup\n  tenure backup create --config node.yaml --file fleet.backup\n" +
			"  tenure backup create --file - | age -R recipients.txt > fleet.backup.age",
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch file {
			case "":
				return exitcode.Usagef("--file: name the file to write")
			case "-", "/dev/stdout":
				return c.pipeBackup(cmd)
			}
			var f *backup.File
			if err := replaceFile(file, func(w *os.File) (err error) {
				f, err = c.takeBackup(cmd, w)
				return err
			}); err != nil {
				return withRefusalCode(err)
			}

			return printBackup(cmd, c.output(cmd), f)
		},
	}
	addLogFlags(cmd.Flags())
	cmd.Flags().Lookup("config").Usage = "node file of a stopped single node"
	cmd.Flags().StringVarP(&file, "file", "f", "", "write to this file, - for stdout")
	return cmd
}

func (c *cli) pipeBackup(cmd *cobra.Command) error {
	if display.Terminal(cmd.OutOrStdout()) {
		return exitcode.Usagef("--file -: a backup is not text; pipe it into a program, or name a file")
	}
	pipe := &backupPipe{w: cmd.OutOrStdout()}
	f, err := c.takeBackup(cmd, pipe)
	if outputClosed(pipe.err) { // which other commands take for success
		return errors.New("the pipe was closed before the backup was complete")
	}
	if err := cmp.Or(pipe.err, err); err != nil {
		return withRefusalCode(err)
	}
	return printBackup(cmd, output{format: c.format, w: cmd.ErrOrStderr()}, f)
}

// backupPipe remembers why a write failed, which the backup's reader would report as damage.
type backupPipe struct {
	w   io.Writer
	err error
}

func (p *backupPipe) Write(data []byte) (n int, _ error) {
	if p.err == nil {
		n, p.err = p.w.Write(data)
	}
	return n, p.err
}

// takeBackup copies a backup to w, and verifies it on the way.
func (c *cli) takeBackup(cmd *cobra.Command, w io.Writer) (*backup.File, error) {
	report, done := progress(cmd.ErrOrStderr(), "backup", "copying the streams")
	defer done()
	receive := func(r io.Reader) (*backup.File, error) {
		return backup.Verify(io.TeeReader(&counted{Reader: r, report: report}, w))
	}
	if !cmd.Flags().Changed("config") && !cmd.Flags().Changed("data-dir") {
		cl, err := c.client(cmd)
		if err != nil {
			return nil, err
		}
		body, err := cl.Backup(cmd.Context())
		if err != nil {
			return nil, err
		}
		defer body.Close()
		return receive(body)
	}
	cfg, _, err := configFromFlags(cmd.Flags())
	if err != nil {
		return nil, err
	}
	read, write := io.Pipe()
	var reading errgroup.Group
	reading.Go(func() error { return write.CloseWithError(node.BackupStopped(cmd.Context(), cfg, write)) })
	f, err := receive(read)
	return f, cmp.Or(err, read.Close(), reading.Wait())
}

func (c *cli) backupVerifyCommand() *cobra.Command {
	var file string
	var identity identityFlag
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "check that a backup is intact, and audit it",
		Long: `Reads the whole file, and needs no node. The exit code is 1 if the file is damaged, if a
newer build wrote it, or if its history breaks a rule of "tenure audit". To notice a file that
was rewritten as a whole, compare the chain with the one that "tenure backup create" printed.`,
		Example: "  tenure backup verify --file fleet.backup\n  tenure backup verify --file fleet.backup.age --identity backup.key",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f, err := c.verifyBackup(cmd, file, &identity)
			if err == nil {
				err = printBackup(cmd, c.output(cmd), f)
			}
			if err == nil && !f.Audit.OK() {
				return cmp.Or(f.Audit.WriteText(cmd.ErrOrStderr()), fmt.Errorf("%s is intact, but its history is not legal", file))
			}
			return withRefusalCode(err)
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "the backup, - for stdin")
	identity.add(cmd)

	return cmd
}

func (c *cli) verifyBackup(cmd *cobra.Command, file string, identity *identityFlag) (*backup.File, error) {
	if file == "" {
		return nil, exitcode.Usagef("--file: name the backup")
	}
	if err := identity.load(cmd); err != nil {
		return nil, err
	}
	in, name, err := c.history(cmd, file)
	if err != nil {
		return nil, err
	}
	defer in.Close()

	report, done := progress(cmd.ErrOrStderr(), "verify"+sizeOf(file), "reading "+name)
	defer done()
	f, err := identity.keys.Verify(&counted{Reader: in, report: report})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return f, nil
}

// sizeOf returns the size of a file for a line of progress, or "".
func sizeOf(file string) string {
	if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() {
		return fmt.Sprintf(" %.1f MB", float64(info.Size())/1e6)
	}
	return ""
}

func withRefusalCode(err error) error {
	if r := errcode.Of(err); r != nil {
		return fmt.Errorf("refused: %w (%s)", err, r.Code)
	}
	return err
}

func warnAboutBackup(w io.Writer, f *backup.File) {
	if n := f.Header.Backup.LostFiles; n > 0 {
		fmt.Fprintf(w, "warning: the backup lacks %s of the estate, whose bytes the fleet had lost\n", display.Count(n, "file"))
	}
	if !f.Audit.OK() {
		fmt.Fprintf(w, "warning: the fleet's history has %s, which `tenure backup verify` lists\n", display.Count(f.Audit.ViolationCount, "violation"))
	}
}

func printBackup(cmd *cobra.Command, out output, f *backup.File) error {
	warnAboutBackup(cmd.ErrOrStderr(), f)
	type stream struct {
		Stream events.Stream `json:"stream"`
		Last   uint64        `json:"last"`
		Count  uint64        `json:"count"`
	}
	summary := struct {
		TakenAt time.Time `json:"takenAt"`
		Chain   string    `json:"chain"`
		Streams []stream  `json:"streams"`
	}{TakenAt: f.Header.Backup.TakenAt, Chain: f.Audit.Chain}
	var rows [][]string
	for _, s := range f.Header.Streams {
		summary.Streams = append(summary.Streams, stream{s.Stream, s.Last, s.Count})
		rows = append(rows, []string{string(s.Stream), strconv.FormatUint(s.Last, 10), strconv.FormatUint(s.Count, 10)})
	}
	if out.format != formatText {
		return out.json(summary)
	}
	fmt.Fprintf(out.w, "taken at  %s\nchain     %s\n\n", summary.TakenAt.Format(time.RFC3339), summary.Chain)
	return out.table([]string{"STREAM", "LAST", "COUNT"}, rows)
}
