package wrapper_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
)

func TestNamesFitTheirLimit(t *testing.T) {
	var deep, flat []string
	for i := range 100 {
		deep = append(deep, fmt.Sprintf("app/build/%d.js", i))
		flat = append(flat, fmt.Sprintf("%02d", i))
	}

	for want, paths := range map[string][]string{
		"`a\\x60\\n@b`, `ü`":                       {"ü", "a`\n@b"},
		"`app/build/`, `app/main.js`":              append(deep, "app/main.js"),
		"`00`, `01`, `02`, `03`, `04` and 95 more": flat,
	} {
		if got := wrapper.Names(paths, 30); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSearcherFindsATextThatIsSplit(t *testing.T) {
	const text = "say secret-one, not secret-tw"
	for size := 1; size <= len(text); size++ {
		found := wrapper.Search(slices.Collect(slices.Chunk([]byte(text), size)), "secret-two", "secret-one")
		if !slices.Equal(found, []string{"secret-one"}) {
			t.Errorf("in writes of %d bytes, it finds %q", size, found)
		}
	}
}

func FuzzParseIndex(f *testing.F) {
	f.Add("H 100644 a 0\tone\x00M 100644 b 1\ttwo\x00M 100644 c 3\ttwo\x00S 120000 d 0\ta\tb")
	f.Fuzz(func(t *testing.T, output string) {
		for path, exists := range wrapper.ParseIndex(output) {
			if quoted := wrapper.Code(path); !exists || strings.Count(quoted, "`") != 2 || strings.Contains(quoted, "\n") {
				t.Errorf("%s exists: %v", quoted, exists)
			}
		}
	})
}
