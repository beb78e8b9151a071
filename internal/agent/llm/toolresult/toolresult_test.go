package toolresult_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm/toolresult"
)

func TestTooLargeAnImageIsLeftOut(t *testing.T) {
	for size, want := range map[int]int{100: 1, 8 << 20: 0} {
		encoded, _ := json.Marshal(append([]byte("\x89PNG\r\n\x1a\n"), make([]byte, size)...))
		text, images := toolresult.SplitBinary(fmt.Appendf(nil, `{"content":[{"type":"image","data":%s}]}`, encoded))
		if len(images) != want || len(text) > 200 {
			t.Errorf("an image of %d bytes leaves %d images and %d bytes of text", size, len(images), len(text))
		}
	}
}

func TestOnlyImagesThatAModelTakesAreShown(t *testing.T) {
	part := func(kind string, n int) string {
		encoded, _ := json.Marshal(fmt.Appendf(nil, "%s%040d", kind, n))
		return fmt.Sprintf(`{"type":"image","data":%s}`, encoded)
	}
	const png = "\x89PNG\r\n\x1a\n"
	var many []string
	for n := range toolresult.MaxImages + 1 {
		many = append(many, part(png, n))
	}
	for name, c := range map[string]struct {
		parts         []string
		images, notes int
	}{
		"one twice":    {[]string{part(png, 1), part(png, 1)}, 1, 0},
		"too many":     {many, toolresult.MaxImages, 1},
		"a bitmap":     {[]string{part("BM", 1)}, 0, 1},
		"data as JSON": {[]string{`{"type":"table","data":["a long list of values","and not binary data"]}`}, 0, 0},
	} {
		text, images := toolresult.SplitBinary([]byte(`{"content":[` + strings.Join(c.parts, ",") + `]}`))
		if len(images) != c.images || strings.Count(text, "cannot see") != c.notes {
			t.Errorf("%s: %d images, and %s", name, len(images), text)
		}
	}
}

var results = []struct{ result, want string }{
	{`{"content":[{"type":"text","text":"{\"a\": \"\u003cb\u003e\"}"}]}`, `{"a": "<b>"}`},
	{`{"content":[{"type":"text","text":"One"},{"type":"text","text":" "},{"text":"Two","type":"text"}],"structuredContent":{"n":2}}`, "One\nTwo"},
	{`{"content":[],"structuredContent":{"n":9007199254740993}}`, `{"n":9007199254740993}`},
	{`{"content":[{"type":"text","text":""}],"structuredContent":{"n":1}}`, `{"n":1}`},
	{`{"content":[{"type":"image","data":"[image 1 of this result]"}],"structuredContent":{"n":1}}`, "[image 1 of this result]\n" + `{"n":1}`},
	{`{"content":[{"type":"resource","resource":{"uri":"file:///a","text":"Hello"}},{"type":"resource","resource":{"uri":"b","blob":"[note]"}}]}`, "file:///a:\nHello\nb:\n[note]"},
	{`{"content":[{"type":"resource_link","uri":"file:///a","name":"A","description":"The first."}]}`, "A (file:///a) The first."},
	{`{"content":[{"type":"table","rows":[1]},7]}`, `{"type":"table","rows":[1]}` + "\n7"},
	{`{"content":[{"text":"Cut"},{"rows":1},{"type":"table","text":"T"}]}`, "Cut\n" + `{"rows":1}` + "\n" + `{"type":"table","text":"T"}`},
	{`{"content":[]}`, ""},
}

func TestText(t *testing.T) {
	for _, c := range results {
		if got, ok := toolresult.Text([]byte(c.result)); got != c.want || !ok {
			t.Errorf("Text(%s) = %q, %t; want %q", c.result, got, ok, c.want)
		}
	}
	for _, other := range []string{``, `error: no`, `{"content":"a page"}`, `{"id":1}`, `[]`} {
		if got, ok := toolresult.Text([]byte(other)); ok {
			t.Errorf("%s is taken for an envelope around %q", other, got)
		}
	}
}

func FuzzText(f *testing.F) {
	for _, c := range results {
		f.Add(c.result)
	}
	f.Fuzz(func(t *testing.T, text string) {
		toolresult.Text([]byte(text))
		text = string([]rune(text))
		wrapped, _ := json.Marshal(map[string]any{"content": []any{map[string]string{"type": "text", "text": text}}})
		if got, _ := toolresult.Text(wrapped); got != text && strings.TrimSpace(text) != "" {
			t.Errorf("%q comes back as %q", text, got)
		}
	})
}
