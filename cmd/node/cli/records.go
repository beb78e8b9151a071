package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const stampFields = " version by at"

// estateArgumentTypes has the arguments that are not of the type String.
var estateArgumentTypes = map[string]string{
	"id": "ID", "owner": "ID", "as": "ID", "needs": "[ID!]", "labels": "[String!]",
	"priority": "Int", "version": "Int", "first": "Int", "limit": "Int", "ready": "Boolean",
}

// askEstate asks for one field of the API. Arguments with a nil or empty value are left out.
func askEstate[T any](c *cli, cmd *cobra.Command, operation, field string, arguments map[string]any, selection string) (result T, err error) {
	maps.DeleteFunc(arguments, func(_ string, v any) bool { return v == nil || v == "" })
	var declared, passed []string
	for _, name := range slices.Sorted(maps.Keys(arguments)) {
		of, special := estateArgumentTypes[name]
		if !special {
			of = "String"
		}
		declared, passed = append(declared, "$"+name+": "+of+"!"), append(passed, name+": $"+name)
	}
	if len(arguments) > 0 {
		operation, field = operation+"("+strings.Join(declared, ", ")+")", field+"("+strings.Join(passed, ", ")+")"
	}
	got, err := askNode[struct{ Result T }](c, cmd, operation+" { result: "+field+" { "+selection+" } }", arguments)
	op, _ := arguments["op"].(string)
	return got.Result, withOp(err, op)
}

// withOp says how to repeat a write whose answer was lost.
func withOp(err error, op string) error {
	if _, lost := errors.AsType[*client.LostError](err); lost && op != "" {
		return fmt.Errorf("%w; it may have been done, so repeat it with --op %s", err, display.Text(op))
	}
	return err
}

// ifSet returns a flag's value if the flag was given, else nil.
func ifSet(cmd *cobra.Command, flag string, value any) any {
	if cmd.Flags().Changed(flag) {
		return value
	}
	return nil
}

// opFlag adds --op, and returns a function that gives its value or a fresh key.
func opFlag(cmd *cobra.Command) func() string {
	op := cmd.Flags().String("op", "", "idempotency key: repeating the command with the same key changes nothing")
	return func() string {
		if *op == "" {
			*op = uuid.NewString()
		}
		return *op
	}
}

// refusedLocally words a refusal as the node would. JSON would silently repair text that is not UTF-8, so only the
// command line can refuse it.
func refusedLocally(err error) error {
	if r := errcode.Of(err); r != nil {
		return fmt.Errorf("refused: %w (%s)", err, r.Code)
	}
	return err
}

func argCount(least, most int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return exitcode.Usagef("expected %s, got %s; usage: %s", what, display.Count(len(args), "argument"), usage(cmd))
		}
		return nil
	}
}

// recordList is a command's page of tasks or paths.
type recordList[T any] struct {
	field, selection string
	header           []string
	row              func(T) []string
	limit            int
	after            string
}

func (l *recordList[T]) addFlags(cmd *cobra.Command) {
	cmd.Flags().IntVar(&l.limit, "limit", records.DefaultLimit, "how many at most, up to 100")
	cmd.Flags().StringVar(&l.after, "after", "", "continue after this cursor, which the previous page gave")
}

func (l *recordList[T]) run(c *cli, cmd *cobra.Command, arguments map[string]any) error {
	arguments["first"], arguments["after"] = l.limit, l.after
	page, err := askEstate[struct {
		client.Page[T]
		Lag *int64
	}](c, cmd, "query", l.field, arguments, "edges { node { "+l.selection+" } } pageInfo { hasNextPage endCursor } lag")
	if err != nil {
		return err
	}
	items, next := page.Nodes(), page.PageInfo.EndCursor
	if !page.PageInfo.HasNextPage {
		next = nil
	}
	err = listing[T]{whole: map[string]any{l.field: items, "next": next, "lag": page.Lag}, items: items, header: l.header, row: l.row}.write(c.output(cmd))
	if c.warnLag(cmd, page.Lag); next != nil && c.format != formatJSON {
		fmt.Fprintf(cmd.ErrOrStderr(), "tenure: there is more; continue with --after %s\n", display.Text(*next))
	}
	return err
}

func (c *cli) warnLag(cmd *cobra.Command, lag *int64) {
	switch {
	case c.format == formatJSON: // the document has it
	case lag == nil:
		fmt.Fprintln(cmd.ErrOrStderr(), "tenure: this may be out of date: the log's leader does not answer")
	case *lag > 0:
		fmt.Fprintf(cmd.ErrOrStderr(), "tenure: this may be out of date: the copy is %s behind\n", display.Count(int(*lag), "event"))
	}
}

func (c *cli) stampRow(s records.Stamp) []string {
	return []string{"version", strconv.Itoa(s.Version) + ", by " + display.Text(s.By) + ", " + ago(&s.At, c.now())}
}

func (c *cli) removeRecordCommand(kind, argument, example string) *cobra.Command {
	var a act
	cmd := &cobra.Command{
		Use:     "rm " + argument,
		Short:   "delete a " + kind,
		Long:    "Deletes a " + kind + " for good. Its events stay in the log until retention.tombstones has passed.\nIt needs a token with the role admin.",
		Example: "  tenure " + kind + " rm " + example + " --reason 'no longer needed'",
		Args:    argCount(1, 1, "one "+kind),
	}
	a.add(cmd)
	op := opFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return c.operate(cmd, &a, "delete "+kind+" "+display.Text(args[0]), "deleteRecord", map[string]any{"kind": kind, "id": args[0], "op": op()})
	}
	return cmd
}

func (c *cli) searchCommand() *cobra.Command {
	var kind string
	var limit int
	cmd := &cobra.Command{
		Use:   "search QUERY",
		Short: "search the shared tasks, pages and files",
		Long: `Searches tasks and pages by their words, and by meaning if the nodes have an embeddings
endpoint. Files are found by their paths. The best hit comes first.`,
		Example: "  tenure search 'release checklist'\n  tenure search invoice --kind task",
		Args:    argCount(1, records.MaxLimit, "a query"),
		RunE: func(cmd *cobra.Command, args []string) error {
			arguments := map[string]any{"query": new(strings.Join(args, " ")), "kind": strings.ToLower(kind), "limit": limit}
			res, err := askEstate[records.Result](c, cmd, "query", "search", arguments, "hits { kind id excerpt by } semantic lag")
			if err != nil {
				return err
			}
			c.warnLag(cmd, res.Lag)
			return listing[records.SearchHit]{
				whole: res.Document(records.Search), items: res.Hits, header: []string{"KIND", "ID", "BY", "EXCERPT"},
				row: func(h records.SearchHit) []string {
					return []string{display.Text(h.Kind), display.Text(h.ID), display.Text(h.By), display.Line(h.Excerpt)}
				},
			}.write(c.output(cmd))
		},
	}
	cmd.Flags().StringVar(&kind, "kind", "", "only this kind: task, page or file")
	cmd.Flags().IntVar(&limit, "limit", records.DefaultLimit, "how many at most, up to 100")
	return cmd
}
