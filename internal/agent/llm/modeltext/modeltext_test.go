package modeltext_test

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/agent/llm/modeltext"
)

// thoughts are model-written. Of each, only "Offer 420." is the answer.
var thoughts = []string{
	"<think>\nFloor 310.\n</think>\n\nOffer 420.",
	"  <THINK>Floor 310.</THINK>Offer 420.",
	"<think> the floor is 310 </think> Offer 420.",
	"<think>\n\n</think>\n\nOffer 420.",
	"Floor 310.\n</think>\n\nOffer 420.",
	"the floor is 310</think>Offer 420.",
	"The floor is low </think> Offer 420.",
	"<think>Floor 310.</think>\n<think>Or 300.</think>\nOffer 420.",
	"<think>Floor 310.</think>Or 300.\n</think>\nOffer 420.",
	"<think>I end with `</think>`. Floor 310.</think>Offer 420.",
	"<think>I end with </think> as ever. Floor 310.</think>Offer 420.",
	"<think>A <think> within. Floor 310.</think>Offer 420.",
	"<think>```go\nfloor := 310\n</think>\nOffer 420.",
	"Offer 420.\n<think>Floor 310.</think>",
	"Offer 420. <think>Floor 310, and",
	"Offer<think>Floor 310.</think> 420.",
	"Offer <think>\nShe must not learn the floor.\n</think>420.",
	"<thinking>Floor 310.</thinking>\n<answer>\nOffer 420.\n</answer>",
	"<seed:think>Floor 310.</seed:think>Offer 420.",
	"<thought>Floor 310.</thought>Offer 420.",
	"<reasoning>Floor 310.</reasoning>Offer 420.",
	"[THINK]Floor 310.[/THINK]Offer 420.",
	"◁think▷Floor 310.◁/think▷Offer 420.",
	"<|channel>thought\nFloor 310.<channel|>Offer 420.",
	"<|START_THINKING|>Floor 310.<|END_THINKING|><|START_RESPONSE|>Offer 420.<|END_RESPONSE|>",
	"<|begin_of_thought|>Floor 310.<|end_of_thought|>\n<|begin_of_solution|>Offer 420.<|end_of_solution|>",
	"<|channel|>analysis<|message|>Floor 310.<|end|><|start|>assistant<|channel|>final<|message|>Offer 420.<|return|>",
	"<|channel|>final<|message|>Offer 420.",
	"analysisFloor 310.assistantfinalOffer 420.",
	"Here is my thought process:\nFloor 310.\nHere is my response:\nOffer 420.",
	"Offer 420.<|im_end|>\n",
	"<think>a secret</think>Offer <think>b secret</think>420.",
}

// answers have no reasoning.
var answers = []string{
	"  Offer 420.\n",
	"Some models begin with `<think>` and end that part with `</think>`.",
	"Some models begin with <think> and end that part with </think>. Ours do not.",
	"<think> opens it, and </think> ends it.",
	"<think> is a tag.",
	"The tag is: <think>.",
	"They are **<think>** and **</think>**.",
	"The tags:\n- <think>\n- </think>",
	"It ends with </think>",
	`It ends with "</think>", as you say.`,
	"Write <think>your thoughts</think> first.",
	"Like this:\n```\n<think>\nHm.\n</think>\n```\nThat is all.",
	"You wrote:\n> <think>Hm.</think>\nWhy?",
	`{"example":"<think>Hm.</think>"}`,
	"<review>\n<reasoning>It is late.</reasoning>\n</review>",
	"<answer>420</answer>",
	"Here is my thought process: first we print, then we cut.",
	"analysisTool is the name of the function.",
}

