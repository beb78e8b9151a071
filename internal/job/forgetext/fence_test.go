package forgetext_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

func TestCloseFence(t *testing.T) {
	for comment, added := range map[string]string{
		"Log:\n'''\nFAILED":                  "\n'''",
		"'''sh":                              "\n'''",
		"'''\na\n'''\n ~~~~\n '''\n\n~~~\nb": "\n~~~~",
		"'''\na\n'''":                        "",
		"1. '''sh\n   make\n   '''\n\nDone.": "",
		"- a\n  '''\n  x":                    "",
		"Fence:\n\n    '''\n\nDone.":         "",
		"'''\n    '''\n'''\nDone.":           "",
	} {
		ticks := strings.NewReplacer("'", "`")
		if got := forgetext.CloseFence(ticks.Replace(comment)); got != ticks.Replace(comment+added) {
			t.Errorf("%q becomes %q", comment, got)
		}
	}
}

func FuzzCloseFence(f *testing.F) {
	f.Add("> ~~~\n> a\n\n\t```\n````go\n\tb")
	f.Fuzz(func(t *testing.T, comment string) {
		added, kept := strings.CutPrefix(forgetext.CloseFence(comment), strings.TrimSuffix(comment, "\n"))
		if !kept || strings.Trim(added, "\n`~") != "" {
			t.Errorf("%q gets %q", comment, added)
		}
	})
}
