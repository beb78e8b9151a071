package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

func (c *cli) memoryCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "memory",
		Short: "what seats remember, and how to change it",
		Long: `A seat remembers facts, turns, people and skills. Its memory moves with it. You can
ask any node, which then asks the one that holds the seat. If that node does not answer, the
command fails; it never shows an incomplete memory.`,
		Example: "  tenure memory ls\n  tenure memory recall writer 'release notes'\n  tenure memory ls writer --at 2026-03-01T09:00:00Z",
	}, c.memoryListCommand(), c.memoryShowCommand(), c.memoryRecallCommand(), c.memoryForgetCommand(),
		c.memoryDraftCommand(), c.memorySkillsCommand(), c.memoryTeachCommand(), c.memoryPinCommand(), c.memoryRestoreCommand())
}

const memoryAsOfFields = `asOf { holder epoch position }`

const memoryRowFields = `id kind position replaces at epoch source who trust scope workKey from text`

const memoryQuery = `query($handle: ID!, $kinds: [MemoryKind!], $conversation: String, $at: PointInTime, $first: Int, $after: String) {
  memory(handle: $handle, kinds: $kinds, conversation: $conversation, at: $at, first: $first, after: $after) {
    ` + memoryAsOfFields + ` edges { node { ` + memoryRowFields + ` } } pageInfo { hasNextPage endCursor }
  }
}`

type memoryAsOf model.MemoryAsOf

func (a memoryAsOf) String() string {
	text := "answered by " + display.Text(a.Holder)
	if a.Epoch != 0 { // a replay holds no seat
		text += fmt.Sprintf(", which holds the seat (epoch %s)", cell(a.Epoch))
	}
	if a.Position == 0 { // an empty list has no position
		return text
	}
	return text + ", as of position " + cell(a.Position) + " of its memory"
}

type memoryRow struct {
	model.MemoryRow
	Content json.RawMessage `json:"content,omitempty"` // a union, kept as the node wrote it
}

// origin says in a few words where the row comes from.
func (r memoryRow) origin() string {
	says := strings.ToLower(string(r.Source)) + ", "
	if r.Who == nil || r.Trust != model.MemoryTrustOwn {
		says += strings.ToLower(string(r.Trust)) + " "
	}
	if r.Who != nil {
		says += "by " + *r.Who
	}
	return display.Text(strings.TrimSpace(says))
}

const maxShownText = 100 // characters of a row in a list

// brief is the beginning of what the row says.
func (r memoryRow) brief() string {
	return cmp.Or(brief(r.Text), "(forgotten)")
}

// brief is the beginning of a text, on one line.
func brief(s string) string {
	return display.Text(shorten.FitRunes(strings.Join(strings.Fields(s), " "), maxShownText))
}

// memoryPage is a page of a list that a seat's holder answers.
type memoryPage[T any] struct {
	client.Page[T]
	AsOf memoryAsOf `json:"asOf"`
}

type memoryList struct {
	AsOf memoryAsOf  `json:"asOf"`
	Rows []memoryRow `json:"rows"`
}

// memoryKinds are the kinds of rows to choose from.
var memoryKinds = []string{"NOTE", "EPISODE", "PERSON", "SKILL"}

// moment is a flag that names a position or a time.
type moment struct{ value map[string]any }

func (m *moment) String() string {
	for _, v := range m.value {
		return fmt.Sprint(v)
	}
	return ""
}

// Set takes digits for a position, else a time, or how long ago that is.
func (m *moment) Set(s string) error {
	if n, err := strconv.ParseUint(s, 10, 64); err == nil && n > 0 {
		m.value = map[string]any{"position": s}
		return nil
	}
	t, err := units.PastTime(s, time.Now())
	if err != nil {
		return fmt.Errorf("%w, or a position", err)
	}
	m.value = map[string]any{"time": t.UTC().Format(time.RFC3339Nano)}
	return nil
}

// Type names the flag's value in help.
func (m *moment) Type() string { return "moment" }

// into adds the moment to a query's variables, if there is one.
func (m *moment) into(variables map[string]any) {
	if m.value != nil {
		variables["at"] = m.value
	}
}

// explain makes cmd's errors say which time the flag was taken for.
func (m *moment) explain(cmd *cobra.Command) {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		if m.value["time"] != nil && errors.As(err, new(*client.APIError)) {
			return fmt.Errorf("at %s: %w", m, err)
		}
		return err
	}
}

