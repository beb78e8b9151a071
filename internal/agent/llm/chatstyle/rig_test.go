package chatstyle_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

type messages = []llm.ChatMessage

// What nodes store for the calls of a round that ends its turn.
const (
	stopNow   = "Stop now: this turn is over, and a new one brings the result. Your reply is handed to it as resume.state."
	held      = "error: approval required: job-1a waits for a person, and makes this call if they approve. " + stopNow
	heldAgain = "error: approval required (too much): job-1a has this call already, and makes it once if a person approves. " + stopNow
	started   = `{"id":"job-1a","next":"` + stopNow + `"}`
	sent      = `{"id":"9c","next":"Stop now: this turn is over. The answer comes in a new one."}`
	tooLate   = "error: send refused: this turn is suspended on a job, and is over: stop now"
)

var paused = says(chatstyle.Paused)

func encoded(v any) string {
	text, err := plainjson.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// cut returns a value as a history keeps it.
func cut(value string, limit int) string {
	text, _ := json.Marshal(map[string]string{"shortened": steps.Shorten(value, limit)})
	return string(text)
}

func envelope(text string) string {
	return `{"content":[{"type":"text","text":` + encoded(text) + `}]}`
}

func user(content string) llm.ChatMessage {
	return llm.ChatMessage{Role: llm.User, Content: content}
}

// line returns a turn line with further keys, each of which ends in a comma.
func line(keys string, mail ...string) llm.ChatMessage {
	return user(`{"type":"turn",` + keys + `"events":[` + strings.Join(mail, ",") + "]}\n")
}

func from(sender, text string) string {
	return `{"id":` + encoded("m-"+text) + `,"type":"external_notification","sender":"` + sender + `","data":{"text":` + encoded(text) + `}}`
}

// writes returns the turn line of a visitor's message.
func writes(text string) llm.ChatMessage { return line("", from("web:v1", text)) }

func finished(data string) string {
	return `{"id":"job-1a.finished","type":"job_finished","sender":"web:v1","data":` + data + `}`
}

// approval returns the data of an approval's outcome, whose keys are sorted.
func approval(outcome string) string {
	return `{"args":{"eur":5},"by":"ada","job":"job-1a","kind":"approval",` + outcome + `,"tool":"shop__refund"}`
}

var made = approval(`"outcome":"made","value":` + envelope("refunded"))

func says(text string) llm.ChatMessage {
	return llm.ChatMessage{Role: llm.Assistant, Content: text}
}

// calls takes names and arguments in turn. All calls have one id, as with some endpoints.
func calls(all ...string) llm.ChatMessage {
	m := says("")
	for ; len(all) > 0; all = all[2:] {
		c := llm.FunctionCall{ID: "call_0"}
		c.Function.Name, c.Function.Arguments = all[0], all[1]
		m.Calls = append(m.Calls, c)
	}
	return m
}

var refund = calls("shop__refund", `{"eur":5}`)

func result(content string) llm.ChatMessage {
	return llm.ChatMessage{Role: llm.Tool, CallID: "call_0", Content: content}
}

var contexts = regexp.MustCompile(`(?m)\s*(?:^Context: .*\n?)+\n?`)

// show returns a message with its context as «line|line».
func show(m llm.ChatMessage) string {
	text := m.Role + ": " + contexts.ReplaceAllStringFunc(m.Content, func(lines string) string {
		return "«" + strings.NewReplacer("Context: ", "", "\n", "|").Replace(strings.TrimSpace(lines)) + "»"
	})
	for _, c := range m.Calls {
		text += c.Function.Name + c.Function.Arguments
	}
	return text
}

// matches reports whether a message fits a pattern, in which * stands for any text that neither enters nor leaves a context.
func matches(m llm.ChatMessage, pattern string) bool {
	return regexp.MustCompile(`(?i)^` + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, `[^«»]*`) + `$`).MatchString(show(m))
}

// check compares messages with a pattern for each; see matches.
func check(t *testing.T, got messages, want ...string) {
	t.Helper()
	ok := len(got) == len(want)
	var shown []string
	for i, m := range got {
		ok, shown = ok && matches(m, want[i]), append(shown, show(m))
	}
	if !ok {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(shown, "\n"), strings.Join(want, "\n"))
	}
}

func render(said ...llm.ChatMessage) messages { return chatstyle.Render(said, chatstyle.Options{}) }
