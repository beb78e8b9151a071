package mirror

import (
	"regexp"
	"slices"
	"testing"
)

func FuzzReview(f *testing.F) {
	wellFormed := regexp.MustCompile("^(Warning: [a-z ,]+:\n(- `[^`\n]*` in [^\n]*\n){1,10}(- and more\n)?\n){0,3}\n?\n?$")
	f.Add([]byte("\nauthor A `<a@b> 1 +0000\ncommitter \xff\n\n    Fixes\n    #2\n"), uint8(3))

	f.Fuzz(func(t *testing.T, commit []byte, piece uint8) {
		var inPieces, whole review
		output := slices.Concat([]byte("0123456789abcdef\n"), commit, []byte{0})
		w := splitter{each: inPieces.add}
		for p := range slices.Chunk(output, int(piece)+1) {
			w.Write(p)
		}

		(&splitter{each: whole.add}).Write(output)
		if got := whole.warning(); got != inPieces.warning() || (!slices.Contains(commit, 0) && !wellFormed.MatchString(got+"\n\n")) {
			t.Errorf("got %q, and in pieces %q", got, inPieces.warning())
		}
	})
}
