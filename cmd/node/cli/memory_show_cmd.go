package cli

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const memoryRowQuery = `query($handle: ID!, $id: ID!, $at: PointInTime) {
  memoryRow(handle: $handle, id: $id, at: $at) {
    ` + memoryRowFields + `
    content {
      ... on Note { text until about }
      ... on Episode { asked answered account people tools skills outcome why conversation began ended eventIds shown knew turns }
      ... on KnownPerson { person knownAs facts timesMet lastMet }
      ... on Skill { name summary body tools state pinned why }
      ... on Forgotten { by why }
    }
  }
}`

const recallQuery = `query($handle: ID!, $query: String!, $kinds: [MemoryKind!], $first: Int) {
  recall(handle: $handle, query: $query, kinds: $kinds, first: $first) {
    ` + memoryAsOfFields + ` hits { matched weak row { ` + memoryRowFields + ` } } searched cut
  }
}`

// contentParts are the parts of a row's content in the order in which people read them, with what
// they are called.
var contentParts = [][2]string{
	{"name", "name"}, {"person", "person"}, {"knownAs", "called"}, {"text", "says"}, {"facts", "known"}, {"timesMet", "turns"}, {"lastMet", "last met"},
	{"asked", "asked"}, {"answered", "answered"}, {"account", "account"}, {"outcome", "outcome"}, {"people", "people"}, {"tools", "tools"},
	{"skills", "skills"}, {"conversation", "conversation"}, {"began", "began"}, {"ended", "ended"}, {"eventIds", "mail"}, {"shown", "shown"}, {"knew", "knew"},
	{"body", "says"}, {"state", "state"}, {"pinned", "pinned"}, {"about", "about"}, {"until", "until"}, {"by", "forgotten by"}, {"why", "why"},
}

func (c *cli) memoryShowCommand() *cobra.Command {
	var at moment
	cmd := &cobra.Command{
		Use:   "show HANDLE ID",
		Short: "one memory of a seat, in full",
		Long: `Shows all of one row: what it says, where it comes from, and which rows it was made
from. If the row was forgotten, shows who had it forgotten, and why.`,
		Example: "  tenure memory show writer note-0a1b2c3d4e5f60718293a4b5c6d7e8f9\n  tenure memory show writer note-0a1b2c3d4e5f60718293a4b5c6d7e8f9 --at 120 -o json",
		Args:    handleAndRow,
		RunE: func(cmd *cobra.Command, args []string) error {
			variables := map[string]any{"handle": args[0], "id": args[1]}
			at.into(variables)
			got, err := askNode[struct{ MemoryRow *memoryRow }](c, cmd, memoryRowQuery, variables)
			if err != nil {
				return err
			}
			if got.MemoryRow == nil {
				if at.value != nil {
					return fmt.Errorf("seat %s did not have the row %s then; `tenure memory show %[1]s %[2]s` shows it as it is now", args[0], display.Text(args[1]))
				}
				return fmt.Errorf("seat %s has no row %s; `tenure memory ls %[1]s` lists what it remembers", args[0], display.Text(args[1]))
			}
			return c.output(cmd).memoryRow(*got.MemoryRow)
		},
	}
	at.add(cmd)
	return cmd
}

// handleAndRow takes a seat and the id of a row.
func handleAndRow(cmd *cobra.Command, args []string) error {
	if len(args) != 2 {
		return exitcode.Usagef("expected a seat's handle and a row's id; `tenure memory ls HANDLE` shows ids")
	}
	return validName(args[0])
}

// handleAndWords takes a seat and what to search for.
func handleAndWords(_ *cobra.Command, args []string) error {
	if len(args) < 2 {
		return exitcode.Usagef("expected a seat's handle and words to search for; write: tenure memory recall HANDLE WORD...")
	}
	return validName(args[0])
}

func (o output) memoryRow(r memoryRow) error {
	if o.format != formatText {
		return o.json(r)
	}
	rows := [][]string{{"row", display.Text(r.ID)}}
	var content map[string]any
	if err := json.Unmarshal(r.Content, &content); err != nil {
		return fmt.Errorf("the row's content: %w", err)
	}
	for _, part := range contentParts {
		switch v := content[part[0]].(type) {
		case nil:
		case []any:
			for _, item := range v {
				rows = append(rows, []string{part[1], display.Text(fmt.Sprint(item))})
			}
		case string:
			for line := range strings.Lines(v) {
				rows = append(rows, []string{part[1], display.Text(strings.TrimSuffix(line, "\n"))})
			}
		default:
			rows = append(rows, []string{part[1], display.Text(fmt.Sprint(v))})
		}
	}
	if r.Scope != nil {
		rows = append(rows, []string{"scope", display.Text(*r.Scope)})
	}
	rows = append(rows, []string{"from", r.origin()}, []string{"written", wallTime(r.At)}, []string{"epoch", given(r.Epoch)},
		[]string{"position", cell(r.Position)}, []string{"replaces", given(r.Replaces)}, []string{"made from", list(r.From)})
	return o.table(nil, rows)
}

type recalledRow struct {
	Matched []string  `json:"matched"`
	Weak    bool      `json:"weak"`
	Row     memoryRow `json:"row"`
}

func (c *cli) memoryRecallCommand() *cobra.Command {
	var kind word
	var limit int
	cmd := &cobra.Command{
		Use:   "recall HANDLE WORD...",
		Short: "search a seat's memory as its agent does",
		Long: `Searches what a seat remembers as its agent does in a turn, the best match first. When
nothing matches, it lists nothing, and says how many rows were searched. A match marked
weak has little of the query, and may be unrelated. The search covers all scopes.`,
		Example: "  tenure memory recall writer release notes\n  tenure memory recall writer 'where is the printer' --kind note",
		Args:    handleAndWords,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkLimit(limit, maxRecalled); err != nil {
				return err
			}
			variables := map[string]any{"handle": args[0], "query": strings.Join(args[1:], " "), "first": limit}
			if kind.value != "" {
				variables["kinds"] = []string{kind.value}
			}
			return c.recall(cmd, variables)
		},
	}
	kind.words = memoryKinds
	cmd.Flags().Var(&kind, "kind", "only rows of this kind: "+kind.choices())
	cmd.Flags().IntVar(&limit, "limit", 5, "how many at most")
	complete(cmd, "kind", memoryKinds)
	return cmd
}

const maxRecalled = 20 // rows that one search finds, as the API has it

func (c *cli) recall(cmd *cobra.Command, variables map[string]any) error {
	got, err := askNode[struct {
		Recall struct {
			AsOf memoryAsOf    `json:"asOf"`
			Hits []recalledRow `json:"hits"`
			model.Recalled
		}
	}](c, cmd, recallQuery, variables)
	if err != nil {
		return err
	}
	r := got.Recall
	if r.Cut {
		warn(cmd, "further matches were too long to be shown together; choose a --kind")
	}
	if len(r.Hits) == 0 {
		warn(cmd, fmt.Sprintf("nothing matches among %s; try other words", display.Count(r.Searched, "row")))
	}
	return c.writeMemory(cmd, r.AsOf, listing[recalledRow]{
		whole: r, items: r.Hits,
		header: []string{"ID", "WHEN", "FROM", "MATCHED", "SAYS"},
		row: func(h recalledRow) []string {
			matched := list(h.Matched)
			if h.Weak {
				matched += " (weak)"
			}
			return []string{display.Text(h.Row.ID), ago(h.Row.At, c.now()), h.Row.origin(), matched, h.Row.brief()}
		},
	})
}
