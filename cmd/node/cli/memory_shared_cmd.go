package cli

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const sharedSkillsQuery = `query($first: Int) {
  sharedSkills(first: $first) {
    ` + asOfFields + ` skills { name id seats seatCount } totalCount silent { node why } unknown
  }
}`

type sharedSkills struct {
	AsOf asOf `json:"asOf"`
	model.SharedSkills
}

const maxShownSeats = 5 // of one skill

// having names the first seats that have the skill, and counts the others.
func having(s *model.SharedSkill) string {
	shown := s.Seats[:min(len(s.Seats), maxShownSeats)]
	if more := s.SeatCount - len(shown); more > 0 {
		return fmt.Sprintf("%s and %d more", list(shown), more)
	}
	return list(shown)
}

func (c *cli) memorySkillsCommand() *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "skills [HANDLE]",
		Short: "skills that more seats may need",
		Long: `Lists the skills that three seats or more have under the same name, the most common
first. Other seats may need them, too. Each seat has its own text: read it with "tenure
memory show", and give it to other seats with "tenure memory teach".

With a handle, lists work that this seat did three times or more within a week, each time
with many tools and without a skill. A skill may help with such work.`,
		Example: "  tenure memory skills\n  tenure memory skills writer\n  tenure memory teach editor --skill 'release notes' --like writer --reason 'the same for all'",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkLimit(limit, maxPage); err != nil {
				return err
			}
			if len(args) > 0 {
				return c.recurringWork(cmd, args[0])
			}
			got, err := askNode[struct{ SharedSkills sharedSkills }](c, cmd, sharedSkillsQuery, map[string]any{"first": limit})
			if err != nil {
				return err
			}
			return c.writeShared(cmd, got.SharedSkills)
		},
	}
	cmd.Flags().IntVar(&limit, "limit", 50, "how many at most")
	return cmd
}

func (c *cli) writeShared(cmd *cobra.Command, s sharedSkills) error {
	warnSilent(cmd, s.Silent)
	if s.Unknown > 0 {
		warn(cmd, fmt.Sprintf("there may be more: the skills of %s are not known", display.Count(s.Unknown, "seat")))
	}
	if len(s.Skills) < s.TotalCount {
		warn(cmd, moreToShow)
	}
	err := writeAsOf(c, cmd, listing[*model.SharedSkill]{
		whole: s, items: s.Skills, header: []string{"SKILL", "SEATS", "ID"},
		row: func(k *model.SharedSkill) []string {
			return []string{display.Text(k.Name), having(k), display.Text(k.ID)}
		},
	}, s.AsOf)
	if err == nil && c.format == formatText && len(s.Skills) > 0 {
		fmt.Fprintln(cmd.ErrOrStderr(), "to give one to other seats: tenure memory teach HANDLE... --skill SKILL --like SEAT --reason WHY")
	}
	return err
}

const workFields = `turns tools ended asked`

func (c *cli) recurringWork(cmd *cobra.Command, handle string) error {
	if err := validName(handle); err != nil {
		return err
	}
	type answer struct {
		AsOf  memoryAsOf   `json:"asOf"`
		Works []model.Work `json:"works"`
	}
	got, err := askNode[struct{ RecurringWork answer }](c, cmd,
		`query($handle: ID!) { recurringWork(handle: $handle) { `+memoryAsOfFields+` works { `+workFields+` } } }`, map[string]any{"handle": handle})
	if err != nil {
		return err
	}
	found := got.RecurringWork

	return c.writeMemory(cmd, found.AsOf, listing[model.Work]{
		whole: found, items: found.Works, header: []string{"TIMES", "LAST", "TOOLS", "ASKED"},
		row: func(w model.Work) []string {
			return []string{strconv.Itoa(len(w.Turns)), ago(w.Ended, c.now()), list(w.Tools), display.Text(w.Asked)}
		},
	})
}
