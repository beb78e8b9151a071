package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) auditCommand() *cobra.Command {
	var file string
	var from archiveFlags
	var heads []string
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "prove from the history that the fleet kept its rules",
		Long: `Reads the whole history of a live node, or an export, and checks it:

- no two tenures of a seat overlapped, and epochs only rose;
- each node that took a seat over was allowed to;
- completions, parked mail, memories, jobs, usage and steps come from a holder;
- each approved call follows one decision, by somebody who was entitled;
- versions rise, an owned task is not claimed again, and a due time fires once.

It ends by saying what it checked, and what it cannot.

Each line of an export has a hash over the lines before it, so the audit also finds
lines that were removed, added or changed. To notice a file that was rewritten as a
whole, keep the printed chain value somewhere else.

With --archive and --key, it checks the signatures of an archive, and the claims, calls and
approvals in it. Damage and an empty store are violations. It prints each chapter's head.
Keep that elsewhere and pass it to a later audit with --head: signatures alone do not show
that the newest segments were removed, or that the key's holder has rewritten the archive.

The exit code is 0 if no rule was broken. Otherwise it is 1, and each violation is
printed with its place. Notes are worth knowing and break no rule. They name each foreign
message: one in the fleet's streams that is not an event.

If a live history has violations, the embedded servers check their files, since a missing
record looks like a broken rule. If a copy is damaged, the audit names that server instead
of giving a verdict.`,
		Example: `  tenure audit
  tenure audit --file history.jsonl
  tenure event export | tenure audit --file -
  tenure audit --archive evidence --key archive.key.pub
  tenure audit -o json | jq .violation_count`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := from.check(cmd); err != nil {
				return err
			}
			if from.given() {
				return c.auditArchive(cmd, &from, heads)
			}
			report, err := c.audit(cmd, file)
			if err != nil {
				return err
			}
			if file == "" && report.ViolationCount > 0 {
				return c.writeLiveViolations(cmd, report)
			}

			return c.writeReport(cmd, report, report.ViolationCount)
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "audit this export, - for stdin, instead of a live node")
	from.add(cmd)
	cmd.Flags().StringArrayVar(&heads, "head", nil, "require the archive's segment with this `hash`; repeat it for each")
	from.dependent = append(from.dependent, "head")
	cmd.MarkFlagsMutuallyExclusive("archive", "file")

	return cmd
}

func (c *cli) auditArchive(cmd *cobra.Command, from *archiveFlags, heads []string) error {
	for _, head := range heads {
		if !archive.IsHead(strings.ToLower(strings.TrimSpace(head))) {
			return exitcode.Usagef("--head: %q is not a head; write all 64 hexadecimal digits, as an earlier audit printed them", head)
		}
	}

	report, err := readArchive(cmd, from, func(r *archive.Reader) (evidence.Report, error) { return evidence.Audit(cmd.Context(), r, heads) })
	if errors.Is(err, archive.ErrEmpty) {
		report = evidence.Empty()
	} else if err != nil {
		return err
	}

	return c.writeReport(cmd, report, report.ViolationCount)
}

// audit reads the history and judges it. An error says that it could not be
// read, which is no verdict.
func (c *cli) audit(cmd *cobra.Command, file string) (audit.Report, error) {
	history, name, err := c.history(cmd, file)
	if err != nil {
		return audit.Report{}, err
	}
	defer history.Close()
	first := nodeCollects
	if file != "" {
		first = "reading " + name
	}
	report, done := progress(cmd.ErrOrStderr(), "audit", first)
	found, err := audit.Check(&counted{Reader: history, report: report})
	done()
	var bad *audit.LineError
	if errors.As(err, &bad) {
		return audit.Report{}, fmt.Errorf("%s cannot be audited: %w", name, err)
	}
	return found, err
}

func (c *cli) history(cmd *cobra.Command, file string) (r io.ReadCloser, name string, err error) {
	switch file {
	case "":
		cl, err := c.client(cmd)
		if err != nil {
			return nil, "", err
		}
		r, err = cl.Export(cmd.Context())
		return r, "what the node at " + cl.Addr() + " sent", err
	case "-":
		return io.NopCloser(stdin(cmd)), "stdin", nil
	}
	f, err := os.Open(file)
	if err != nil {
		return nil, file, err
	}
	return struct {
		io.Reader
		io.Closer
	}{interruptible(cmd, f), f}, file, nil
}

// auditReport is the report on a history or on an archive.
type auditReport interface {
	WriteText(io.Writer) error
	WriteJSON(io.Writer) error
}

func (c *cli) writeReport(cmd *cobra.Command, r auditReport, violations uint64) error {
	out := c.output(cmd)
	var err error
	switch out.format {
	case formatText:
		err = r.WriteText(out.w)
	case formatJSON:
		err = out.json(r)
	case formatJSONL:
		err = r.WriteJSON(verbatim(out.w))
	}
	if err == nil && violations > 0 {
		err = fmt.Errorf("the history is not legal; violations: %d", violations)
	}
	return err
}
