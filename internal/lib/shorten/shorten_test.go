package shorten_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

func TestCutsAndMarks(t *testing.T) {
	for i, c := range []struct{ got, want string }{
		{shorten.Bytes("größe", 7, "…"), "größe"},
		{shorten.Bytes("größe", 5, "…"), "grö…"},
		{shorten.Bytes("größe", -1, ""), ""},
		{shorten.Bytes("é\x80\x80\x80", 3, ""), "é\x80"},
		{shorten.FitBytes("größe", 7), "größe"},
		{shorten.FitBytes("größe", 6), "gr…"},
		{shorten.LastBytes("größe", 8), "größe"},
		{shorten.LastBytes("größe", 4), "ße"},
		{shorten.LastBytes("größe", -1), ""},
		{shorten.Middle("a\xffgrößere", 5, " … ", 4), "agr … ere"},
		{shorten.Runes("größe", 5, "…"), "größe"},
		{shorten.Runes("größe", 4, "…"), "größ…"},
		{shorten.Runes("a\xffbc", 3, ""), "a\ufffdb"},
		{shorten.Runes("größe", -1, ""), ""},
		{shorten.FitRunes("größe", 5), "größe"},
		{shorten.FitRunes("größe", 4), "grö…"},
	} {
		if c.got != c.want {
			t.Errorf("case %d: got %q, want %q", i, c.got, c.want)
		}
	}
}

// FuzzKeepsAllThatFits compares each cut with one that is found by reading the text from its beginning.
func FuzzKeepsAllThatFits(f *testing.F) {
	pieces := []string{"a", "é", "…", "😀", "\ufffd", "\x80", "\xff", "\xe2\x80", "\xf0"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		var s strings.Builder
		for range random.IntN(12) {
			s.WriteString(pieces[random.IntN(len(pieces))])
		}
		f.Add(s.String())
	}
	f.Fuzz(func(t *testing.T, s string) {
		for limit := range min(len(s)+2, 64) {
			head, tail := "", ""
			for i := range s + "." {
				if i <= limit {
					head = s[:i]
				}
				if len(s)-i <= limit && tail == "" {
					tail = s[i:]
				}
			}
			if got := shorten.Bytes(s, limit, ""); got != head {
				t.Errorf("Bytes(%q, %d) = %q, want %q", s, limit, got, head)
			}
			if got := shorten.LastBytes(s, limit); got != tail {
				t.Errorf("LastBytes(%q, %d) = %q, want %q", s, limit, got, tail)
			}
			if runes, got := []rune(s), shorten.Runes(s, limit, "!"); len(runes) > limit && got != string(runes[:limit])+"!" || len(runes) <= limit && got != s {
				t.Errorf("Runes(%q, %d) = %q", s, limit, got)
			}
			if got := shorten.FitBytes(s, limit+3); len(got) > limit+3 || utf8.ValidString(s) && !utf8.ValidString(got) {
				t.Errorf("FitBytes(%q, %d) = %q", s, limit+3, got)
			}
			if got := shorten.FitRunes(s, limit+1); utf8.RuneCountInString(got) != min(utf8.RuneCountInString(s), limit+1) {
				t.Errorf("FitRunes(%q, %d) = %q", s, limit+1, got)
			}
		}
	})
}

func TestPiecesEndWhereAReaderWould(t *testing.T) {
	for text, want := range map[string]string{
		"one two\n\nthree\nfour five": "one two\n\n|three\nfour five",
		"a\n\none two. Three four":    "a\n\none two. |Three four",
		"üüüüüüüüüü":                  "üüüüüüü|üüü",
		"":                            "",
	} {
		if got := strings.Join(shorten.Pieces(text, 15), "|"); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
