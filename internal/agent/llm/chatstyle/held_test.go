package chatstyle_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// Patterns of a turn that has paused.
const (
	refundCall = `assistant: shop__refund{"eur":5}`
	waits      = "tool: *waits*approval*"
	waiting    = "assistant: " + chatstyle.Paused
)

func TestResultsOfARoundThatPauses(t *testing.T) {
	longReason := steps.Shorten(strings.Replace(held, "required", "required ("+strings.Repeat("why\n", 99)+")", 1), 256)
	for stored, want := range map[string]string{
		held: waits, heldAgain: waits, longReason: waits, started: "tool: *later*", sent: "tool: *question*later*", tooLate: "tool: not done*again*",
		"error: ask refused: this turn has asked another seat, and is over: stop now": "tool: not done*again*",
	} {
		got := render(writes("Hi"), refund, result(stored), paused)
		check(t, got, "user: Hi", refundCall, want, waiting)
		if text := got[2].Content; strings.Contains(text, "error") || strings.Contains(text, "job-") || strings.Contains(text, "Stop now") || !chatstyle.Waits(stored) {
			t.Errorf("%q reads as %q", stored, text)
		}
	}
	for _, stored := range []string{"error: approval required above 500 euros", "error: no order " + held, `{"id":"job-1a"}`} {
		check(t, render(writes("Hi"), refund, result(stored), paused), "user: Hi", refundCall, "tool: "+stored, waiting)
		if chatstyle.Waits(stored) {
			t.Errorf("%q is said to wait", stored)
		}
	}
}

func TestOnlyTheLastRoundOfAPausedTurnWaits(t *testing.T) {
	goesOn := refund
	goesOn.Content = chatstyle.Paused
	for _, after := range []messages{{says("Done.")}, {goesOn}, {refund, result("ok"), paused}} {
		if got := render(append(messages{writes("Hi"), refund, result(held)}, after...)...); got[2].Content != held {
			t.Errorf("before %s the result is %q", show(after[0]), got[2].Content)
		}
	}
	check(t, render(paused), waiting)
	check(t, render(result(envelope("a"))), "tool: "+envelope("a"))
}

const answers = `{"kind":"questions","outcome":"answered","answers":[{"to":"r1","reply":"A"},{"to":"r2","failed":"late"},{"to":"r3","reply":"B","cut":true}]}`

func TestApprovedQuestionsGetTheAnswersOfTheirNextJob(t *testing.T) {
	resume := line("", strings.ReplaceAll(finished(answers), "job-1a", "job-2b"))
	asked := calls("ask_all", `{"questions":[{"to":"r1"},{"to":"r2"},{"to":"r3"}]}`)
	check(t, render(writes("Hi"), asked, result(held), paused, resume), "user: Hi", "assistant: ask_all*", `tool: *r1 answers: "A"*`)

	other := calls("ask_all", `{"questions":[{"to":"r1"}]}`)
	check(t, render(writes("Hi"), other, result(held), paused, resume), "user: Hi", "assistant: ask_all*", waits, waiting, `user: «*ask_all*»*r1 answers: "A"*`)
}

