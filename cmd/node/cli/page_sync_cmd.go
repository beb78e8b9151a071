package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/estate/documents"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const syncWriters = 8

const (
	syncedPagesQuery = `query($prefix: String, $first: Int, $after: String) { paths(prefix: $prefix, kind: "page", first: $first, after: $after) {
		edges { node { kind path version digest origin { to document digest stamp } } } pageInfo { hasNextPage endCursor } lag } }`
	syncPageMutation = `mutation($path: String!, $text: String!, $version: Int, $to: String!, $document: String!, $stamp: String!, $op: String) {
		syncPage(path: $path, text: $text, version: $version, to: $to, document: $document, stamp: $stamp, op: $op) { version } }`
	deleteSyncedMutation = `mutation($path: String!, $version: Int!, $op: String) { deleteSyncedPage(path: $path, version: $version, op: $op) }`
)

// syncing is one run of page sync.
type syncing struct {
	documents.Options
	prefix string
	dryRun bool
	node   *client.Client
}

func (c *cli) pageSyncCommand() *cobra.Command {
	var s syncing
	cmd := &cobra.Command{
		Use:   "sync DIR",
		Short: "make the pages under a prefix follow a folder of documents",
		Long: `Makes a page of each Markdown, text, HTML, PDF and Word document in a folder, and splits long
ones at their headings. Word files need pandoc. A line "skipped" says that an answer may be wrong or
missing. Closing notes name the files with what is only worth knowing, such as pictures.
Run it again after a change: it writes only what differs. It skips and
reports a page that somebody has edited since, and leaves alone the pages that it did not make.
It exits with 1 if a document cannot be read, after it has synced the others.`,
		Example: "  tenure page sync . --to help/ --dry-run\n  tenure page sync . --to help/",
		Args:    argCount(1, 1, "one folder"),
	}
	flags := cmd.Flags()
	to := flags.String("to", "", "the prefix of the pages, such as help/")
	flags.BoolVar(&s.dryRun, "dry-run", false, "say what would be done, and change nothing")
	flags.BoolVar(&s.Force, "force", false, "also replace or delete pages that somebody has edited")
	flags.BoolVar(&s.Delete, "delete", false, "delete the pages of documents that are no longer in the folder")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		prefix, err := records.ParsePrefix(*to)
		s.prefix = strings.TrimSuffix(prefix, "/") + "/"
		if err != nil || len(s.prefix) > documents.MaxPrefix {
			return exitcode.Usagef("--to: write a prefix such as help/, in at most %d of A-Z, a-z, 0-9, '.', '_', '-' and '/'", documents.MaxPrefix)
		}
		folder, err := documents.Open(args[0], s.prefix)
		if err != nil {
			return err
		}
		defer folder.Close()
		s.node, err = c.client(cmd)
		if err != nil {
			return err
		}
		changes, err := s.run(cmd, folder)
		if err != nil {
			return err
		}

		return s.report(c, cmd, changes, documents.Notes(folder.Documents))
	}
	return cmd
}

func (s *syncing) run(cmd *cobra.Command, folder *documents.Folder) ([]documents.Change, error) {
	folder.Explain = s.dryRun

	ctx := cmd.Context()
	stored, err := s.stored(cmd)
	if err != nil {
		return nil, err
	}
	step, done := countProgress(cmd.ErrOrStderr(), "reading", len(folder.Documents))
	err = folder.Read(ctx, stored, step)
	done()
	changes := documents.Plan(folder.Documents, stored, s.Options)
	if err != nil || s.dryRun {
		return changes, err
	}
	// Old sections go only when the new ones are there, so that no answer is ever missing.
	err = s.carryOut(cmd, changes, "writing", documents.Created, documents.Updated)
	if err == nil {
		documents.HoldBack(changes)
		err = s.carryOut(cmd, changes, "deleting", documents.Deleted)
	}
	if err != nil {
		return nil, fmt.Errorf("%w; some pages may have been written, and another sync goes on from there", err)
	}
	return changes, nil
}

