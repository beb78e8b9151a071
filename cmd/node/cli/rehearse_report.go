package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// notRun is the state of a turn that a dry run has listed, or that was not begun after a cap or an error.
const notRun model.RehearsalState = "NOT_RUN"

// maxReplyCell is how many characters of a reply the table has.
const maxReplyCell = 40

// rehearsedTurn is one line of the report.
type rehearsedTurn struct {
	EventID      string    `json:"eventId"`
	Conversation *string   `json:"conversation"`
	At           time.Time `json:"at"`
	model.Rehearsal
}

// rehearsalReport is what rehearse prints.
type rehearsalReport struct {
	Seat     string          `json:"seat"`
	Estimate model.StepUsage `json:"estimate"`
	Turns    []rehearsedTurn `json:"turns"`
}

func newRehearsalReport(handle string, plan model.RehearsalPlan) rehearsalReport {
	r := rehearsalReport{Seat: handle, Estimate: *plan.Estimate, Turns: []rehearsedTurn{}}
	for _, planned := range plan.Turns {
		t := rehearsedTurn{planned.EventID, planned.Conversation, planned.At, model.Rehearsal{State: notRun, Approximate: []string{}}}
		if planned.Skipped != nil {
			t.State, t.Why = model.RehearsalStateSkipped, planned.Skipped
		}
		r.Turns = append(r.Turns, t)
	}
	return r
}

func (r rehearsalReport) count(state model.RehearsalState) (n int) {
	for _, t := range r.Turns {
		if t.State == state {
			n++
		}
	}
	return n
}

// forecast says what the rehearsal will cost, before it starts.
func (r rehearsalReport) forecast() string {
	n := r.count(notRun)
	estimate := r.Estimate
	switch {
	case len(r.Turns) == 0:
		return "there is no such turn on record; tenure turn ls lists a seat's turns"
	case n == 0:
		return "none of the turns can be rehearsed; the report says why"
	case estimate.InputTokens == 0:
		return fmt.Sprintf("%s to rehearse; the cost is unknown, because the model has reported no usage", display.Count(n, "turn"))
	case estimate.Usd == nil:
		return fmt.Sprintf("%s to rehearse, for about %s; the model has no price", display.Count(n, "turn"), costCell(&estimate))
	}
	return fmt.Sprintf("%s to rehearse, for about %s (%d tokens)", display.Count(n, "turn"), costCell(&estimate), estimate.InputTokens+estimate.OutputTokens)
}

// failure returns why the command fails, if it does.
func (r rehearsalReport) failure() error {
	if i := slices.IndexFunc(r.Turns, func(t rehearsedTurn) bool { return t.State == model.RehearsalStateStopped }); i >= 0 {
		return errors.New(known(r.Turns[i].Why))
	}
	if n := r.count(model.RehearsalStateFailed); n > 0 {
		return fmt.Errorf("the rehearsal of %s failed", display.Count(n, "turn"))
	}
	return nil
}

// differingFirst returns the turns with other calls, and then the rest, each in their order.
func (r rehearsalReport) differingFirst() []rehearsedTurn {
	var differing, rest []rehearsedTurn
	for _, t := range r.Turns {
		if t.differs() {
			differing = append(differing, t)
		} else {
			rest = append(rest, t)
		}
	}
	return append(differing, rest...)
}

func (t rehearsedTurn) differs() bool { return t.SameCalls != nil && !*t.SameCalls }

// unpriced reports whether a run of the turn has tokens without a cost in dollars.
func (t rehearsedTurn) unpriced() bool {
	return slices.ContainsFunc([]*model.RehearsedRun{t.Before, t.After}, func(run *model.RehearsedRun) bool {
		return run != nil && run.Usage != nil && run.Usage.Usd == nil
	})
}

func (r rehearsalReport) write(out output, full bool) error {
	if out.format == formatText { // programs get the turns in the order of the plan
		r.Turns = r.differingFirst()
	}
	inTokens := slices.ContainsFunc(r.Turns, rehearsedTurn.unpriced) // so that all costs can be compared

	l := listing[rehearsedTurn]{
		whole: r, items: r.Turns, row: func(t rehearsedTurn) []string { return t.row(inTokens) },
		header: []string{"TURN", "CALLS", "COST BEFORE", "COST AFTER", "REPLY BEFORE", "REPLY AFTER"},
	}
	if out.format == formatText && len(r.Turns) == 0 {
		return nil
	}
	if err := l.write(out); err != nil || out.format != formatText {
		return err
	}
	var b strings.Builder
	for _, t := range r.Turns {
		if lines := t.details(full); len(lines) > 0 {
			fmt.Fprintf(&b, "\n%s\n  %s\n", display.Line(t.EventID), strings.Join(lines, "\n  "))
		}
	}
	_, err := fmt.Fprintf(out.w, "%s\n%s\n", b.String(), r.summary())
	return err
}

