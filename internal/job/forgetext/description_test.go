package forgetext_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

// Each is a description as it must come out. ¦ is a joiner, and ´ a backtick.
var descriptions = []string{
	"This f¦ixes #2, cc @¦eve, see #3\n/¦deploy",
	"´´´\n@decorator c¦loses #2\n´´´",
	"It adds ´[¦skip ci]´ and\n\ns¦kip-checks: true",
	"WIP is a word, and ´npm i @types/node´ a command",
}

func TestADescriptionActsNeitherAsMarkdownNorAsACommitsMessage(t *testing.T) {
	for _, want := range descriptions {
		got := forgetext.Description(given.Replace(want))
		if got = strings.NewReplacer("\u2060", "¦", "`", "´").Replace(got); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func FuzzDescription(f *testing.F) {
	for _, text := range descriptions {
		f.Add(given.Replace(text))
	}

	f.Fuzz(func(t *testing.T, text string) {
		text = strings.ToValidUTF8(text, "")
		got := forgetext.Description(text)
		if forgetext.Restore(got) != forgetext.Restore(text) || forgetext.Defuse(got) != got {
			t.Errorf("%q became %q", text, got)
		}

		for _, phrase := range acting.FindAllString(got, -1) {
			if !strings.Contains(phrase, "@") { // a mention stays in code
				t.Errorf("%q still has %q", got, phrase)
			}
		}
	})
}
