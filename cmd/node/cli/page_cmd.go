package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// pathKind is what the commands for pages and for files differ in.
type pathKind struct {
	name, example, long string
	limit               int64
	put                 func(cmd *cobra.Command, path string, version int, op string, data []byte) (records.Result, error)
	get                 func(cmd *cobra.Command, path string, version int) (records.Result, []byte, error)
}

func (c *cli) pageCommand() *cobra.Command {
	cmd := c.pathCommand(pathKind{
		name: events.EstatePage, example: "docs/plan.md", limit: records.MaxText, put: c.putPage, get: c.getPage,
		long: "A page is UTF-8 text of up to 64 KiB that agents and people share and search. Earlier\nversions stay for retention.versions.",
	})
	cmd.AddCommand(c.pageSyncCommand())
	return cmd
}

func (c *cli) fileCommand() *cobra.Command {
	return c.pathCommand(pathKind{
		name: events.EstateFile, example: "brand/logo.png", limit: records.MaxFile, put: c.putFile, get: c.getFile,
		long: "A file is up to 16 MiB of any bytes that agents and people share. Only its newest version\nis kept.",
	})
}

func (c *cli) pathCommand(k pathKind) *cobra.Command {
	put, get := c.pathPutCommand(k), c.pathGetCommand(k)
	return group(&cobra.Command{
		Use: k.name, Short: "the company's shared " + k.name + "s", Long: k.long + ` The company file must have "estate: {}".`, Example: put.Example + "\n" + get.Example,
	}, put, get, c.pathListCommand(k), c.removeRecordCommand(k.name, "PATH", k.example))
}

func (c *cli) pathPutCommand(k pathKind) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "put PATH",
		Short:   "create or replace a " + k.name,
		Long:    "Creates a " + k.name + ", or with --version replaces that version. If somebody has written a newer\none, it is refused with STALE_VERSION: nothing is merged or overwritten.",
		Example: "  tenure " + k.name + " put " + k.example + " --file " + k.example,
		Args:    argCount(1, 1, "one path"),
	}
	file := cmd.Flags().String("file", "-", "read the content from this file; - is stdin")
	version, op := cmd.Flags().Int("version", 0, "the version that you read and want to replace"), opFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := records.ValidatePath(args[0]); err != nil {
			return refusedLocally(err)
		}
		_, data, err := readWhole(cmd, "--file", *file, k.limit)
		if err != nil {
			return err
		}
		res, err := k.put(cmd, args[0], *version, op(), data)
		if err != nil {
			return err
		}
		if c.format != formatText {
			return c.output(cmd).json(res.Document(records.Put))
		}
		return c.output(cmd).table(nil, [][]string{{k.name, args[0]}, c.stampRow(stampOfPath(res))})
	}
	return cmd
}

func stampOfPath(res records.Result) records.Stamp {
	if res.File != nil {
		return res.File.Stamp
	}
	return res.Page.Stamp
}

func (c *cli) pathGetCommand(k pathKind) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "get PATH",
		Short:   "read a " + k.name,
		Long:    "Writes the content of a " + k.name + " to stdout or to --file, and its version to stderr.",
		Example: "  tenure " + k.name + " get " + k.example + " --file " + k.example,
		Args:    argCount(1, 1, "one path"),
	}
	file := cmd.Flags().String("file", "-", "write the content to this file; - is stdout")
	version := cmd.Flags().Int("version", 0, "this version instead of the newest, if it is still kept")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		res, data, err := k.get(cmd, args[0], *version)
		if err != nil {
			return err
		}
		c.warnLag(cmd, res.Lag)
		doc := res.Document(records.Get)
		switch {
		case *file != "-":
			if err := os.WriteFile(*file, data, 0o666); err != nil {
				return fmt.Errorf("--file %s: %w", *file, display.PathError(err))
			}
		case c.format == formatText:
			if err := printContent(cmd, data); err != nil {
				return err
			}
		case res.File != nil:
			doc = res.FileDocument(data, utf8.Valid(data))
		}
		if c.format != formatText {
			return c.output(cmd).json(doc)
		}
		fmt.Fprintln(cmd.ErrOrStderr(), strings.Join(c.stampRow(stampOfPath(res)), " "))
		return nil
	}
	return cmd
}

