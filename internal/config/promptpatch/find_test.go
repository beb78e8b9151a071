package promptpatch_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/config/promptpatch"
)

// Patch parses what it has written, which hides most wrong guesses from its own tests. The tests here see each guess.

func TestAPlaceIsNotGuessed(t *testing.T) {
	model := func(keys string) string { return "roles:\n- runner:\n    model:\n      " + keys }
	for name, tt := range map[string]struct{ doc, old string }{
		"not YAML":           {doc: "["},
		"no model":           {doc: "roles: [{runner: {prompt: a}}]"},
		"no prompt":          {doc: model("name: m")},
		"a key with escapes": {doc: model(`"\u0070rompt": a`)},
		"another text":       {model("prompt: a b"), "a c"},
		"another block":      {model("prompt: |\n        a b"), "a c"},
	} {
		if got, found := promptpatch.Spellings(tt.doc, tt.old, "new"); found {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestNoBlockIsTriedWhereNoneFits(t *testing.T) {
	const inBlocks = "roles:\n- runner:\n    model:\n      prompt: old"
	for name, tt := range map[string]struct{ doc, prompt string }{
		"in braces":          {"roles: [{runner: {model: {\n  prompt: old\n}}}]", "a\nb"},
		"a blank in front":   {inBlocks, " a\nb"},
		"empty lines behind": {inBlocks, "a\n\n"},
	} {
		if got, found := promptpatch.Spellings(tt.doc, "old", tt.prompt); !found || len(got) != 1 {
			t.Errorf("%s: got %q, want only the one in quotes", name, got)
		}
	}
}
