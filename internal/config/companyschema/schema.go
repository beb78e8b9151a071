// Package companyschema describes the company file as a JSON Schema, for editors. The manual's tables of keys are
// written from it too.
//
// The schema accepts every document that package company does, and refuses unknown keys, wrong types and most wrong
// values. References between parts of a document are left to the parser. It is written in draft 7, which editors
// support best.
//
// The shape is declared here a second time, because a parser that the schema drove would lose its messages, which
// say what to write instead. Tests try many values at each of the parser's keys, so that the two cannot drift
// apart.
package companyschema

import (
	"bytes"
	"maps"
	"strings"
	"sync"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// JSON returns the schema.
func JSON() string { return encoded() }

var encoded = sync.OnceValue(func() string {
	var b bytes.Buffer
	enc := plainjson.NewEncoder(&b)
	enc.SetIndent("", "  ")
	if err := enc.Encode(document()); err != nil {
		panic(err) // it has only maps, lists and constants
	}
	return b.String()
})

// A node is the schema of one value. Beside its keywords, it has an entry under the key inManual.
type node map[string]any

const inManual = ""

// An entry is what the manual's table says of a key. Its texts are Markdown, without a capital or a final full stop.
type entry struct {
	kind    string // the name of its type, if not that of JSON
	unset   string // what holds without the key, if no value says that
	meaning string
	keys    keys // those below it, in the manual's order
}

// keys are the keys of a map.
type keys []key

type key struct {
	name  string
	value node
}

var link = lazy.Regexp(`\[([^][]+)\]\([^)]+\)`)

// MarshalJSON writes the entry as a description in plain text.
func (n node) MarshalJSON() ([]byte, error) {
	keywords := map[string]any(maps.Clone(n))
	delete(keywords, inManual)
	if e := n.entry(); e.meaning != "" {
		keywords["description"] = e.description()
	}

	return plainjson.Marshal(keywords)
}

func (e entry) description() string {
	s := sentence(e.meaning)
	if strings.HasPrefix(e.unset, "required") {
		s += " " + sentence(e.unset)
	} else if e.unset != "" {
		s += " " + sentence("default: "+e.unset)
	}

	return s
}

// sentence makes plain text of a cell of the table. Code at its beginning keeps its case.
func sentence(cell string) string {
	cell = link.ReplaceAllString(cell, "$1")
	return strings.NewReplacer("`", "", "**", "").Replace(strings.ToUpper(cell[:1])+cell[1:]) + "."
}

func (n node) entry() entry {
	e, _ := n[inManual].(entry)
	return e
}

func (n node) withEntry(change func(*entry)) node {
	e := n.entry()
	change(&e)

	return n.with(inManual, e)
}

func (n node) with(keyword string, value any) node {
	n = maps.Clone(n)
	n[keyword] = value
	return n
}

func (n node) doc(meaning string) node { return n.withEntry(func(e *entry) { e.meaning = meaning }) }

func (n node) called(kind string) node { return n.withEntry(func(e *entry) { e.kind = kind }) }

// unset says what holds without the key, where byDefault cannot.
func (n node) unset(what string) node { return n.withEntry(func(e *entry) { e.unset = what }) }

func (n node) byDefault(value any) node { return n.with("default", value) }

// like adds values that editors offer.
func (n node) like(examples ...any) node { return n.with("examples", examples) }

// matching restricts text. Editors show hint instead of the pattern, which must mean the same in Go and JavaScript.
func (n node) matching(pattern, hint string) node {
	return n.with("pattern", pattern).with("patternErrorMessage", hint)
}

func typed(types ...string) node {
	if len(types) == 1 {
		return node{"type": types[0]}
	}
	return node{"type": types}
}

var (
	text    = typed("string")
	boolean = anyCase([]string{"true", "false"}, "yes", "no", "on", "off").with("type", []string{"boolean", "string"}).like(true, false)
	scalar  = typed("string", "number", "boolean") // read as it is written

	handle = text.matching(`^[a-z0-9][a-z0-9_-]{0,62}$`, "Write 1 to 63 of a-z, 0-9, _ and -, starting with a letter or a digit.")
	secret = text.matching(`^([A-Za-z0-9._-]{1,63}|\$\{secret:[A-Za-z0-9._-]{1,63}\})$`, "Write the name of a secret on the nodes: 1 to 63 letters, digits, ., _ and -.")

	// These have many spellings, so the patterns only find a missing number or unit.
	duration = text.matching(`^\s*[-+]?0\s*$|\d[\s\S]*[^\d\s.,:][\s,]*$`, "Write a number and a unit, such as 30s, 10m or 1d.").like("30s", "10m", "24h").called("duration")
	size     = typed("string", "number").matching(`\d`, "Write a number and a unit, such as 100KB or 2GiB.").with("minimum", 0).like("100MiB", "2GiB").called("size")
	percent  = text.matching(`^\s*\d+\s*%\s*$`, "Write a whole percentage, such as 50%.").like("20%", "100%").called("percentage")
	amount   = typed("number", "string").matching(`\d`, "Write a number, such as 500, 0.25 or 2M.").with("minimum", 0)
)

// count is a whole number. As text, it has many spellings, so the pattern only finds a missing number.
var count = typed("integer", "string").matching(`\d`, "Write a whole number, such as 45, 2,000 or 32k.")

func integer(least, most int) node { return count.with("minimum", least).with("maximum", most) }

// enum is one of these words, in either case.
func enum(values ...string) node { return anyCase(values) }

// anyCase is an enum that also has the spellings in also, which editors do not offer.
func anyCase(values []string, also ...string) node {
	var pattern strings.Builder
	for _, r := range strings.Join(append(also, values...), "|") {
		if unicode.IsLetter(r) {
			pattern.WriteString("[" + string(r) + string(unicode.ToUpper(r)) + "]")
		} else {
			pattern.WriteRune(r)
		}
	}
	hint := "Write one of " + strings.Join(values, ", ") + "."
	return text.matching("^("+pattern.String()+")$", hint).with("examples", values)
}

// object is a map with these keys and no others. A section with nothing below it counts as an empty map.
func object(all keys, required ...string) node {
	properties := map[string]node{}
	for _, k := range all {
		properties[k.name] = k.value
	}

	n := node{"type": []string{"object", "null"}, "properties": properties, "additionalProperties": false, inManual: entry{keys: all}}
	if len(required) > 0 {
		n["type"], n["required"] = "object", required
	}
	return n
}

// exactlyOne requires one of an object's keys, and forbids the others.
func (n node) exactlyOne(names ...string) node {
	var choices []node
	for _, name := range names {
		choices = append(choices, node{"required": []string{name}})
	}
	return n.with("type", "object").with("oneOf", choices)
}

// mapOf is a map whose keys the author chooses.
func mapOf(value node) node { return typed("object", "null").with("additionalProperties", value) }

// named is a mapOf whose keys are spelled like handles.
func named(value node) node { return mapOf(value).with("propertyNames", handle) }

func list(item node) node { return typed("array").with("items", item) }

// oneOrMore is a list whose brackets may be left out around a single item.
func oneOrMore(item node) node { return node{"anyOf": []node{list(item), item}}.called("list") }
