package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// casesReport is what rehearse --cases prints. A case has passed if all its plays have.
type casesReport struct {
	Seat   string       `json:"seat"`
	Passed int          `json:"passed"`
	Failed int          `json:"failed"`
	Cases  []playedCase `json:"cases"`
}

type playedCase struct {
	Name   string     `json:"name"`
	OK     bool       `json:"ok"`
	Passes int        `json:"passes"`
	Plays  []casePlay `json:"plays"`
}

type casePlay struct {
	Failures []cases.Failure `json:"failures"`
	Turns    []playedTurn    `json:"turns"`
}

type playedTurn struct {
	Say    string           `json:"say"`
	Calls  []rehearsal.Call `json:"calls"`
	Reply  string           `json:"reply"`
	Tokens int64            `json:"tokens"`
}

func newCasesReport(handle string, all []cases.Case, plays [][]cases.Played) casesReport {
	report := casesReport{Seat: handle}
	for i, c := range all {
		one := playedCase{Name: c.Name}
		for _, p := range plays[i] {
			one.Plays = append(one.Plays, newCasePlay(c, p))
			if len(p.Failures) == 0 {
				one.Passes++
			}
		}
		one.OK = one.Passes == len(one.Plays)
		if one.OK {
			report.Passed++
		} else {
			report.Failed++
		}
		report.Cases = append(report.Cases, one)
	}
	return report
}

func newCasePlay(c cases.Case, p cases.Played) casePlay {
	play := casePlay{Failures: append([]cases.Failure{}, p.Failures...), Turns: []playedTurn{}}
	for i, t := range p.Turns {
		run := cmp.Or(t.After, &rehearsal.Run{})
		play.Turns = append(play.Turns, playedTurn{c.Turns[i].Say, append([]rehearsal.Call{}, run.Calls...), run.Reply, run.Usage.Tokens()})
	}
	return play
}

// write shows a line for each case. Below one that has failed are the reasons, and its first conversation that failed.
func (r casesReport) write(out output, full bool) error {
	if out.format != formatText {
		return listing[playedCase]{whole: r, items: r.Cases}.write(out)
	}
	page := recordPage{full: full}
	for _, c := range r.Cases {
		verdict, often := "ok", ""
		if !c.OK {
			verdict = "failed"
		}
		if len(c.Plays) > 1 {
			often = fmt.Sprintf(" (passed %d of %d times)", c.Passes, len(c.Plays))
		}
		fmt.Fprintf(&page, "%s%s%s%s\n", out.painted(verdict), strings.Repeat(" ", 8-len(verdict)), display.Text(c.Name), often)
		for _, problem := range c.problems() {
			page.value("problem", problem)
		}
		if failed := slices.IndexFunc(c.Plays, func(p casePlay) bool { return len(p.Failures) > 0 }); failed >= 0 || full {
			c.Plays[max(failed, 0)].show(&page)
		}
	}
	fmt.Fprintf(&page, "%d of %s passed\n", r.Passed, display.Count(len(r.Cases), "case"))
	_, err := io.WriteString(out.w, page.String())
	return err
}

// problems lists the failures of all plays, each once.
func (c playedCase) problems() (all []string) {
	for _, p := range c.Plays {
		for _, f := range p.Failures {
			text := f.Message
			if f.Turn > 0 && len(p.Turns) > 1 {
				text = fmt.Sprintf("turn %d: %s", f.Turn, text)
			}
			if !slices.Contains(all, text) {
				all = append(all, text)
			}
		}
	}
	return all
}

func (p casePlay) show(page *recordPage) {
	for _, t := range p.Turns {
		page.value("customer", t.Say)
		for _, call := range t.Calls {
			text := call.Tool + " " + call.Args
			if call.Fate != rehearsal.Recorded && call.Fate != rehearsal.Simulated {
				text += " (" + strings.ToLower(strings.ReplaceAll(string(call.Fate), "_", " ")) + ")"
			}
			page.value("call", text)
		}
		page.value("reply", t.Reply)
	}
}
