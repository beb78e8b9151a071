package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) eventExportCommand() *cobra.Command {
	var file string
	var from archiveFlags
	cmd := &cobra.Command{
		Use:   "export",
		Short: "write the whole history to a file that anyone can check",
		Long: `Writes the history of FLEET, CURSOR, WORK, DEAD, MEMORIES, USAGE, ESTATE and TURNS
as JSON lines: a header, then every event by stream and sequence, each line with a running
hash over all before it. The command checks what arrives against the header and the hashes.

--file is replaced only when the export is complete, so it never holds a part of one. Only
its owner can read the file, because it has the content of mail and what seats know. An
export keeps what a seat forgets later.

With --archive and --key, it verifies an archive and exports one chapter for "tenure replay":
--chapter, or else the one that was written to last. Such an export has only events of FLEET,
and no signatures.`,
		Example: `  tenure event export --file history.jsonl
  tenure event export | gzip > history.jsonl.gz
  tenure event export --archive evidence --key archive.key.pub --file chapter.jsonl`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("output") && c.format != formatJSONL {
				return exitcode.Usagef("--output: an export is always JSON lines; leave it out, --file names the file")
			}
			if err := from.check(cmd); err != nil {
				return err
			}
			if from.given() {
				return exportArchive(cmd, file, &from)
			}
			return c.exportNode(cmd, file)
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "write to this file, whole or not at all (default stdout)")
	from.add(cmd)
	from.addChapter(cmd)

	return cmd
}

func (c *cli) exportNode(cmd *cobra.Command, file string) error {
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	return writeExport(cmd, file, func(w io.Writer) (exported, error) {
		body, err := cl.Export(cmd.Context())
		if err != nil {
			return exported{}, err
		}
		defer body.Close()
		report, done := progress(cmd.ErrOrStderr(), "export", nodeCollects)
		defer done()
		return copyExport(w, &counted{Reader: body, report: report})
	})
}

func exportArchive(cmd *cobra.Command, file string, from *archiveFlags) error {
	return writeExport(cmd, file, func(w io.Writer) (exported, error) {
		export, chain, err := exportChapter(cmd, from, evidence.Choice{Chapter: from.chapter}, w)
		if err != nil {
			return exported{}, err
		}
		fmt.Fprintln(cmd.ErrOrStderr(), "read", export.Chapter)
		streams := export.Header.Streams
		return exported{streams: streams, counts: map[events.Stream]uint64{events.StreamFleet: streams[0].Count}, chain: chain}, nil
	})
}

// exportChapter writes nothing before the chapter is verified.
func exportChapter(cmd *cobra.Command, from *archiveFlags, choice evidence.Choice, w io.Writer) (export *evidence.Export, chain string, err error) {
	chain, err = readArchive(cmd, from, func(r *archive.Reader) (string, error) {
		if export, err = evidence.Choose(cmd.Context(), r, choice); err != nil {
			return "", err
		}
		return export.Write(cmd.Context(), w)
	})
	return export, chain, err
}

// writeExport puts what write writes into a file or on stdout, and says what that was.
func writeExport(cmd *cobra.Command, file string, write func(io.Writer) (exported, error)) (err error) {
	var sum exported
	receive := func(w io.Writer) (err error) {
		sum, err = write(w)
		return err
	}
	name := "stdout"
	if file == "" || file == "-" || file == "/dev/stdout" {
		err = receive(verbatim(cmd.OutOrStdout()))
	} else {
		name = file
		err = replaceFile(file, func(f *os.File) error { return receive(f) }) // before the node is asked to collect anything
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "exported %s to %s\nchain %s\n", sum.sentence(), name, sum.chain)
	return nil
}

// exported is what went by of an export.
type exported struct {
	streams []audit.StreamHeader
	counts  map[events.Stream]uint64
	chain   string
}

func (e exported) sentence() string {
	parts := make([]string, len(e.streams))
	for i, s := range e.streams {
		parts[i] = fmt.Sprintf("%d of %s", e.counts[s.Stream], s.Stream)
	}
	return "events: " + strings.Join(parts, ", ")
}

// copyExport copies an export as it is and holds it to be whole: every line of
// the format and chained to the one before, as many as the header announces. It
// does not judge the history, which is audit's.
func copyExport(w io.Writer, r io.Reader) (exported, error) {
	out := bufio.NewWriterSize(w, 64<<10)
	in, err := audit.NewReader(io.TeeReader(r, out))
	var bad *audit.LineError
	if errors.As(err, &bad) {
		return exported{}, fmt.Errorf("this build cannot read the export that the node sent: %w", err)
	}
	if err != nil {
		return exported{}, err
	}
	sum := exported{streams: in.Header().Streams, counts: map[events.Stream]uint64{}}
	for {
		entry, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil && entry.Broken {
			err = &audit.LineError{Line: entry.Line, Err: errors.New("its hash does not fit the lines before it")}
		}
		if errors.As(err, &bad) {
			return exported{}, fmt.Errorf("the export was damaged on its way: %w", err)
		}
		if err != nil {
			return exported{}, err
		}
		sum.counts[entry.Message.Stream]++
	}
	for _, s := range sum.streams {
		if got := sum.counts[s.Stream]; got != s.Count {
			return exported{}, fmt.Errorf("the export is incomplete: its header promises %s of %s, but %d came; try again", display.Count(s.Count, "line"), s.Stream, got)
		}
	}
	sum.chain = in.Chain()
	return sum, out.Flush()
}

// replaceFile puts what write writes under a name, or leaves the name as it was.
// It is durable when it returns nil. It writes to a device or a pipe instead of replacing it.
func replaceFile(name string, write func(*os.File) error) error {
	there, err := os.Stat(name)
	if link, _ := os.Readlink(name); err != nil && link != "" {
		return fmt.Errorf("%s is a link to %s, which is not there; create that file or remove the link", name, link)
	}
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	if err == nil && !there.Mode().IsRegular() {
		f, err := os.OpenFile(name, os.O_WRONLY, 0)
		if err != nil {
			return fmt.Errorf("%s cannot be written: %w", name, display.PathError(err))
		}
		return errors.Join(write(f), f.Close())
	}
	f, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+".*") // mode 0600
	if err != nil {
		return fmt.Errorf("%s cannot be written: %w", name, display.PathError(err))
	}

	return durable.Replace(name, f, func(io.Writer) error { return write(f) })
}
