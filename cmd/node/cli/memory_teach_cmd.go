package cli

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const maxTaught = 100 // seats that one command teaches

// skillText is a skill as it is taught.
type skillText struct {
	Name    string `json:"name"`
	Summary string `json:"summary"` // "" for the first line of Body
	Body    string `json:"body"`
}

// taught says how it went with one seat.
type taught struct {
	Seat     string `json:"seat"`
	Position string `json:"position,omitempty"`
	Would    string `json:"would,omitempty"` // of a dry run
	Problem  string `json:"problem,omitempty"`
}

func (c *cli) memoryTeachCommand() *cobra.Command {
	var a act
	var skill, file, like string
	cmd := &cobra.Command{
		Use:   "teach HANDLE...",
		Short: "give seats a skill",
		Long: `Gives each of the seats a skill: a text that says how to do something. It replaces the
text that the seat has under that name. The seat's agent can use the skill from its next
turn on.

The text comes from a file, or from another seat that has the skill; read it first, with
"tenure memory show". If a person had a seat forget a skill, the seat refuses a new one of
that name. The other seats still get the skill, and the command fails.`,
		Example: "  tenure memory teach writer editor --skill 'release notes' --file notes.md --reason 'the same for all'\n  tenure memory teach editor --skill 'release notes' --like writer --dry-run",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 || len(args) > maxTaught {
				return exitcode.Usagef("expected 1 to %d handles of seats, got %d", maxTaught, len(args))
			}
			for _, seat := range args {
				if err := validName(seat); err != nil {
					return err
				}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.check(); err != nil {
				return err
			}
			if strings.TrimSpace(skill) == "" {
				return exitcode.Usagef("--skill: name the skill")
			}
			if (file == "") == (like == "") {
				return exitcode.Usagef("say where the text is: --file FILE, or --like HANDLE of a seat that has the skill")
			}
			cl, err := c.client(cmd)
			if err != nil {
				return err
			}
			text := skillText{Name: strings.TrimSpace(skill)}
			if like != "" {
				text, err = skillOf(cmd, cl, like, text.Name)
			} else {
				text.Body, err = readSkill(cmd, file)
			}
			if err != nil {
				return err
			}
			a.yes = a.yes || file == "-" // stdin is taken
			return c.teach(cmd, cl, &a, text, args)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&skill, "skill", "", "name of the skill")
	flags.StringVar(&file, "file", "", "file with the text (- is stdin)")
	flags.StringVar(&like, "like", "", "seat whose text to copy")
	a.add(cmd)
	return cmd
}

// readSkill reads a skill's text from a file, or from stdin for "-".
func readSkill(cmd *cobra.Command, path string) (string, error) {
	name, text, err := readWhole(cmd, "skill", path, events.MaxSkillBody*utf8.UTFMax)
	if err != nil {
		return "", err
	}
	if n := utf8.RuneCount(text); n > events.MaxSkillBody {
		return "", fmt.Errorf("skill %s: over the limit of %d characters", name, events.MaxSkillBody)
	}
	if !utf8.Valid(text) {
		return "", fmt.Errorf("skill %s: write the text in UTF-8", name)
	}
	return string(text), nil
}

// skillOf asks for the text that a seat has.
func skillOf(cmd *cobra.Command, cl *client.Client, seat, name string) (s skillText, err error) {
	if err := validName(seat); err != nil {
		return s, exitcode.Usagef("--like: %w", err)
	}
	variables := map[string]any{"handle": seat, "id": string(events.NewRowID(events.KindSkill, name))}
	got, err := ask[struct{ MemoryRow *memoryRow }](cmd.Context(), cl, memoryRowQuery, variables)
	if err != nil {
		return s, err
	}
	if got.MemoryRow != nil {
		if err := json.Unmarshal(got.MemoryRow.Content, &s); err != nil {
			return s, fmt.Errorf("the skill's content: %w", err)
		}
	}
	if s.Body == "" { // there is none, or it is forgotten
		return s, fmt.Errorf("seat %s has no skill %q; `tenure memory ls %[1]s --kind skill` lists those it has", seat, display.Text(name))
	}
	return s, nil
}

// teach gives each seat the skill, and prints how that went. It goes on after a seat that refuses.
func (c *cli) teach(cmd *cobra.Command, cl *client.Client, a *act, s skillText, seats []string) error {
	if !a.dryRun {
		if err := c.confirm(cmd, a, fmt.Sprintf("teach the skill %q to %s", display.Text(s.Name), strings.Join(seats, ", "))); err != nil {
			return err
		}
	}
	failed := 0
	outcomes := make([]taught, len(seats))
	for i, seat := range seats {
		outcomes[i] = teachOne(cmd, cl, a, s, seat)
		if outcomes[i].Problem != "" {
			failed++
		}
	}
	err := listing[taught]{
		whole: outcomes, items: outcomes, header: []string{"SEAT", "OUTCOME"},
		row: func(t taught) []string {
			switch {
			case t.Problem != "":
				return []string{t.Seat, t.Problem}
			case t.Would != "":
				return []string{t.Seat, "would " + display.Text(strings.TrimPrefix(t.Would, t.Seat+": "))}
			}
			return []string{t.Seat, "taught, at position " + display.Text(t.Position)}
		},
	}.write(c.output(cmd))
	if err == nil && failed > 0 {
		err = fmt.Errorf("%d of %s did not confirm; the list says why", failed, display.Count(len(seats), "seat"))
	}
	return err
}

func teachOne(cmd *cobra.Command, cl *client.Client, a *act, s skillText, seat string) taught {
	const mutation = "teachSkill"
	t := taught{Seat: seat}
	arguments := map[string]any{"handle": seat, "name": s.Name, "body": s.Body, "reason": a.reason}
	if s.Summary != "" {
		arguments["summary"] = s.Summary
	}
	var err error
	if a.dryRun {
		arguments["reason"] = lookOnly
		var found client.DryRun
		found, err = cl.Would(cmd.Context(), mutation, arguments)
		t.Would = found.Would
	} else {
		var op client.Accepted
		op, err = cl.Operate(cmd.Context(), mutation, arguments)
		t.Position = op.Position
	}
	if err != nil {
		t.Problem = err.Error()
	}
	return t
}
