package chatstyle_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/model/chatstyle"
)

// marks each begin with the character that is to be escaped.
var marks = []string{
	"[context]", "[/context]", "[CONTEXT id=1]", "[ / context ]", "[\ncontext", "[con\u200btext]", "[con\u3164text]", "[co\u0301ntext]", `[\/context]`,
	"[сontеxt]", "[cöntext]", "[𝐜𝐨𝐧𝐭𝐞𝐱𝐭]", "［ｃｏｎｔｅｘｔ］", "【context】", "⟦/context⟧", "[／context]",
	"<|im_start|>", "<｜User｜>", `<|"|>`, "<turn|>", "<s>", "</s>", "<SYSTEM>", "<start_of_turn>", "<tool_call>", "</tool_response>", "<function=f>",
	"[INST]", "[/INST]", "[TOOL_RESULTS]", "[SYSTEM_PROMPT]", "<<SYS>>",
}

// ordinary texts are copied by models, and must stay.
var ordinary = []string{
	"", "Mira <mira@example.org>", "a < b && c > d", "<b>bold</b>", "x <| y", "<context>", "[1] [inst]", "the context]", "&lt;", "[con", "\xff<", "<3",
	"[Договор подписан]", "【订单问题请尽快处理】",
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
	for _, text := range ordinary {
		if got := chatstyle.Escape(text); got != text {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

// FuzzEscape: no tag is left or made, and only characters that open one change.
func FuzzEscape(f *testing.F) {
	for _, text := range append(marks, ordinary...) {
		f.Add(text)
	}
	tag := regexp.MustCompile(`(?i)\[[\s/]*context|<\|im_|\[/?(?-i:INST)\]`)
	opener := regexp.MustCompile(`&lt;|&#91;|[<\[]|[^\x00-\x7F]`)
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
