package cli

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) senderExportCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "export ID",
		Short: "write what is stored about a sender to a zip archive",
		Long: `Writes a zip file with all that "tenure erase --sender" would find about a sender:
records.json, her files, and summary.json. Records that she shares with another customer are
only counted. It needs a token with the role admin.

The file is replaced only when the export is complete, and only its owner can read it. Read it
before you pass it on: it has what agents and their tools said in her turns.`,
		Example: "  tenure sender export email:ada@example.org --file ada.zip",
		Args:    oneArg("id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if there, err := os.Stat(file); file == "" || file == "-" || err == nil && !there.Mode().IsRegular() {
				return exitcode.Usagef("--file: name a file for the archive, such as ada.zip")
			}
			return c.exportSender(cmd, strings.TrimSpace(args[0]), file)
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "sender-export.zip", "write to this file, whole or not at all")
	return cmd
}

func (c *cli) exportSender(cmd *cobra.Command, id, file string) error {
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	var summary finder.Summary
	err = replaceFile(file, func(w *os.File) error {
		body, err := cl.ExportSender(cmd.Context(), id)
		if err != nil {
			return err
		}
		defer body.Close()
		size, err := io.Copy(w, body)
		if err != nil {
			return err
		}
		summary, err = readSummary(w, size)
		if err != nil {
			return fmt.Errorf("the answer is not a whole archive, so nothing was written; export again: %w", err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if len(summary.Written)+len(summary.Shared)+len(summary.Unwritten) == 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "nothing matched the sender %s; %s\n", display.Text(id), spellings["sender"])
	}
	return c.output(cmd).senderExport(file, summary)
}

func readSummary(r io.ReaderAt, size int64) (s finder.Summary, _ error) {
	archive, err := zip.NewReader(r, size)
	if err != nil {
		return s, err
	}
	f, err := archive.Open(finder.SummaryFile)
	if err != nil {
		return s, err
	}
	defer f.Close()
	err = json.NewDecoder(f).Decode(&s)
	return s, err
}

func (o output) senderExport(file string, s finder.Summary) error {
	if o.format != formatText {
		return o.json(s)
	}
	rows := [][]string{{"file", display.Text(file)}}
	add := func(label string, counts map[string]int) {
		for _, p := range streams.Places {
			if n := counts[p.Name]; n > 0 {
				rows, label = append(rows, []string{label, p.Name + " " + strconv.Itoa(n)}), ""
			}
		}
	}
	add("written", s.Written)
	add("shared, so left out", s.Shared)
	add("not readable, so left out", s.Unwritten)
	return o.table(nil, rows)
}
