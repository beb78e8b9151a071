package turn_test

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/turn"
)

func TestAProgramReportsItsVersion(t *testing.T) {
	const script = `echo $run'"type":"reset","about":"something else"}'
echo $run'"type":"reset","about":{"version":"v1"}}'
echo $run'"type":"done","about":{"version":"v2"}}'`

	for _, kind := range programKinds {
		for stored, want := range map[bool]string{true: "v1", false: ""} {
			var w turn.Worker
			w.Hooks.RecordsVersions = func() bool { return stored }
			r := scriptOfKind(t, kind, script, time.Minute)
			reported := w.Reporting(request(), r)

			if _, err := r.Run(t.Context(), reported.Request, &witness{t: t}); err != nil || reported.Version() != want {
				t.Errorf("%s: got the version %q (%v), want %q", kind, reported.Version(), err, want)
			}
		}
	}
}

func FuzzAbout(f *testing.F) {
	for field, want := range map[string]string{
		`{"version":"a1b2\n","instructions":"Help."}`: "a1b2|Help.", `{"version":1.10}`: "1.10|", `{"version":"1","instructions":[]}`: "1|",
		`{"version":{},"instructions":"Help."}`: "|Help.", `{"version":null}`: "|", `["ada"]`: "|",
	} {
		if version, instructions := turn.ParseAbout([]byte(field)); version+"|"+instructions != want {
			f.Errorf("%s: got %q and %q, want %s", field, version, instructions, want)
		}
		f.Add(field)
	}
	f.Add(`{"version":"` + strings.Repeat("é", 200) + `"}`)

	f.Fuzz(func(t *testing.T, field string) {
		version, _ := turn.ParseAbout([]byte(field))
		if len(version) > 128+len("…") || !utf8.ValidString(version) || strings.Contains(version, "\n") {
			t.Errorf("the version is %q", version)
		}
	})
}
