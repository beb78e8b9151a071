package explain_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/explain"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

// completed returns a turn of which only the completion is left. It has cost $0.002.
func completed(handle, id, next string) explain.TurnFacts {
	detail := &events.TurnDetail{Chains: []string{"c"}, Root: id == "m", Began: began, Usage: used}
	c := &projections.Completion{EventID: id, EventIDs: []string{id}, Outcome: events.OutcomeDone, Attempts: 1, Next: next, Detail: detail}

	return explain.TurnFacts{MailRef: explain.MailRef{Handle: handle, ID: id}, Completion: c}
}

// asking returns a turn that has suspended on a job, with the step of the call that began it.
func asking(tool, args string) explain.TurnFacts {
	t := completed("lead", "m", resume)
	t.Attempts = []steps.Attempt{attempt(1, `{}`,
		events.TurnStep{Kind: events.StepCall, Tool: tool, Input: json.RawMessage(`{"to":"refused"}`), Error: "no"},
		events.TurnStep{Kind: events.StepCall, Tool: tool, Input: json.RawMessage(args), Output: json.RawMessage(`{"id":"` + jobID + `"}`)},
		events.TurnStep{Kind: events.StepEnded, Outcome: "suspended", Usage: used},
	)}

	return t
}

func TestATurnLeadsToTheQuestionsOfItsJob(t *testing.T) {
	question := func(i int, to string, sent bool) explain.Lead {
		return explain.Lead{MailRef: explain.MailRef{Handle: to, ID: job.QuestionID(jobID, i)}, Sent: sent}
	}
	recorded := completed("lead", "m", resume)
	recorded.Job = &job.Record{Asks: []events.JobAsk{{To: "a", Sent: true}, {To: "b", Failed: "refused"}}}

	for name, c := range map[string]struct {
		turn explain.TurnFacts
		want []explain.Lead
	}{
		"the job's record":    {recorded, []explain.Lead{question(0, "a", true), question(1, "b", false)}},
		"the step of ask_all": {asking("ask_all", `{"questions":[{"to":"a"},{"to":"b"}]}`), []explain.Lead{question(0, "a", false), question(1, "b", false)}},
		"the step of ask":     {asking("ask", `{"to":"a"}`), []explain.Lead{question(0, "a", false)}},
		"cut arguments":       {asking("ask_all", `"{\"questions\":[…"`), nil},
		"another tool":        {asking("bank__pay", `{"to":"a"}`), nil},
	} {
		want := slices.Concat(c.want, []explain.Lead{{MailRef: explain.MailRef{Handle: "lead", ID: resume}}})
		if got := c.turn.Leads(); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestEachTurnHasItsParentAndItsCost(t *testing.T) {
	first, second := job.QuestionID(jobID, 0), job.QuestionID(jobID, 1)
	runs := explain.TurnFacts{
		MailRef: explain.MailRef{Handle: "b", ID: second}, Running: true, Unsettled: map[string]events.Usage{"run": {MicroUSD: 1e6, Unreported: 1}},
		Attempts: []steps.Attempt{attempt(1, `{}`, events.TurnStep{Kind: events.StepCall, Tool: "send", Input: json.RawMessage(`{"to":"c"}`), Output: json.RawMessage(`{"id":"s"}`)})},
	}
	waits := explain.TurnFacts{MailRef: explain.MailRef{Handle: "c", ID: "s"}}
	x := explain.Explain(explain.WorkFacts{
		Turns: []explain.TurnFacts{completed("lead", "m", resume), completed("a", first, ""), runs, waits, completed("lead", resume, ""), completed("d", "stray", "")},
		Jobs:  map[string]explain.JobUse{jobID: {Used: events.Usage{MicroUSD: 5000}}},
	})

	var got []string
	for _, turn := range x.Turns {
		row, _ := json.Marshal([]any{turn.Handle, turn.Parent, turn.USD, turn.Outcome})
		got = append(got, strings.NewReplacer(`"`, "", second, "second").Replace(string(row)))
	}
	want := []string{"[lead,null,0.007,suspended]", "[a,m,0.002,done]", "[b,m,1,running]", "[c,second,null,null]", "[lead,m,0.002,done]", "[d,null,0.002,done]"}
	if !slices.Equal(got, want) || x.Cost.USD != 1.013 {
		t.Errorf("got %v for $%v, want %v", got, x.Cost.USD, want)
	}
}

func TestARunThatTwoTurnsShareCountsOnce(t *testing.T) {
	f := explain.WorkFacts{Turns: []explain.TurnFacts{completed("a", "m", ""), completed("a", "joined", "")}}
	for i := range f.Turns {
		f.Turns[i].Unsettled = map[string]events.Usage{"killed": {MicroUSD: 1e6}}
	}
	if got := explain.Explain(f).Cost.USD; got != 1.004 {
		t.Errorf("it has cost $%v", got)
	}
}

func TestTheTotalCoversTurnsThatAreNotListed(t *testing.T) {
	f := explain.WorkFacts{Turns: []explain.TurnFacts{completed("lead", "m", "")}}
	for i := 1; i < 120; i++ {
		f.Turns = append(f.Turns, completed("a", fmt.Sprint(i), ""))
	}

	for asked, want := range map[string]string{"49": "50 from m", "60": "50 from 60", "110": "10 from 110"} {
		f.Asked = explain.MailRef{Handle: "a", ID: asked}
		x := explain.Explain(f)
		if got := fmt.Sprint(len(x.Turns), " from ", x.Turns[0].EventID); got != want {
			t.Errorf("asked about %s, it lists %s, want %s", asked, got, want)
		}
		if x.Cost.USD != 0.24 || !x.Cost.Complete || !slices.Contains(x.Gaps, "the work has more turns than are shown; the cost covers all 120") {
			t.Errorf("asked about %s, the cost is %+v, with %q", asked, x.Cost, x.Gaps)
		}
	}
}