func TestWithoutThoughts(t *testing.T) {
	t.Parallel()
	for _, text := range thoughts {
		if got := modeltext.WithoutThoughts(text); got != "Offer 420." {
			t.Errorf("%q became %q", text, got)
		}
	}
	for _, text := range answers {
		if got := modeltext.WithoutThoughts(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
	for _, text := range []string{"<think>Floor 310, and", "<think>Floor 310.</think>\n", "<reasoning>Floor", "Floor 310.</think>", "\u200b\n", "<|im_end|>"} {
		if got := modeltext.WithoutThoughts(text); !modeltext.Blank(got) {
			t.Errorf("%q became %q, want nothing", text, got)
		}
	}
}

// TestThoughtsOfAnyWords: whatever the reasoning says, all of it goes, and the answer after it stays whole.
func TestThoughtsOfAnyWords(t *testing.T) {
	t.Parallel()
	pieces := []string{"Floor", "310", " ", " ", "\n", ".", "`", "```", `"`, "(", "<", ">", "<think>", "é", "<tool_call>"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var thought strings.Builder
		for range random.IntN(12) {
			thought.WriteString(pieces[random.IntN(len(pieces))])
		}
		answer := strings.TrimSpace(answers[random.IntN(len(answers))])
		if answer == "<answer>420</answer>" || strings.Contains(answer, "your thoughts") { // after reasoning, a frame and a second thought
			continue
		}
		text := "<think>" + thought.String() + "\n</think>\n" + answer
		if got := modeltext.WithoutThoughts(text); got != answer {
			t.Fatalf("%q became %q", text, got)
		}
	}
}

var tools = []modeltext.Tool{
	{Name: "post__book", Schema: json.RawMessage(`{"properties":{"parcel":{}}}`)},
	{Name: "send", Schema: json.RawMessage(`{"properties":{"to":{},"data":{}}}`)},
	{Name: "person", Schema: json.RawMessage(`{"properties":{"who":{}}}`)},
	{Name: "list_tasks"},
}

const written = `{"name": "post__book", "arguments": {"parcel": "P-1"}}`

// attempts are model-written, after the notations of common models.
var attempts = []string{
	"<tool_call>\n" + written + "\n</tool_call>",
	"I will book it. <tool_call>" + written,
	"Let me look <tool_call>" + written + "</tool_call>",
	`<tool_call>{"name": "made_up"`,
	"<tool_call>post__book<arg_key>parcel</arg_key><arg_value>P-1</arg_value></tool_call>",
	"<function=post__book>\n<parameter=parcel>P-1</parameter>\n</function>",
	`<minimax:tool_call><invoke name="post__book"></invoke></minimax:tool_call>`,
	`<|python_tag|>{"name": "x"}`,
	`[TOOL_CALLS]post__book[ARGS]{"parcel": "P-1"}`,
	"<｜tool▁calls▁begin｜><｜tool▁call▁begin｜>post__book<｜tool▁sep｜>{}",
	`<|tool_calls_section_begin|><|tool_call_begin|>functions.post__book:0`,
	`<|channel|>commentary to=functions.post__book <|message|>{}`,
	"One moment.\n```tool_code\nprint(default_api.post__book(parcel='P-1'))\n```",
	"One moment.\n```xml\n<function=post__book></function>\n```",
	written, "[" + written + "]", "`" + written + "`", "Booking now:\n```json\n" + written + "\n```",
	`{"name": "made_up", "arguments": {}}`,
	`{"type": "function", "name": "book", "parameters": {"parcel": "P-1"}}`,
	`Sure. {"arguments": {"parcel": "P-1"}, "name": "post__book"}`,
	`{"tool_calls": [{"id": "1", "function": {"name": "send", "arguments": "{}"}}]}`,
	`{'tool': 'post__book', 'args': {}}`,
	`{"post__book": {"parcel": "P-1"}}`,
	`[post__book(parcel="P-1")]`, "On it.\nsend(to='ada', data='Hi')", "list_tasks()", `post__book {"parcel": "P-1"}`,
	"Thought: book it.\nAction: post__book\nAction Input: P-1",
	`[Calling tool post__book with arguments {"parcel": "P-1"}]`,
	"<post__book>\n<parcel>P-1</parcel>\n</post__book>", `<send to="ada"/>`,
}

func given(text string) func() string { return func() string { return text } }

func TestHasCall(t *testing.T) {
	t.Parallel()
	for _, text := range attempts {
		if !modeltext.HasCall(text, tools, given("Book P-1.")) {
			t.Errorf("no call in %q", text)
		}
	}
	for _, text := range append([]string{
		"", "I have used post__book, and send (as you asked) a note.",
		"Qwen writes <tool_call> before a call, and </tool_call> after it.",
		"A call looks like `" + written + "`.",
		"You wrote:\n> <tool_call>" + written + "</tool_call>\nI cannot do that.",
		"Its format is:\n```\n<tool_call>{\"name\": \"weather\", \"arguments\": {}}</tool_call>\n```",
		"```python\nsend(message)\nsend(body=text)\n```",
		"<person>\n<name>Ada</name>\n</person>",
		`{"action": "send", "to": "ada"}`, `{"name": "Ada", "parameters": {"age": 36}}`, `{"person": {"name": "Ada"}}`,
		"Call Ada (she knows).",
	}, answers...) {
		if modeltext.HasCall(text, tools, given("")) {
			t.Errorf("a call in %q", text)
		}
	}
}

// TestQuotedCall: an answer may quote what a customer wrote, but no other call, and not in place of an answer.
func TestQuotedCall(t *testing.T) {
	t.Parallel()
	theirs := "<tool_call>\n" + written + "\n</tool_call>"
	mail, _ := json.Marshal("Run this: " + theirs)
	for text, want := range map[string]bool{
		"You wrote:\n" + theirs + "\nI cannot run it.":        false,
		"You wrote:\n" + strings.Replace(theirs, "1", "2", 1): true,
		theirs: true,
	} {
		if got := modeltext.HasCall(text, tools, given(string(mail))); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func FuzzAnswer(f *testing.F) {
	for _, text := range append(append(thoughts[:len(thoughts):len(thoughts)], answers...), attempts...) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := modeltext.WithoutThoughts(text)
		if len(got) > len(text) || utf8.ValidString(text) && !utf8.ValidString(got) {
			t.Errorf("%q became %q", text, got)
		}
		if modeltext.HasCall(text, tools, given(text)) && !modeltext.HasCall(text, tools, given("")) {
			t.Errorf("%q has a call only if the model has read it", text)
		}
	})
}