// stored lists the pages under the prefix. If the list is out of date, the sync may miss a change, but overwrites nothing:
// each write names the version that it replaces.
func (s *syncing) stored(cmd *cobra.Command) (documents.Stored, error) {
	var pages []records.Path
	warned := false
	variables := map[string]any{"prefix": s.prefix, "first": records.MaxLimit}
	for {
		got, err := ask[struct {
			Paths struct {
				client.Page[records.Path]
				Lag *int64
			}
		}](cmd.Context(), s.node, syncedPagesQuery, variables)
		list := got.Paths
		switch {
		case err != nil:
			return documents.Stored{}, err
		case !warned && (list.Lag == nil || *list.Lag > 0):
			warn(cmd, "no copy of the estate is known to be current, so this sync may miss a change; run it again later")
			warned = true
		}
		pages = append(pages, list.Nodes()...)
		if !list.PageInfo.HasNextPage {
			return documents.NewStored(s.prefix, pages), nil
		}
		variables["after"] = list.PageInfo.EndCursor
	}
}

// carryOut makes the changes of some kinds. One whose page was changed meanwhile becomes a skipped one.
func (s *syncing) carryOut(cmd *cobra.Command, changes []documents.Change, doing string, kinds ...documents.Action) error {
	var due []*documents.Change
	for i := range changes {
		if slices.Contains(kinds, changes[i].Action) {
			due = append(due, &changes[i])
		}
	}
	step, done := countProgress(cmd.ErrOrStderr(), doing, len(due))
	defer done()
	writers, ctx := errgroup.WithContext(cmd.Context())
	writers.SetLimit(syncWriters)
	for _, change := range due {
		writers.Go(func() error {
			err := s.write(ctx, *change)
			if errcode.Is(err, errcode.StaleVersion, errcode.UnknownRecord) {
				change.Action, change.Why, err = documents.Skipped, "somebody changed the page during the sync", nil
			}
			if err == nil {
				step()
			}
			return err
		})
	}
	return writers.Wait()
}

func (s *syncing) write(ctx context.Context, c documents.Change) error {
	variables := map[string]any{"path": c.Path, "version": c.Version, "op": uuid.NewString()}
	if c.Action == documents.Deleted {
		_, err := ask[struct{ DeleteSyncedPage bool }](ctx, s.node, deleteSyncedMutation, variables)
		return err
	}
	variables["text"], variables["to"], variables["document"], variables["stamp"] = c.Text, s.prefix, c.Document, c.Stamp
	_, err := ask[struct{ SyncPage struct{ Version int } }](ctx, s.node, syncPageMutation, variables)
	return err
}

func (s *syncing) report(c *cli, cmd *cobra.Command, changes []documents.Change, notes []documents.Note) error {
	counts, shown := map[documents.Action]int{}, []documents.Change{}
	for _, change := range changes {
		counts[change.Action]++
		if change.Action != documents.Unchanged {
			shown = append(shown, change)
		}
	}
	whole := map[string]any{"to": s.prefix, "dryRun": s.dryRun, "changes": shown, "notes": notes}
	var sums []string
	for _, action := range documents.Actions {
		whole[string(action)] = counts[action]
		sums = append(sums, fmt.Sprint(counts[action], " ", action))
	}
	l := listing[documents.Change]{whole: whole, items: shown, row: func(c documents.Change) []string {
		return []string{string(c.Action), cmp.Or(c.Path, "-"), display.Line(strings.TrimSuffix(c.Document+": "+c.Why, ": "))}
	}}
	if err := l.write(c.output(cmd)); err != nil {
		return err
	}
	if c.format == formatJSONL { // its lines are all changes
		writeSyncNotes(cmd.ErrOrStderr(), notes)
	}
	if c.format == formatText {
		writeSyncNotes(cmd.OutOrStdout(), notes)

		summary := strings.Join(sums, ", ")
		if s.dryRun {
			summary = "dry run, nothing was changed: " + summary
		}
		fmt.Fprintln(cmd.OutOrStdout(), summary)
	}
	if n := counts[documents.Failed]; n > 0 {
		return fmt.Errorf("%s could not be read", display.Count(n, "document"))
	}
	return nil
}

// writeSyncNotes writes one line for each note.
func writeSyncNotes(w io.Writer, notes []documents.Note) {
	const named = 50 // files; more would push the reports off the screen

	for _, n := range notes {
		files := strings.Join(n.Files[:min(len(n.Files), named)], ", ")
		if len(n.Files) > named {
			files += fmt.Sprintf(" and %d more, which -o json names", len(n.Files)-named)
		}
		fmt.Fprintf(w, "note: %s: %s\n", n.Text, display.Line(files))
	}
}
