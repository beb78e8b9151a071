package modeltext_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/internal/agent/llm/modeltext"
)

var sieveTools = []modeltext.Tool{
	{Name: "shop__refund", Schema: map[string]any{"properties": map[string]any{"order": true}}},
	{Name: "send", Schema: map[string]any{"properties": map[string]any{"to": true}}},
}

// sift returns all that was ever shown of the pieces, and what is shown after the last.
func sift(s *modeltext.Sieve, pieces []string) (ever, now string) {
	for _, piece := range pieces {
		text, reset := s.Add(piece)
		if reset {
			now = ""
		}
		ever, now = ever+text, now+text
	}
	return ever, now
}

func split(t *rapid.T, text string) (pieces []string) {
	most := rapid.SampledFrom([]int{1, 3, 12, 200}).Draw(t, "most")
	for runes := []rune(text); len(runes) > 0; {
		n := min(len(runes), rapid.IntRange(1, most).Draw(t, "runes"))
		pieces, runes = append(pieces, string(runes[:n])), runes[n:]
	}
	return pieces
}

func TestSieveShowsNoReasoningHoweverItIsSplit(t *testing.T) {
	answers := []string{
		"<think>§ is due.</think>\n\nYour order left today.",
		"\n <THINK >§</Think>Your order left today.",
		"<seed:think>§</seed:think>Your order left today.",
		"Your order <think> the § is due.</think>left today.",
		"<think>§</think><thinking>§</thinking> Your order left today.",
		"[THINK]§[/THINK]Your order left today.",
		"◁think▷§◁/think▷Your order left today.",
		"<|channel>thought §<channel|>Your order left today.",
		"<|START_THINKING|>§<|END_THINKING|>Your order left today.",
		"<|begin_of_thought|>§<|end_of_thought|>Your order left today.",
		"<|think|>§<|end|>Your order left today.",
		"<|channel|>analysis<|message|>§<|end|><|start|>assistant<|channel|>final<|message|>Your order left today.",
		"analysisWe § it.assistantfinalYour order left today.",
		"Here is my thought process: §. Here is my response: Your order left today.",
		"Here are my reasoning steps:\n§\n[BEGIN FINAL RESPONSE]\nYour order left today.",
		"<reasoning>§</reasoning>Your order left today.",
		"<think>" + strings.Repeat("§ ", 200) + "</think>Your order left today.",
	}
	rapid.Check(t, func(t *rapid.T) {
		for _, answer := range answers {
			if ever, now := sift(modeltext.NewSieve(sieveTools, false), split(t, answer)); ever != "Your order left today." || now != ever {
				t.Fatalf("%q shows %q, and in the end %q", answer, ever, now)
			}
		}
		for _, answer := range []string{"<think>I end with the mark </think> and § follows.</think>Done.", "<think>§ never ends"} {
			if ever, _ := sift(modeltext.NewSieve(sieveTools, false), split(t, answer)); strings.Contains(ever, "§") {
				t.Fatalf("%q shows %q", answer, ever)
			}
		}
	})
}

func TestSieveWithAMarkThatTheTemplateOpened(t *testing.T) {
	const answer = "The § is due.\n</think>\n\nYour order left today."
	if !modeltext.BeginsThinking(answer) || modeltext.BeginsThinking("<think>a</think>b") || modeltext.BeginsThinking("End it with `</think>` then.") {
		t.Error("BeginsThinking takes the wrong answers")
	}
	rapid.Check(t, func(t *rapid.T) {
		if _, now := sift(modeltext.NewSieve(nil, false), split(t, answer)); now != "Your order left today." {
			t.Fatalf("unexpected, it leaves %q", now)
		}
		if ever, _ := sift(modeltext.NewSieve(nil, true), split(t, answer)); ever != "Your order left today." {
			t.Fatalf("expected, it shows %q", ever)
		}
	})
}

