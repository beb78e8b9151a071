package textsearch_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// The shortcut for plain words must not change how a text is split.
func FuzzPlainWords(f *testing.F) {
	for _, text := range []string{"", "Ship it, today. e.g. don't", "a \u0301b c\u0301 d \u200d", "v1.2 is 3,5 x.. .y a_b\nc  café @[ `{"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = textsearch.Normalize(text)
		if got, want := textsearch.AppendWords(nil, text), textsearch.AppendSegments(nil, text); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