// printContent writes data as it is, except to a terminal, which would obey an agent's escape sequences.
func printContent(cmd *cobra.Command, data []byte) error {
	out := cmd.OutOrStdout()
	if !display.Terminal(out) {
		_, err := out.Write(data)
		return err
	}
	if !utf8.Valid(data) {
		return errors.New("the content is not text; save it with --file")
	}
	for line := range strings.Lines(string(data)) {
		fmt.Fprintln(out, display.Line(strings.TrimRight(line, "\r\n")))
	}
	return nil
}

func (c *cli) pathListCommand(k pathKind) *cobra.Command {
	l := recordList[records.Path]{
		field: "paths", selection: "kind path version", header: []string{"PATH", "VERSION"},
		row: func(p records.Path) []string { return []string{display.Text(p.Path), strconv.Itoa(p.Version)} },
	}
	folder, _, _ := strings.Cut(k.example, "/")
	cmd := &cobra.Command{
		Use:     "ls [PREFIX]",
		Short:   "list " + k.name + "s",
		Long:    "Lists the " + k.name + "s whose paths begin with the prefix, sorted by path.",
		Example: "  tenure " + k.name + " ls " + folder + "/",
		Args:    argCount(0, 1, "at most one prefix"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.run(c, cmd, map[string]any{"kind": k.name, "prefix": cmp.Or(args...)})
		},
	}
	l.addFlags(cmd)
	return cmd
}

func (c *cli) putPage(cmd *cobra.Command, path string, version int, op string, data []byte) (records.Result, error) {
	text := string(data)
	if err := records.ValidateText("text", (*records.LongText)(&text)); err != nil {
		return records.Result{}, refusedLocally(err)
	}
	page, err := askEstate[records.Page](c, cmd, "mutation", "writePage", map[string]any{"path": path, "text": &text, "version": version, "op": op}, "path text"+stampFields)
	return records.Result{Page: &page}, err
}

func (c *cli) getPage(cmd *cobra.Command, path string, version int) (res records.Result, _ []byte, _ error) {
	page, err := askEstate[records.Page](c, cmd, "query", "page", map[string]any{"path": &path, "version": version}, "path text lag"+stampFields)
	res.Page, res.Lag, page.Lag = &page, page.Lag, nil
	return res, []byte(page.Text), err
}

func (c *cli) putFile(cmd *cobra.Command, path string, version int, op string, data []byte) (res records.Result, _ error) {
	if len(data) > records.MaxFile {
		return res, refusedLocally(records.ErrFileTooLarge)
	}
	cl, err := c.client(cmd)
	if err != nil {
		return res, err
	}
	answer, err := cl.PutFile(cmd.Context(), path, version, op, data)
	if err == nil && (json.Unmarshal(answer, &res) != nil || res.File == nil) {
		err = fmt.Errorf("%s does not answer like a Tenure node; check --addr", cl.Addr())
	}
	return res, withOp(err, op)
}

func (c *cli) getFile(cmd *cobra.Command, path string, version int) (res records.Result, _ []byte, _ error) {
	file, err := askEstate[records.File](c, cmd, "query", "file", map[string]any{"path": &path}, "path size sha256 lag"+stampFields)
	if err != nil {
		return res, nil, err
	}
	res.File, res.Lag, file.Lag = &file, file.Lag, nil
	cl, err := c.client(cmd)
	if err != nil {
		return res, nil, err
	}
	data, err := cl.GetFile(cmd.Context(), path, cmp.Or(version, file.Version))
	return res, data, err
}