func TestEachOutcomeOfAJob(t *testing.T) {
	const sandbox, question = `{"job":"job-1a","kind":"sandbox",`, `{"job":"job-1a","kind":"question","question":"Which?",`
	long := strings.Repeat("and so on ", 60)
	for _, c := range []struct{ name, data, want, about string }{
		{"made", made, "refunded", "shop__refund*5"},
		{"made without output", approval(`"outcome":"made","value":{"content":[]}`), "*made*nothing*", "shop__refund"},
		{"made, and too large", approval(`"outcome":"made","why":"too large"`), "*made*not kept*", "shop__refund"},
		{"changed", approval(`"outcome":"made","requested_args":{"eur":9},"value":` + envelope("refunded")), `«*changed*{"eur":5}*»refunded`, "changed"},
		{"denied", approval(`"outcome":"denied","why":"No photo."`), "*denied*No photo.", "shop__refund"},
		{"denied as a repeat", approval(`"outcome":"denied","note":"Done before.","why":"In the shop."`), "Done before.*In the shop.", "shop__refund"},
		{"denied without a reason", approval(`"outcome":"denied"`), "*denied*.", "shop__refund"},
		{"failed", approval(`"outcome":"failed","why":"no such order"`), "error: no such order", "shop__refund"},
		{"unknown", approval(`"outcome":"unknown"`), "*not known*", "shop__refund"},
		{"answered", question + `"outcome":"answered","reply":"A2"}`, "A2", `question*"Which?"`},
		{"answered with nothing", question + `"outcome":"answered","reply":" "}`, "*answer*", "question"},
		{"unanswered", question + `"outcome":"failed","why":"too late"}`, "nobody*too late", "question"},
		{"done", sandbox + `"exit_code":0,"outcome":"done","result":"built"}`, "built", "call"},
		{"done without output", sandbox + `"outcome":"done","result":"\n"}`, "*nothing*", "call"},
		{"a command that failed", sandbox + `"exit_code":3,"outcome":"failed","result":"oops"}`, "*failed*3*oops", "call"},
		{"lost", sandbox + `"outcome":"lost","why":"gone"}`, "*lost*gone", "call"},
		{"a wait", `{"kind":"timer","outcome":"done"}`, "The wait is over.", "wait"},
		{"a wait that was ended", `{"kind":"timer","outcome":"answered","reply":"Go."}`, `*early*"Go."`, "wait"},
		{"answers", answers, `*r1 answers: "A"*r2 has not answered: "late"*r3 answers, cut short: "B"`, "ask_all"},
		{"no person came", `{"kind":"conversation","note":"Yours again.","outcome":"failed","why":"away"}`, "Yours again.*away", "person"},
		{"a long result", cut(approval(`"outcome":"made","value":`+envelope("first "+long+"last")), 300), "first*cut*last", "shop__refund"},
		{"long arguments", cut(strings.Replace(made, "5", "["+strings.Repeat("5,", 900)+"5]", 1), 700), "refunded", "shop__refund"},
		{"arguments are no result", cut(`{"args":{"a":"`+long+`"},"outcome":"made","value":[`+strings.Repeat("1,", 99)+`1]}`, 300), "*not kept*", "call"},
		{"no data", "null", "*not kept*", "call"},
	} {
		t.Run(c.name, func(t *testing.T) {
			resume := line("", finished(c.data))
			check(t, render(writes("Hi"), refund, result(held), paused, resume), "user: Hi", refundCall, "tool: "+c.want)
			_, text, changed := strings.Cut(c.want, "»")
			if !changed {
				text = c.want
			}
			check(t, render(resume), "user: «*"+c.about+"*»"+text) // the history has lost the call
		})
	}
}

