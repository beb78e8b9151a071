package runner_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/agent/runner"
)

func FuzzAbout(f *testing.F) {
	for field, want := range map[string]string{
		`{"version":"a1b2\n","instructions":"Help."}`: "a1b2|Help.", `{"version":1.10}`: "1.10|", `{"version":"1","instructions":[]}`: "1|",
		`{"version":{},"instructions":"Help."}`: "|Help.", `{"version":null}`: "|", `["ada"]`: "|",
	} {
		if version, instructions := runner.ParseAbout([]byte(field)); version+"|"+instructions != want {
			f.Errorf("%s: got %q and %q, want %s", field, version, instructions, want)
		}
		f.Add(field)
	}
	f.Add(`{"version":"` + strings.Repeat("é", 200) + `"}`)

	f.Fuzz(func(t *testing.T, field string) {
		version, _ := runner.ParseAbout([]byte(field))
		if len(version) > 128+len("…") || !utf8.ValidString(version) || strings.Contains(version, "\n") {
			t.Errorf("the version is %q", version)
		}
	})
}
