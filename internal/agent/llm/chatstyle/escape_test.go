package chatstyle_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
)

// labels each end with the character that is to be escaped.
var labels = []string{
	"Context:", "CONTEXT :", "C o n\ntext:", "Con\u200btext:", "Con\u3164text:", "Co\u0301ntext:", "Сontеxt:", "Cöntext:", "𝐂𝐨𝐧𝐭𝐞𝐱𝐭:", "ｃｏｎｔｅｘｔ：",
	"**Context**:", "Context꞉", "\ncontext:", "\rcontext:", "\u2028context:",
	"a\n\ufe0fcontext:", "\u3164context:", `a\nContext:`, "1Context:", "Context˸", "COΝTEXT:", "Ꮯontext:", "Ⓒontext:",
}

// marks each begin with it.
var marks = []string{
	"<|im_start|>", "<｜User｜>", `<|"|>`, "<turn|>", "<s>", "</s>", "<SYSTEM>", "<start_of_turn>", "<tool_call>", "</tool_response>", "<function=f>",
	"[INST]", "[/INST]", "[TOOL_RESULTS]", "[SYSTEM_PROMPT]", "<<SYS>>", "[gMASK]", "[|user|]", "<seed:bos>", "<extra_id_1>", "<SPECIAL_10>",
}

// ordinary texts are copied by models, and must stay.
var ordinary = []string{
	"", "Mira <mira@example.org>", "a < b && c > d", "<b>bold</b>", "x <| y", "<context>", "[1] [inst]", "&lt;", "\xff<", "<3", "[Context](http://x)",
	"in this context: no", "build:\n  context: .", `{"Context":1}`, "Contexts:", "Договор:", "订单问题请尽快处理：", "é context: a", "securityContext:", "aContext:", "\tcontext:",
}

func TestEscape(t *testing.T) {
	for _, mark := range marks {
		want := "&#91;" + string([]rune(mark)[1:])
		if mark[0] == '<' {
			want = "&lt;" + mark[1:]
		}
		if got := chatstyle.Escape("ä < b " + mark + " b " + mark); got != "ä < b "+want+" b "+want {
			t.Errorf("%q becomes %q", mark, got)
		}
	}
	for _, label := range append(labels, "context:") {
		_, size := utf8.DecodeLastRuneInString(label)
		if got := chatstyle.Escape(label + " <s>"); got != label[:len(label)-size]+"&#58; &lt;s>" {
			t.Errorf("%q becomes %q", label, got)
		}
	}
	for _, text := range ordinary {
		if got := chatstyle.Escape(text); got != text {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

// FuzzEscape: no label or mark is left or made, and only their colons and brackets change.
func FuzzEscape(f *testing.F) {
	for _, text := range slices.Concat(labels, marks, ordinary) {
		f.Add(text)
	}
	tag := regexp.MustCompile(`(?:^|[^a-zA-Z])C(?i:ontext)\s*:|(?m:^context:)|<\|im_|\[/?INST\]`)
	opener := regexp.MustCompile(`&lt;|&#91;|&#58;|[<\[:]|[^\x00-\x7F]`)
	f.Fuzz(func(t *testing.T, text string) {
		got := chatstyle.Escape(text)
		if tag.MatchString(got) || opener.ReplaceAllString(got, "?") != opener.ReplaceAllString(text, "?") {
			t.Errorf("%q becomes %q", text, got)
		}
		if !strings.Contains(got, "&") && got != text {
			t.Errorf("%q becomes %q without an escape", text, got)
		}
	})
}
