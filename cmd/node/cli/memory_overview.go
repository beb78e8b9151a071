package cli

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const memoryOverviewQuery = `query($first: Int) {
  memoryOverview(first: $first) {
    ` + asOfFields + ` edges { node { ` + memorySizeFields + ` } }
    silent { node why } pageInfo { hasNextPage endCursor }
  }
}`

const memorySizeFields = `handle holder rows { notes episodes people skills changedAt }`

func warnSilent(cmd *cobra.Command, silent []*model.SilentHolder) {
	for _, s := range silent {
		warn(cmd, fmt.Sprintf("what the seats of node %s remember is unknown: %s", display.Text(s.Node), display.Text(s.Why)))
	}
}

func (c *cli) memoryOverview(cmd *cobra.Command, limit int) error {
	got, err := askNode[struct {
		MemoryOverview struct {
			client.Page[model.MemorySize]
			Silent []*model.SilentHolder
		}
	}](c, cmd, memoryOverviewQuery, map[string]any{"first": limit})
	if err != nil {
		return err
	}
	page := got.MemoryOverview
	warnSilent(cmd, page.Silent)
	if page.PageInfo.HasNextPage {
		warn(cmd, moreToShow)
	}

	return writeAsOf(c, cmd, listing[model.MemorySize]{
		whole: struct {
			AsOf   asOf                  `json:"asOf"`
			Seats  []model.MemorySize    `json:"seats"`
			Silent []*model.SilentHolder `json:"silent"`
		}{page.AsOf, page.Nodes(), page.Silent},
		items:  page.Nodes(),
		header: []string{"SEAT", "NODE", "NOTES", "TURNS", "PEOPLE", "SKILLS", "CHANGED"},
		row: func(s model.MemorySize) []string {
			row := []string{display.Text(s.Handle), given(s.Holder)}
			if s.Rows == nil {
				return append(row, unknown, unknown, unknown, unknown, unknown)
			}
			changed := none
			if s.Rows.ChangedAt != nil {
				changed = ago(s.Rows.ChangedAt, c.now())
			}
			return append(row, strconv.Itoa(s.Rows.Notes), strconv.Itoa(s.Rows.Episodes), strconv.Itoa(s.Rows.People), strconv.Itoa(s.Rows.Skills), changed)
		},
	}, page.AsOf)
}