func (m *moment) add(cmd *cobra.Command) {
	m.explain(cmd)
	cmd.Flags().Var(m, "at", "what the seat remembered then: a time, how long ago (5m), or a position of its memory")
}

func (c *cli) memoryListCommand() *cobra.Command {
	var at moment
	var kind word
	var conversation string
	var limit int
	cmd := &cobra.Command{
		Use:   "ls [HANDLE]",
		Short: "what one seat remembers, or how much each seat does",
		Long: `Lists what a seat remembers, newest first; without a handle, how many rows each seat
has. FROM says where a row comes from and how far to trust it: own experience, told by
somebody, or read outside. An episode is a turn, or a summary of several.

--at shows the memory as it was. To see what the agent knew in a turn, take the position
from the field knew of the turn's row.`,
		Example: "  tenure memory ls\n  tenure memory ls writer --kind note\n  tenure memory ls writer --at 2026-03-01T09:00:00Z\n  tenure memory ls writer --conversation acme-launch -o jsonl",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkLimit(limit, maxPage); err != nil {
				return err
			}
			if len(args) == 0 {
				if kind.value != "" || conversation != "" || at.value != nil {
					return exitcode.Usagef("expected a seat's handle with these flags; write: tenure memory ls HANDLE")
				}
				return c.memoryOverview(cmd, limit)
			}
			variables := map[string]any{"handle": args[0]}
			if kind.value != "" {
				variables["kinds"] = []string{kind.value}
			}
			if conversation != "" {
				variables["conversation"] = conversation
			}
			at.into(variables)
			return c.listMemory(cmd, variables, limit)
		},
	}
	kind.words = memoryKinds
	cmd.Flags().Var(&kind, "kind", "only rows of this kind: "+kind.choices())
	cmd.Flags().StringVar(&conversation, "conversation", "", "only turns of this conversation")
	cmd.Flags().IntVar(&limit, "limit", 50, "how many at most")
	at.add(cmd)
	complete(cmd, "kind", memoryKinds)
	return cmd
}

// memoryTries is how often a list is begun when the memory changes meanwhile.
const memoryTries = 5

var errMemoryChanged = errors.New("its memory changed each time while it was listed; try again, or add --at 1s to list it as it was a second ago")

func (c *cli) listMemory(cmd *cobra.Command, variables map[string]any, limit int) error {
	if err := validName(fmt.Sprint(variables["handle"])); err != nil {
		return err
	}
	var l memoryList
	var more bool
	var err error
	for try := 0; try == 0 || errors.Is(err, errMemoryChanged) && try < memoryTries; try++ {
		l, more, err = c.memoryRows(cmd, maps.Clone(variables), limit)
	}
	if err != nil {
		return err
	}
	if more {
		warn(cmd, moreToShow)
	}
	return c.writeMemory(cmd, l.AsOf, listing[memoryRow]{
		whole: l, items: l.Rows,
		header: []string{"ID", "WHEN", "FROM", "SAYS"},
		row: func(r memoryRow) []string {
			return []string{display.Text(r.ID), ago(r.At, c.now()), r.origin(), r.brief()}
		},
	})
}

// memoryRows asks until it has so many rows: long ones make short pages. A row that changes moves to the front of the
// list, where the next page misses it. So all pages must be of the same memory, or the error is errMemoryChanged.
func (c *cli) memoryRows(cmd *cobra.Command, variables map[string]any, limit int) (l memoryList, more bool, err error) {
	l.Rows = []memoryRow{}
	for more = true; more && len(l.Rows) < limit; {
		variables["first"] = limit - len(l.Rows)
		got, err := askNode[struct{ Memory memoryPage[memoryRow] }](c, cmd, memoryQuery, variables)
		if err != nil {
			return l, false, err
		}
		page := got.Memory
		if len(l.Rows) > 0 && page.AsOf.Position != l.AsOf.Position {
			return l, false, fmt.Errorf("seat %v: %w", variables["handle"], errMemoryChanged)
		}
		l.Rows = append(l.Rows, page.Nodes()...)
		if l.AsOf, more = page.AsOf, page.PageInfo.HasNextPage; more {
			variables["after"] = *page.PageInfo.EndCursor
		}
	}
	return l, more, nil
}

// writeMemory writes a list, and says to people who answered.
func (c *cli) writeMemory(cmd *cobra.Command, a memoryAsOf, l interface{ write(output) error }) error {
	out := c.output(cmd)
	if err := l.write(out); err != nil {
		return err
	}
	if out.format == formatText {
		fmt.Fprintln(cmd.ErrOrStderr(), a)
	}
	return nil
}