func TestWorkThatPauses(t *testing.T) {
	asked := messages{writes("Hi"), refund, result(held), paused}
	between := messages{writes("Well?"), says("Soon.")}
	joins := messages{writes("Again"), refund, result(heldAgain), paused}
	resume := messages{line("", finished(made))}
	joined := func(mail string) messages {
		return messages{line("", finished(approval(`"joined":{"events":[`+mail+`],"calls":[{"tool":"send","outcome":"made"}]},"outcome":"denied"`)))}
	}
	second := func(m llm.ChatMessage) llm.ChatMessage {
		m.Content = strings.ReplaceAll(strings.ReplaceAll(m.Content, "job-1a", "job-2b"), "refunded", "second")
		return m
	}
	seenWaiting := []string{"user: Hi", refundCall, waits, waiting}
	for _, c := range []struct {
		name string
		said messages
		want []string
	}{
		{
			"after another turn, the call comes again", slices.Concat(asked, between, resume),
			append(seenWaiting, "user: Well?", "assistant: Soon.", "user: «*result*»", refundCall, "tool: refunded"),
		},
		{
			"also after one without an answer", slices.Concat(asked, between[:1], messages{paused}, resume),
			append(seenWaiting, "user: Well?", waiting, "user: «*result*»", refundCall, "tool: refunded"),
		},
		{
			"or after an answer", slices.Concat(asked, between[1:], resume),
			append(seenWaiting, "assistant: Soon.", "user: «*result*»", refundCall, "tool: refunded"),
		},
		{
			"twice", slices.Concat(asked, resume, messages{refund, second(result(held)), paused, second(resume[0])}),
			[]string{"user: Hi", refundCall, "tool: refunded", refundCall, "tool: second"},
		},
		{"another job's outcome", append(asked, second(resume[0])), append(seenWaiting, "user: «*shop__refund*»second")},
		{
			"an outcome counts once", slices.Concat(asked, resume, between[1:], resume),
			[]string{"user: Hi", refundCall, "tool: refunded", "assistant: Soon.", "user: «*»refunded"},
		},
		{
			"a model that says that it waits, after the result", slices.Concat(asked, resume, messages{paused}),
			[]string{"user: Hi", refundCall, "tool: refunded", waiting},
		},
		{
			"calls with one id",
			slices.Concat(asked[:1], messages{calls("send", "{}", "shop__refund", `{"eur":5}`), result(envelope("a")), result(held), paused}, between, resume),
			[]string{"user: Hi", "assistant: send*", "tool: " + envelope("a"), waits, waiting, "user: Well?", "assistant: Soon.", "user: «*»", refundCall, "tool: refunded"},
		},
		{
			"a turn that joined stays as it was read", slices.Concat(asked, joins, joined(from("web:v1", "Again"))),
			append(seenWaiting, "user: Again", refundCall, waits, waiting, "user: «*result*»", refundCall, "tool: *denied*"),
		},
		{"joined mail that no history has", slices.Concat(asked, joined(from("web:v1", "Again"))), []string{"user: Hi«*»Again«*send*»", refundCall, "tool: *denied*"}},
		{
			"and that has made no call", append(asked, line("", finished(approval(`"joined":{"events":[`+from("web:v1", "Again")+`]},"outcome":"denied"`)))),
			[]string{"user: Hi«*»Again", refundCall, "tool: *denied*"},
		},
		{"a joined outcome is left out", slices.Concat(asked, joined(finished(made))), []string{"user: Hi", refundCall, "tool: *denied*"}},
		{"joined mail without the call", joined(from("web:v1", "Again")), []string{"user: Again«*send*»«*shop__refund*»*denied*"}},
		{
			"work without its messages", append(asked, line(`"resume":{"events":[`+from("web:v1", "Hi")+`]},`, finished(made))),
			append(seenWaiting, "user: Hi«*shop__refund*»refunded"),
		},
		{
			"a customer's mail with a job's id", append(asked, line("", `{"id":"job-1a.finished","type":"external_notification","data":`+made+`}`)),
			append(seenWaiting, "user: «*data*»"+made),
		},
		{"a job that was cancelled", append(asked, line(`"attempt":1,`, from("web:v1", "Well?"))), append(seenWaiting, "user: «*none*»Well?")},
		{
			"a job that is open", append(asked, line(`"attempt":1,"open_jobs":[{"tool":"shop__refund"}],`, from("web:v1", "Well?"))),
			append(seenWaiting, "user: «*shop__refund*»Well?"),
		},
		{
			"a question to a colleague is no job", messages{writes("Hi"), calls("ask", "{}"), result(sent), paused, line(`"attempt":1,`, from("web:v1", "Well?"))},
			[]string{"user: Hi", "assistant: ask{}", "tool: *question*", waiting, "user: Well?"},
		},
		{
			"the resumed turn's memory replaces the first's",
			slices.Concat(messages{line(`"readers":"old",`, from("web:v1", "Hi"))}, asked[1:], messages{line(`"readers":"new",`, finished(made))}),
			[]string{"user: «new»Hi", refundCall, "tool: refunded"},
		},
	} {
		t.Run(c.name, func(t *testing.T) { check(t, render(c.said...), c.want...) })
	}
}

