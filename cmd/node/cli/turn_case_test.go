package cli

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func TestACaseIsWrittenOnlyFromAWholeRecord(t *testing.T) {
	const (
		mail    = `{"kind":"mail","input":{"data":{"text":"Hello"}}}`
		whole   = mail + `,{"kind":"answer"},{"kind":"ended"}`
		resumed = `{"attempt":{},"steps":[{"kind":"resumed"},` + whole + `]}`
		inChat  = `{"attempt":{"conversation":"k","eventIds":["m"]},"steps":[` + whole + `]}`
	)
	record := func(attempts string) string { return `{"data":{"turnRecord":[` + attempts + `]}}` }
	for _, c := range []struct {
		answers []string
		code    int
		want    string
	}{
		{[]string{record(`{"attempt":{},"steps":[` + whole + `]}`)}, exitcode.Fine, "a customer's words, and erasing"},
		{[]string{record(`{"attempt":{},"missingSteps":1,"steps":[` + whole + `]}`)}, exitcode.Failed, "lacks steps"},
		{[]string{record(resumed)}, exitcode.Failed, "lacks steps"},
		{[]string{record(`{"attempt":{},"steps":[` + mail + `]}`)}, exitcode.Failed, "has not ended"},
		{[]string{record(`{"attempt":{},"steps":[` + mail + `]},` + resumed)}, exitcode.Fine, `say: "Hello"`},
		{[]string{record(`{"attempt":{},"missingSteps":1},{"attempt":{},"steps":[` + whole + `]}`)}, exitcode.Fine, `say: "Hello"`},
		{[]string{record(inChat), `{"errors":[{"message":"not for you"}]}`}, exitcode.Fine, "not for you"},
		{[]string{record(inChat), `{"data":{"conversation":null}}`}, exitcode.Fine, "no longer kept"},
		{[]string{record(inChat), `{"data":{"conversation":{"messages":[]}}}`}, exitcode.Fine, "not among the newest"},
	} {
		expectAnswered(t, "turn show desk m -o case", c.answers, c.code, c.want)
	}
	expectAnswered(t, "turn show desk m -o yaml", nil, exitcode.Usage, "jsonl or case")
}

// The customer writes faster than the seat answers.
func TestEarlierExchangesIncludeRepliesThatCameLater(t *testing.T) {
	says := func(id string) chatMessage { return chatMessage{model.MessageAuthorCustomer, id, id} }
	answers := func(id string) chatMessage { return chatMessage{model.MessageAuthorAgent, "re " + id, id} }
	own, approved := says("own"), answers("job") // the reply after an approval names a job's result, which is not a message
	for name, c := range map[string]struct {
		messages []chatMessage
		want     []cases.Exchange
	}{
		"a turn on two mails": {
			[]chatMessage{says("a"), says("b"), says("c"), answers("a"), own, says("next"), answers("c"), answers("own"), answers("next")},
			[]cases.Exchange{{Say: "a", Reply: "re a"}, {Say: "b\nc", Reply: "re c"}},
		},
		"an approval between two turns": {
			[]chatMessage{says("a"), says("b"), approved, answers("b"), own},
			[]cases.Exchange{{Say: "a", Reply: "re job"}, {Say: "b", Reply: "re b"}},
		},
		"an approval just before the turn": {
			[]chatMessage{says("a"), own, approved, answers("own")},
			[]cases.Exchange{{Say: "a", Reply: "re job"}},
		},
		"the turn itself waits for an approval": {
			[]chatMessage{says("a"), own, answers("a"), approved},
			[]cases.Exchange{{Say: "a", Reply: "re a"}},
		},
		"a later message is answered first": {
			[]chatMessage{says("a"), answers("a"), own, says("next"), answers("next"), answers("own")},
			[]cases.Exchange{{Say: "a", Reply: "re a"}},
		},
	} {
		got := exchangesOf(messagesBefore(c.messages, slices.Index(c.messages, own), []string{"own"}))
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestExchangesOf(t *testing.T) {
	const customer, agent = model.MessageAuthorCustomer, model.MessageAuthorAgent
	got := exchangesOf([]chatMessage{
		{Author: agent, Text: "a greeting"}, {Author: customer, Text: "a"}, {Author: customer, Text: "b"},
		{Author: "NOTICE", Text: "a fixed text"}, {Author: agent, Text: " "}, {Author: agent, Text: "c"},
		{Author: model.MessageAuthorPerson, Text: "d"}, {Author: customer, Text: "unanswered"},
	})
	if want := []cases.Exchange{{Say: "a\nb", Reply: "c\n\nd"}}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
