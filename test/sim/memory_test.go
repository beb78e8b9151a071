package sim_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/projections/knowledge"
	"github.com/seat-tenure/tenure/test/sim"
)

// What seats keep: few rows, so that they are forgotten and learned again, and a turn begins with all.
const (
	notes  = 6
	skills = 3
)

// knew tells the judge what the turn began with.
func (a agent) knew(req runner.Request) {
	var opening knowledge.Opening
	if err := json.Unmarshal(req.Memory(), &opening); err != nil || opening.LeftOut > 0 {
		a.p.w.fault("a turn of %s began with %d rows left out, %v", req.Seat, opening.LeftOut, err)
		return
	}
	rows := map[events.RowID]string{}
	for _, n := range opening.Notes {
		rows[n.ID] = n.Text
	}
	for _, s := range opening.Skills {
		rows[events.NewRowID(events.KindSkill, s.Name)] = s.Summary
	}
	a.p.w.judge.Remembers(sim.Knew{Seat: req.Seat, Epoch: req.Epoch, Owner: a.p.Self, Rows: rows, At: time.Now()})
}

// learn changes what the seat remembers, now and then, and tells the judge what was stored.
func (a agent) learn(ctx context.Context, req runner.Request, calls runner.Calls, draw *rand.Rand, id string) error {
	note, skill := fmt.Sprint("note ", draw.IntN(notes)), fmt.Sprint("skill ", draw.IntN(skills))
	row, text := knowledge.NoteID(note), ""
	var tool string
	var args any
	switch draw.IntN(8) {
	case 0, 1:
		text, tool, args = note, "remember", map[string]string{"text": note}
	case 2, 3:
		row, text = events.NewRowID(events.KindSkill, skill), fmt.Sprintf("as %s learned in attempt %d, step %s", req.Events[0].ID, req.Attempt, id)
		tool, args = "skill", map[string]string{"name": skill, "body": text, "reason": "a turn"}
	case 4:
		if draw.IntN(2) == 0 {
			row = events.NewRowID(events.KindSkill, skill)
		}
		tool, args = "forget", map[string]string{"id": string(row), "why": "a turn"}
	default:
		return nil
	}
	raw, _ := json.Marshal(args)
	answer, err := calls.Call(ctx, "m"+id, tool, raw)
	if err != nil {
		if errors.Is(err, runner.ErrFenced) {
			return err
		}
		return nil // refused: there is no such row, or too much waits
	}
	var now struct{ State string }
	if err := json.Unmarshal(answer, &now); err != nil {
		return err
	}
	if now.State == "stored" && !a.p.dead.Load() {
		a.p.w.judge.Remembers(sim.Knew{
			Seat: req.Seat, Epoch: req.Epoch, Owner: a.p.Self, Rows: map[events.RowID]string{row: text}, Stored: true, At: time.Now(),
		})
	}
	return pass(ctx, shortest) // the log keeps no version of a row that was forgotten in the same moment
}