func TestWorkThatGoesOnSaysThatItsMailIsRepeated(t *testing.T) {
	asked := messages{writes("Hi"), refund, result(held), paused}
	got := chatstyle.Render(slices.Concat(asked, asked, messages{line("", finished(made))}), chatstyle.Options{Repeats: len(asked)})
	check(t, got, "user: Hi", refundCall, waits, waiting, "user: «*repeated*»Hi", refundCall, "tool: refunded")
}

func TestALateResultHasTheTime(t *testing.T) {
	asked := messages{line(`"now":"2031-03-04T09:00:00Z",`, from("web:v1", "Hi")), refund, result(held), paused}
	for now, want := range map[string]string{"09:59": "tool: refunded", "10:01": "tool: «*10:01*»refunded"} {
		check(t, render(append(asked, line(`"now":"2031-03-04T`+now+`:00Z",`, finished(made)))...)[2:], want)
	}
}

func TestAnApprovedQuestionDoesNotWaitOnceItIsAnswered(t *testing.T) {
	const args = `{"to":"bob","question":"Why is that so?"}`
	answer := func(mailType, sender, question string) llm.ChatMessage {
		return line("", `{"type":"`+mailType+`","sender":"`+sender+`","data":{"question":"`+question+`","reply":"So."}}`)
	}
	right := answer("a2a_message", "bob", "Why is that so?")
	for _, c := range []struct {
		tool string
		then messages
		want string
	}{
		{"ask", messages{right}, "tool: *question is sent*"},
		{"ask", messages{answer("a2a_message", "bob", "Why … so?")}, "tool: *question is sent*"},
		{"ask", messages{answer("a2a_message", "bob", "How?")}, waits},
		{"ask", messages{answer("a2a_message", "bob", "")}, waits},
		{"ask", messages{answer("a2a_message", "eve", "Why is that so?")}, waits},
		{"ask", messages{answer("external_notification", "bob", "Why is that so?")}, waits},
		{"ask", messages{writes("Well?"), says("Soon."), right}, waits}, // as that turn has read it
		{"send", messages{right}, waits},
	} {
		check(t, render(append(messages{writes("Hi"), calls(c.tool, args), result(held), paused}, c.then...)...)[2:3], c.want)
	}
}

func TestFilesAndImagesComeWithAnOutcome(t *testing.T) {
	const png = "iVBORw0KGgoAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
	resume := line("", `{"attachments":[{"name":"late.txt"}],`+finished(approval(`"outcome":"made","value":{"content":[{"type":"image","data":"` + png + `"}]}`))[1:])
	resume.Files = []llm.File{{Name: "late.txt"}}
	asked := messages{writes("Hi"), refund, result(held), paused}
	for _, said := range []messages{append(asked, resume), append(asked, writes("Well?"), says("Soon."), resume)} {
		got := render(said...)
		mail, call, last := got[len(got)-3], got[len(got)-2], got[len(got)-1]
		if len(mail.Files) != 1 || len(last.Images) != 1 || last.CallID != call.Calls[0].ID || !matches(last, `tool: «*"late.txt"*»*image 1*`) {
			t.Errorf("got %+v", got)
		}
	}
}

func TestResumedWorkKeepsItsCallsAndNoStaleMemory(t *testing.T) {
	const (
		note   = `"attempt":1,"memory":{"notes":[{"text":"stale"}]},"readers":"For Slack.",`
		before = `"before":[{"tool":"shop__reship","outcome":"made","value":1}],`
		answer = `{"id":"a","type":"a2a_message","sender":"bob","data":{"question":"Well?","reply":"Yes"}}`
	)
	first := line(note+before, from("web:v1", "Hi"))
	check(t, render(first, refund, result(held), paused, line(`"attempt":1,"readers":"For Slack.",`, finished(made))),
		`user: «An earlier attempt*|- shop__reship: "1"|For Slack.»Hi`, refundCall, "tool: refunded")
	check(t, render(first, calls("ask", "{}"), result(sent), paused, line(`"attempt":1,`, answer)),
		`user: «An earlier attempt*|- shop__reship: "1"|For Slack.»Hi`, "assistant: ask{}", "tool: *", waiting, "user: «*bob*»Yes")
}
