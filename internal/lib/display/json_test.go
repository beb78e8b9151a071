package display_test

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/display"
)

// FuzzJSONWriter: wherever the writes are split, the JSON says the same and has nothing that a terminal obeys.
func FuzzJSONWriter(f *testing.F) {
	for split := range uint(12) {
		f.Add("\u009b\u202e\U000e0041 é\x7f\\\u2066", split)
	}
	f.Fuzz(func(t *testing.T, text string, split uint) {
		raw, _ := json.Marshal(text)
		var out strings.Builder
		w, at := display.JSONWriter(&out), split%uint(len(raw))
		w.Write(raw[:at])
		w.Write(raw[at:])
		var got string
		if err := json.Unmarshal([]byte(out.String()), &got); err != nil || utf8.ValidString(text) && got != text {
			t.Errorf("%s is read as %q, %v", out.String(), got, err)
		}
		if strings.ContainsAny(out.String(), "\u009b\u202e\U000e0041\x7f\u2066") || strings.Contains(text, "é") != strings.Contains(out.String(), "é") {
			t.Errorf("got %q", out.String())
		}
	})
}
