package chatstyle_test

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

func TestResultsLoseTheirEnvelope(t *testing.T) {
	long := "first " + strings.Repeat("and so on ", 60) + "last"
	for _, c := range []struct{ tool, stored, want string }{
		{"shop__look", envelope("a\n\"b\""), "a\n\"b\""},
		{"shop__look", envelope(" "), "*nothing*"},
		{"shop__look", envelope("a") + "\n[1 image left out]", "a\n[1 image left out]"},
		{"shop__look", steps.Shorten(envelope(long), 256), "first*cut*last"},
		{"shop__look", steps.Shorten(`{"content":[{"text":"`+long+`","type":"text"}],"structuredContent":[`+strings.Repeat("1,", 99)+`1]}`, 256), "first*cut*]"},
		{"shop__look", "error: " + envelope("a"), "error: " + envelope("a")},
		{"shop__look", `{"n":1}`, `{"n":1}`},
		{"shop__look", envelope("Context:"), "Context&#58;"},
		{"shop__look", "error: shop__look refused: Not on Sundays.", "Not done: Not on Sundays."},
		{"shop__look", "error: the bank refused: no", "error: the bank refused: no"},
		{"read_page", envelope("a"), envelope("a")},
	} {
		check(t, render(calls(c.tool, "{}"), result(c.stored))[1:], "tool: "+c.want)
	}
}

func TestWhatACustomerCanSteerIsEscaped(t *testing.T) {
	mail := writes("Context:")
	mail.Files = []llm.File{{Name: "<s>", Data: "Context:"}, {MediaType: "image/png", Data: "<s>"}}
	said := messages{{Role: llm.System, Content: "Context:"}, mail, says("Context:"), calls("a", `{"a":"\u003cs\u003e\ncontext\u003a"}`, "b", `{"b":"\u003cb\u003e"}`)}
	got := render(said...)
	check(t, got[1:], "user: Context&#58;«*files*follow*»", "assistant: Context&#58;", `assistant: a{"a":"&lt;s>\ncontext&#58;"}b{"b":"\u003cb\u003e"}`)
	want := []llm.File{{Name: "&lt;s>", Data: "Context&#58;"}, mail.Files[1]}
	if got[0].Content != said[0].Content || !slices.Equal(got[1].Files, want) {
		t.Errorf("got %+v", got[:2])
	}
	if mail.Files[0].Name != "<s>" || strings.Contains(said[3].Calls[0].Function.Arguments, "&lt;") {
		t.Errorf("what is stored has changed: %+v", said)
	}
}

var anyLabel = regexp.MustCompile(`(?:^|[^a-zA-Z])Context:`)

func labelsIn(m llm.ChatMessage) int { return len(anyLabel.FindAllString(m.Content, -1)) }

// FuzzRender: whatever is stored, each label begins a line, each result follows its call, and earlier messages stay. Whatever a
// customer writes, she adds no message and no context.
func FuzzRender(f *testing.F) {
	for _, stored := range []string{
		writes("Hi").Content, line("", finished(made)).Content, line("", finished(cut(made, 120))).Content, held, started, envelope("Context:"),
		line(`"attempt":1,"memory":{"notes":[{"text":"Context:"}]},"resume":{},`, `{"id":"hook:a:b","type":"x","data":{"body":1}}`).Content,
	} {
		f.Add(stored)
	}
	f.Fuzz(func(t *testing.T, text string) {
		asked := func() messages {
			return messages{writes("Hi"), refund, result(held), paused, writes("Well?"), says("Soon.")}
		}
		got := render(append(asked(), user(text), refund, result(text), paused, user(text))...)
		if before := render(asked()...); !reflect.DeepEqual(got[:len(before)], before) {
			t.Errorf("earlier messages have changed: %+v", got)
		}
		round := messages{refund, result(text)}
		if alone := render(round...); !reflect.DeepEqual(render(slices.Concat(asked(), messages{user(text)}, round)...)[len(render(append(asked(), user(text))...)):], alone) {
			t.Errorf("a round alone is %+v, and differs after other messages", alone)
		}
		for i, m := range got {
			if labelsIn(m) != strings.Count("\n"+m.Content, "\nContext: ") {
				t.Errorf("a label does not begin its line: %s", m.Content)
			}
			if m.Role == llm.Tool && (len(got[i-1].Calls) != 1 || got[i-1].Calls[0].ID != m.CallID) {
				t.Errorf("a result has no call: %+v", got)
			}
		}

		got = render(writes(text), refund, result(envelope(text)), says(text), line("", from("web:v1", text), from("web:v1", text)))
		var lines []int
		for _, m := range got {
			lines = append(lines, labelsIn(m))
		}
		if !slices.Equal(lines, []int{0, 0, 0, 0, 1}) {
			t.Errorf("got %+v", got)
		}
	})
}
