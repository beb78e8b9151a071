// Package texts is the catalogue of the fixed texts that customers read, in the web chat, e-mail and Slack.
//
// Each language is one JSON file, and has every key of en.json with the same placeholders. The widget is built with
// en.json, and gets the others from its node. Strangers read these texts, so they tell nothing about the node.
package texts

import (
	"cmp"
	"embed"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// English is the language of a role that names none.
const English = "en"

//go:embed *.json
var files embed.FS

// catalogue has the texts by language.
var catalogue = sync.OnceValue(func() map[string]map[Key]string {
	all := map[string]map[Key]string{}
	entries, _ := files.ReadDir(".") // they are part of the program
	for _, entry := range entries {
		var texts map[Key]string
		data, _ := files.ReadFile(entry.Name())
		if err := json.Unmarshal(data, &texts); err != nil {
			panic("texts: " + entry.Name() + ": " + err.Error())
		}
		all[strings.TrimSuffix(entry.Name(), ".json")] = texts
	}
	return all
})

// Languages returns the codes of the catalogue's languages, sorted.
func Languages() []string { return slices.Sorted(maps.Keys(catalogue())) }

// Keys returns all keys, sorted.
func Keys() []Key { return slices.Sorted(maps.Keys(catalogue()[English])) }

// Language returns the catalogue's code for a tag or a locale, such as DE, de-AT or de_DE.UTF-8.
func Language(tag string) (code string, known bool) {
	code = strings.ToLower(strings.TrimSpace(tag))
	if end := strings.IndexAny(code, "-_."); end >= 0 {
		code = code[:end]
	}
	if catalogue()[code] == nil {
		return "", false
	}
	return code, true
}

var placeholder = lazy.Regexp(`\{[^{}]*\}`)

// Placeholders returns those of a text with their braces, sorted and each once.
func Placeholders(text string) []string {
	return slices.Compact(slices.Sorted(slices.Values(placeholder.FindAllString(text, -1))))
}

// A Set is the texts of one role. The zero value is the catalogue's English.
type Set struct {
	Language string                    // a code of Languages; "" for English
	Own      map[string]map[Key]string // by language: what the role words differently
}

// Code returns the set's language.
func (s Set) Code() string { return cmp.Or(s.Language, English) }

// In returns the set for a reader's language. If the catalogue lacks that, the role's stays.
func (s Set) In(tag string) Set {
	if code, known := Language(tag); known {
		s.Language = code
	}
	return s
}

// Get returns a text, or "" for an unknown key. values are pairs of a placeholder's name and its value, as in
// Get(TooLong, "max", "8000"). Braces within a value stay as they are.
func (s Set) Get(key Key, values ...string) string {
	text := cmp.Or(s.Own[s.Code()][key], catalogue()[s.Code()][key])
	var pairs []string
	for pair := range slices.Chunk(values, 2) {
		pairs = append(pairs, "{"+pair[0]+"}", pair[1])
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// All returns every text, with its placeholders.
func (s Set) All() map[Key]string {
	all := maps.Clone(catalogue()[s.Code()])
	maps.Copy(all, s.Own[s.Code()])
	return all
}
