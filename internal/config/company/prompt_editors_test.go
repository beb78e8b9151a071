package company_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const editorsDocument = `company: {name: Shop}
roles:
  - {handle: support, runner: {model: {prompt: p, style: json}}, prompt_editors: [ada, bob, ada]}
  - {handle: sales, runner: {echo: {}}}
  - {handle: ada, kind: human, access: decide, seats: [support]}
  - {handle: bob, kind: human, access: operate}
`

func editorsWith(old, with string) []byte {
	return []byte(strings.Replace(editorsDocument, old, with, 1))
}

func TestPromptEditors(t *testing.T) {
	both, err := company.Parse("", []byte(editorsDocument))
	if seat, _ := both.Role("support"); err != nil || !slices.Equal(seat.PromptEditors, []string{"ada", "bob"}) {
		t.Fatalf("got %v and %v, want ada and bob", seat.PromptEditors, err)
	}
	one, err := company.Parse("", editorsWith("[ada, bob, ada]", "bob"))
	if changes := company.Diff(both, one); err != nil || !changes.Empty() {
		t.Errorf("got %+v and %v, want other editors to change no seat", changes, err)
	}
	if err := company.CheckLevel(editorsWith(", style: json", ""), level.Four-1); err == nil || !strings.Contains(err.Error(), "prompt_editors") {
		t.Errorf("got %v, want the key to need level 4", err)
	}
}

func TestBadPromptEditors(t *testing.T) {
	for _, bad := range [][3]string{
		{"[ada, bob, ada]", "[adda]", "write ada"},
		{"[ada, bob, ada]", "[sales]", "no human role"},
		{"[ada, bob, ada]", "{ada: true}", "not a list"},
		{"[ada, bob, ada]", "[" + strings.Repeat("ada, ", 101) + "]", "100"},
		{"seats: [support]", "seats: [sales]", "add support to that role's seats"},
		{"{model: {prompt: p, style: json}}", "{agent: codex, prompt: p}", "only for a seat with a model runner"},
		{"access: operate", "prompt_editors: [ada]", "a human has no prompt"},
	} {
		if _, err := company.Parse("", editorsWith(bad[0], bad[1])); err == nil || !strings.Contains(err.Error(), bad[2]) {
			t.Errorf("with %q: got %v, want %q", bad[1], err, bad[2])
		}
	}
}

func TestAnEditorWhoCannotEditAfterSigningInIsWarnedOf(t *testing.T) {
	for with, want := range map[string]string{"title: Bob": "needs a token", "access: read": "can only read"} {
		if got := company.Warnings("", editorsWith("access: operate", with)).Error(); !strings.Contains(got, want) {
			t.Errorf("with %q: got %q, want %q", with, got, want)
		}
	}
}

func TestAnEditorThatIsNotATextIsReportedOnce(t *testing.T) {
	if _, err := company.Parse("", editorsWith("[ada, bob, ada]", "[[ada]]")); err == nil || strings.Contains(err.Error(), "no human role") {
		t.Errorf("got %v, want only that it is not a text", err)
	}
}