func (r rehearsalReport) summary() string {
	counts := map[string]int{}
	var order, parts []string
	for _, t := range r.Turns {
		if counts[t.verdict()] == 0 {
			order = append(order, t.verdict())
		}
		counts[t.verdict()]++
	}
	slices.Sort(order)
	for _, verdict := range order {
		parts = append(parts, fmt.Sprint(counts[verdict], " ", verdict))
	}
	return display.Count(len(r.Turns), "turn") + ": " + strings.Join(parts, ", ")
}

// verdict compares the calls of a turn, or says why it cannot.
func (t rehearsedTurn) verdict() string {
	switch {
	case t.SameCalls == nil:
		return display.Line(strings.ToLower(strings.ReplaceAll(string(t.State), "_", " ")))
	case *t.SameCalls:
		return "same"
	}
	return "different"
}

func (t rehearsedTurn) row(inTokens bool) []string {
	row := []string{display.Line(t.EventID), t.verdict(), none, none, none, none}
	if len(t.Approximate) > 0 {
		row[1] += " (approximate)"
	}
	for i, run := range []*model.RehearsedRun{t.Before, t.After} {
		if run != nil {
			row[2+i] = costCellIn(run.Usage, inTokens)
			row[4+i] = shorten.FitRunes(replyCell(run), maxReplyCell)
		}
	}
	return row
}

// details returns what the table has no room for.
func (t rehearsedTurn) details(full bool) (lines []string) {
	add := func(label, text string) { lines = append(lines, fmt.Sprintf("%-13s %s", label+":", text)) }
	differs := t.differs()
	if t.Message != nil && (full || differs) {
		add("message", display.Line(*t.Message))
	}
	for i, run := range []*model.RehearsedRun{t.Before, t.After} {
		when := [...]string{"before", "after"}[i]
		if run == nil {
			continue
		}
		if full || differs {
			if len(run.Calls) == 0 {
				add("call "+when, "none")
			}
			for _, call := range run.Calls {
				add("call "+when, callCell(call))
			}
		}
		if full {
			add("reply "+when, replyCell(run))
		}
	}
	if t.Why != nil && t.State != model.RehearsalStateStopped { // the command's error says that once
		add(strings.ToLower(display.Line(string(t.State))), display.Line(*t.Why))
	}
	for _, why := range t.Approximate {
		add("approximate", display.Line(why))
	}
	return lines
}

func replyCell(run *model.RehearsedRun) string {
	if run.Reply == nil {
		return "(no reply)"
	}
	return display.Line(strings.Join(strings.Fields(*run.Reply), " "))
}

// fateRemarks has the fates of calls that a reader needs to be told.
var fateRemarks = map[model.CallFate]string{
	model.CallFateOtherArguments: "got the result of a call with other arguments",
	model.CallFateSimulated:      "simulated",
	model.CallFateLive:           "read live",
	model.CallFateDenied:         "denied",
	model.CallFateNeedsApproval:  "needs approval",
	model.CallFateRefused:        "refused",
	model.CallFateNoResult:       "no result",
}

func callCell(call *model.RehearsedCall) string {
	text, remark := call.Tool+" "+call.ArgumentsText, fateRemarks[call.Fate]
	if call.Rule != nil {
		remark += " by " + *call.Rule
	}
	if remark != "" {
		text += " (" + remark + ")"
	}
	return display.Line(text)
}

// costCell shows dollars, or tokens where those are not known.
func costCell(u *model.StepUsage) string { return costCellIn(u, false) }

func costCellIn(u *model.StepUsage, inTokens bool) string {
	switch {
	case u == nil:
		return unknown
	case u.Usd == nil || inTokens:
		return fmt.Sprint(u.InputTokens+u.OutputTokens, " tokens")
	}
	return fmt.Sprintf("$%.4f", *u.Usd)
}
