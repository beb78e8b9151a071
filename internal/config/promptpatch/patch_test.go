package promptpatch_test

import (
	"encoding/json"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/promptpatch"
)

// inBlocks is a document in block style, with these lines in the model of the seat support.
func inBlocks(model string) string {
	return `# prompt: in a comment
company: {name: Café}
roles:
  - {handle: other, runner: {model: &base {prompt: &prompt "Say \"prompt: é\".", history: 500}}}
  - handle: support
    runner:
      model:
        ` + model + `
        name: m # stays

  - {handle: echo, runner: {echo: {}}}
`
}

func inBraces(prompt string) string {
	return "{company: {name: \"é\\u00e9\"}, roles: [{handle: support, runner: {model: {prompt: " + prompt + ", name: m}}}]}"
}

func inJSON(prompt string) string {
	return `{"company":{"name":"a"},"roles":[{"handle":"a","runner":{"model":{"prompt":"\u00e9\n"}}},{"handle":"support","runner":{"model":{` +
		"\n\t\"prompt\" :" + prompt + "\n}}}]}"
}

func fromWindows(doc string) string { return "\ufeff" + strings.ReplaceAll(doc, "\n", "\r\n") }

var patches = map[string]struct{ before, prompt, after string }{
	"plain":             {inBlocks("prompt: Be brief. # why"), "new", inBlocks(`prompt: "new" # why`)},
	"plain to block":    {inBlocks("prompt: Be brief. # why"), "a\n\n# b\n---\n", inBlocks("prompt: | # why\n          a\n\n          # b\n          ---")},
	"plain, two lines":  {inBlocks("prompt: Be\n          brief."), "new", inBlocks(`prompt: "new"`)},
	"on the next line":  {inBlocks("prompt: # why\n          old"), "a\nb", inBlocks("prompt: # why\n          \"a\\nb\"")},
	"single quotes":     {inBlocks("'prompt': 'it''s\n          # old'"), "new", inBlocks(`'prompt': "new"`)},
	"double quotes":     {inBlocks(`prompt: "a \" \\"`), "\x00\u2028é", inBlocks(`prompt: "\u0000\u2028é"`)},
	"literal":           {inBlocks("prompt: | # why\n            prompt: a\n\n            # b\n"), "new", inBlocks("prompt: |- # why\n            new\n")},
	"folded":            {inBlocks("prompt: >-\n          a\n          b\n        # stays"), "c\nd", inBlocks("prompt: |-\n          c\n          d\n        # stays")},
	"indicators":        {inBlocks("prompt: |2+\n            a\n          b\n"), " c\n\n", inBlocks(`prompt: " c\n\n"` + "\n")},
	"a comment below":   {inBlocks("prompt: old\n          # stays"), "a\nb", inBlocks("prompt: \"a\\nb\"\n          # stays")},
	"an invisible sign": {inBlocks("prompt: old"), "a\nb\ufeffc", inBlocks(`prompt: "a\nb\ufeffc"`)},
	"an alias":          {inBlocks("prompt: *prompt"), "new", inBlocks(`prompt: "new"`)},
	"an unused anchor":  {inBlocks("prompt: &own old"), "new", inBlocks(`prompt: &own "new"`)},
	"beside a merge":    {inBlocks("<<: *base\n        prompt: old"), "new", inBlocks("<<: *base\n        prompt: \"new\"")},
	"a secret is text":  {inBlocks("prompt: old"), "${secret:key}", inBlocks(`prompt: "${secret:key}"`)},
	"the same prompt":   {inBlocks("prompt: old"), "old", inBlocks("prompt: old")},
	"braces":            {inBraces("Be brief"), "a\nb}", inBraces(`"a\nb}"`)},
	"JSON":              {inJSON(`"old"`), "a\n\t<b>", inJSON(`"a\n\t<b>"`)},
	"Windows":           {fromWindows(inBlocks("prompt: |\n          a\n          b")), "c\nd\n", fromWindows(inBlocks("prompt: |\n          c\n          d"))},
}

func TestPatchChangesOnlyThePrompt(t *testing.T) {
	for name, tt := range patches {
		got, err := promptpatch.Patch([]byte(tt.before), "support", tt.prompt)
		if string(got) != tt.after || err != nil {
			t.Errorf("%s: got %v and\n%s\nwant\n%s", name, err, got, tt.after)
		}
	}
}

