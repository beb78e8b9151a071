package texts_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/texts"
)

func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestEveryLanguageHasEveryKeyWithItsPlaceholders(t *testing.T) {
	if got := texts.Languages(); !slices.Equal(got, []string{"de", "en", "es", "fr"}) {
		t.Errorf("the languages are %v; list a new one here and in the manual", got)
	}
	for _, language := range texts.Languages() {
		all := texts.Set{Language: language}.All()
		if keys := slices.Sorted(maps.Keys(all)); !slices.Equal(keys, texts.Keys()) {
			t.Errorf("%s has the keys %v, and English %v", language, keys, texts.Keys())
		}
		for key, english := range (texts.Set{}).All() {
			if text := all[key]; text == "" || !slices.Equal(texts.Placeholders(text), texts.Placeholders(english)) {
				t.Errorf("%s of %s is %q, and in English %q", key, language, text, english)
			}
		}
	}
}

// The compiler of the widget checks its keys. Go's cannot, and neither finds a text that nobody uses.
func TestTheKeysAreThoseThatProgramsName(t *testing.T) {
	var constants []texts.Key
	for _, m := range regexp.MustCompile(`Key = "(\w+)"`).FindAllStringSubmatch(read(t, "keys.go"), -1) {
		constants = append(constants, texts.Key(m[1]))
		if !slices.Contains(texts.Keys(), texts.Key(m[1])) {
			t.Errorf("en.json lacks %s", m[1])
		}
	}
	var widget strings.Builder
	sources, _ := filepath.Glob("../../../internal/node/console/ui/chat/*.ts")
	for _, source := range sources {
		widget.WriteString(read(t, source))
	}
	for _, key := range texts.Keys() {
		if !slices.Contains(constants, key) && !strings.Contains(widget.String(), "'"+string(key)+"'") {
			t.Errorf("neither keys.go nor the widget names %s", key)
		}
	}
}

func TestAValueStaysText(t *testing.T) {
	if got := (texts.Set{}).Get(texts.FileRefused, "name", "{reason}", "reason", "{name}"); got != "{reason} was not accepted: {name}." {
		t.Errorf("got %q", got)
	}
}

func TestTheManualListsEveryKey(t *testing.T) {
	const path, head = "../../../docs/reference/texts.md", "| key | English |\n|---|---|\n"
	page := read(t, path)
	want, _, _ := strings.Cut(page, head)
	want += head
	for _, key := range texts.Keys() {
		want += fmt.Sprintf("| `%s` | %s |\n", key, texts.Set{}.Get(key))
	}
	if os.Getenv("TENURE_GOLDEN") == "rewrite" {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if page != want {
		t.Errorf("the table in %s is outdated; run make golden", path)
	}
}

// Anybody can name a language in a request.
func FuzzLanguage(f *testing.F) {
	for _, tag := range []string{"", "de", "DE-at", "fr_FR.UTF-8", "-", "den", "../en", "\xff"} {
		f.Add(tag)
	}
	f.Fuzz(func(t *testing.T, tag string) {
		set := texts.Set{Language: "es"}.In(tag)
		if _, known := texts.Language(tag); !slices.Contains(texts.Languages(), set.Code()) || !known && set.Code() != "es" {
			t.Errorf("%q gives the language %q", tag, set.Code())
		}
	})
}