func TestSieveShowsNoCallWrittenAsText(t *testing.T) {
	calls := []string{
		`<tool_call>{"name":"shop__refund","arguments":{"order":"§"}}</tool_call>`,
		`{"name": "shop__refund", "arguments": {"order": "§"}}`,
		"```json\n{\n\n  \"arguments\": {\"order\": \"§\"},\n\n  \"name\": \"refund\"\n}\n```",
		`[TOOL_CALLS]shop__refund[ARGS]{"order":"§"}`,
		`shop__refund(order="§")`,
		`[send(to="§")]`,
		`<function=shop__refund><parameter=order>§</parameter></function>`,
		`<invoke name="shop__refund"><parameter name="order">§</parameter></invoke>`,
		`<shop__refund><order>§</order></shop__refund>`,
		"Action: shop__refund\nAction Input: §",
		`Calling tool shop__refund with arguments: {"order":"§"}`,
		"```tool_code\nprint(default_api.send(to='§'))\n```",
		`<|channel|>commentary to=functions.shop__refund <|message|>§`,
		"✿FUNCTION✿: shop__refund\n✿ARGS✿: §",
	}
	rapid.Check(t, func(t *rapid.T) {
		for _, call := range calls {
			answer := rapid.SampledFrom([]string{"", "I will do that.\n", "<think>a</think>"}).Draw(t, "before") + call + "\n\n§ is done.\n\n"
			if !modeltext.HasCall(modeltext.WithoutThoughts(answer), sieveTools, given("")) {
				t.Fatalf("%q is no call", answer)
			}
			if ever, _ := sift(modeltext.NewSieve(sieveTools, false), split(t, answer)); strings.Contains(ever, "§") {
				t.Fatalf("%q shows %q", answer, ever)
			}
		}
	})
}

func TestSieveDoesNotDelayProse(t *testing.T) {
	s := modeltext.NewSieve(sieveTools, false)
	for _, piece := range []string{"Hello", ", Ada", " (order", " 7).", " I send", " it:", " 3 < 5!", "\n\n", "See [the page]", "(https://a.example)."} {
		if text, reset := s.Add(piece); text != piece || reset {
			t.Errorf("%q shows %q, reset %t", piece, text, reset)
		}
	}
	const data = "It is:\n{\"order\": 7,\n\n\"paid\": true}\n\nThat is all."
	if _, now := sift(modeltext.NewSieve(sieveTools, false), strings.Split(data, "")); now != data {
		t.Errorf("JSON that is no call shows %q", now)
	}
}

// FuzzSieve: whatever was held back or shown in error, Finish leaves the reply.
func FuzzSieve(f *testing.F) {
	for _, seed := range []string{"Use <think> tags.", "<think>a</think><answer>b</answer>", "a</think>bcd</think>efg", "x {\"a\"\n\n}\n\n`", "é<|im_end|>"} {
		f.Add(seed, uint8(0))
		f.Add(seed, uint8(4))
	}
	f.Fuzz(func(t *testing.T, answer string, size uint8) {
		if !utf8.ValidString(answer) {
			return
		}
		var pieces []string
		for runes := []rune(answer); len(runes) > 0; {
			n := min(len(runes), int(size)+1)
			pieces, runes = append(pieces, string(runes[:n])), runes[n:]
		}
		s, reply := modeltext.NewSieve(sieveTools, false), modeltext.WithoutThoughts(answer)
		ever, now := sift(s, pieces)
		rest, reset := s.Finish(reply)
		if reset {
			now = ""
		}
		if strings.TrimSpace(now+rest) != strings.TrimSpace(reply) || !utf8.ValidString(ever) {
			t.Errorf("%q ends as %q, want %q", answer, now+rest, reply)
		}
	})
}

// BenchmarkSieve is what one token of prose costs, watched or not.
func BenchmarkSieve(b *testing.B) {
	s := modeltext.NewSieve(sieveTools, false)
	for b.Loop() {
		s.Add(" order")
	}
}