func TestPatchRefuses(t *testing.T) {
	plain := inBlocks("prompt: old")
	for name, tt := range map[string]struct{ doc, handle, prompt, want string }{
		"an empty prompt":    {plain, "support", " \n", "is empty"},
		"a long prompt":      {plain, "support", strings.Repeat("é", company.MaxPrompt+1), "the limit is 20000"},
		"not UTF-8":          {plain, "support", "\xff", "UTF-8"},
		"no such seat":       {plain, "nobody", "new", "model runner"},
		"another runner":     {plain, "echo", "new", "model runner"},
		"a merged prompt":    {inBlocks("<<: *base"), "support", "new", "is shared"},
		"a merge's source":   {inBlocks("<<: *base"), "other", "new", "is shared"},
		"an alias's source":  {inBlocks("prompt: *prompt"), "other", "new", "is shared"},
		"also the review":    {inBlocks("prompt: &own old\n        review: *own"), "support", "new", "is shared"},
		"a key with escapes": {inBlocks(`"\u0070rompt": old`), "support", "new", "cannot be replaced"},
		"also the style":     {inBlocks("prompt: &own chat\n        style: *own"), "support", "new", "cannot be replaced"},
		// The parser drops this tab, so the end of the prompt is not found. A cut there would lose the comment.
		"a tab in the last value": {
			"company: {name: a}\nroles:\n- handle: support\n  runner:\n    model:\n      prompt: a\tb # stays", "support", "new", "cannot be replaced",
		},
	} {
		got, err := promptpatch.Patch([]byte(tt.doc), tt.handle, tt.prompt)
		if _, shown := errors.AsType[company.Problems](err); !shown || got != nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %q and %v, want a problem with %q", name, got, err, tt.want)
		}
	}
	if _, err := promptpatch.Patch([]byte("hidden: 1"), "support", "new"); err == nil || err.Error() != "patch a prompt: the company document has problems" {
		t.Errorf("got %v, want an error that does not quote the document", err)
	}
}

// mustPatch checks that the document takes the prompt, and keeps what is around it.
func mustPatch(t *testing.T, doc []byte, prompt string) []byte {
	t.Helper()
	got, err := promptpatch.Patch(doc, "support", prompt)
	if err != nil {
		t.Fatalf("%q in\n%s\n%v", prompt, doc, err)
	}
	c, err := company.Parse("", got)
	role, _ := c.Role("support")
	switch {
	case err != nil || role.Runner.Model.Prompt != prompt:
		t.Fatalf("got %v and %q, want %q", err, role.Runner.Model.Prompt, prompt)
	case json.Valid(doc) && !json.Valid(got):
		t.Fatalf("not JSON any more:\n%s", got)
	case strings.Count(string(got), "# stays") < strings.Count(string(doc), "# stays"):
		t.Fatalf("a comment is lost:\n%s", got)
	}
	return got
}

// TestAnyTextIsTaken patches each document again and again, so that Patch also reads all that it writes.
func TestAnyTextIsTaken(t *testing.T) {
	pieces := []string{
		"a", "word", " ", "  ", "\n", "\n", "\n", "\t", "\r", "\r\n", "---", "...", "#", " # ", ": ", "- ", "prompt: ", `"`, "'", `\`, `\n`, "|", ">",
		"{", "}", ",", "&a", "*a", "%", "é", "😀", "\x00", "\x1b", "\x7f", "\u0085", "\u00a0", "\u2028", "\ufeff", "\ufffd", "${secret:a}",
	}
	rounds := 4
	if os.Getenv("TENURE_CASES") == "full" {
		rounds = 100
	}
	for name, tt := range patches {
		random, doc := rand.New(rand.NewPCG(65, uint64(crc32.ChecksumIEEE([]byte(name))))), []byte(tt.before)
		for range rounds {
			prompt := ""
			for n := random.IntN(8); n > 0 || strings.TrimSpace(prompt) == ""; n-- {
				prompt += pieces[random.IntN(len(pieces))]
			}
			mustPatch(t, []byte(tt.before), prompt)
			doc = mustPatch(t, doc, prompt)
		}
	}
}

func FuzzPatch(f *testing.F) {
	for _, tt := range patches {
		f.Add(tt.before, tt.prompt)
	}
	f.Fuzz(func(t *testing.T, doc, prompt string) {
		if got, err := promptpatch.Patch([]byte(doc), "support", prompt); err == nil {
			c, err := company.ParseApplied("", got)
			if role, _ := c.Role("support"); err != nil || role.Runner.Model.Prompt != prompt {
				t.Fatalf("got %v and %q, want %q", err, role.Runner.Model.Prompt, prompt)
			}
		}
		if utf8.ValidString(prompt) && strings.TrimSpace(prompt) != "" && len(prompt) <= company.MaxPrompt {
			mustPatch(t, []byte(patches["literal"].before), prompt)
		}
	})
}
