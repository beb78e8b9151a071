package setup

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// values holds all that a YAML file says, by key, such as stream.cluster.routes. A single value is a list of one.
type values map[string][]string

// valuesOf returns nil for text that is not YAML, or has a key twice.
func valuesOf(text string) values {
	root, report, ok := strictyaml.Parse("", []byte(text), len(text))
	if !ok || report.Err() != nil {
		return nil
	}

	all := values{}
	seen := map[string]bool{}
	root.EachScalar(func(at strictyaml.Place, value string) {
		key, _, _ := strings.Cut(at.Path(), "[")
		all[key] = append(all[key], value)
		ok = ok && !seen[at.Path()]
		seen[at.Path()] = true
	})
	if !ok {
		return nil
	}

	return all
}

// setKey gives a key the wanted values, and keeps the rest of the text. The parser's columns are not exact enough to cut
// by. So each change is tried wherever it might belong, and the parser says which attempt changed that and nothing else.
func setKey(text, key string, want []string) (_ string, ok bool) {
	all := valuesOf(text)
	for all != nil && !slices.Equal(all[key], want) {
		next, attempts := nextChange(text, all, key, want)
		all[key] = next
		if len(next) == 0 {
			delete(all, key)
		}

		i := slices.IndexFunc(attempts, func(attempt string) bool { return maps.EqualFunc(valuesOf(attempt), all, slices.Equal) })
		if i < 0 {
			return "", false
		}
		text = attempts[i]
	}

	return text, all != nil
}

// nextChange removes, replaces or adds the first value that differs. It returns the key's values after that, and
// texts that may have them.
func nextChange(text string, all values, key string, want []string) (next, attempts []string) {
	have := slices.Clone(all[key])
	i := 0
	for i < min(len(have), len(want)) && have[i] == want[i] {
		i++
	}
	dot := strings.LastIndex(key, ".") + 1
	section, name := key[:dot], key[dot:]

	switch {
	case len(have) > len(want):
		for _, at := range find(text, "(?:"+keyPattern(name)+")?", have[i]) {
			attempts = append(attempts, at.without()...)
		}
		return slices.Delete(have, i, i+1), attempts
	case i < len(have):
		for _, at := range find(text, "", have[i]) {
			attempts = append(attempts, at.head+at.spell(want[i])+at.tail, at.head+quoted(want[i])+at.tail)
		}
		return slices.Replace(have, i, i+1, want[i]), attempts
	case i > 0:
		for _, at := range find(text, "", have[i-1]) {
			attempts = slices.Concat(attempts, at.followedBy(at.spell(want[i])), at.followedBy(quoted(want[i])))
			attempts = append(attempts, at.head+"["+quoted(have[i-1])+", "+quoted(want[i])+"]"+at.tail) // a list of one needs no brackets
		}
	default: // each section that gets a new key has the key listen
		for _, at := range find(text, keyPattern("listen"), strings.Join(all[section+"listen"], "")) {
			attempts = append(attempts, at.followedBy(at.spell(name)+": "+want[i])...)
		}
	}

	return append(have, want[i]), attempts
}

// cut is a text that is cut around a value with its quotes, or around a key and its value.
type cut struct{ head, found, tail string }

func keyPattern(name string) string { return `["']?` + name + `["']?\s*:\s*` }

// find returns each place that looks like the value after that pattern, also in comments and in other values.
func find(text, pattern, value string) (cuts []cut) {
	bare := regexp.QuoteMeta(value)
	spellings, err := regexp.Compile(pattern + `(?:` + regexp.QuoteMeta(quoted(value)) + `|"` + bare + `"|'` + bare + `'|` + bare + `)`)
	if err != nil { // the value is not UTF-8
		return nil
	}
	for _, at := range spellings.FindAllStringIndex(text, -1) {
		cuts = append(cuts, cut{text[:at[0]], text[at[0]:at[1]], text[at[1]:]})
	}

	return cuts
}

func quoted(value string) string {
	text, _ := json.Marshal(value) // it takes any string, and a JSON string is a YAML string
	return string(text)
}

// spell puts value into the quotes, if any, that the found text begins with.
func (c cut) spell(value string) string {
	quote := c.found[:len(c.found)-len(strings.TrimLeft(c.found, `"'`))]
	return quote + value + quote
}

// line returns where the found text's line begins in head and ends in tail, and the file's line break.
func (c cut) line() (begin, end int, lineBreak string) {
	lineBreak = "\n"
	if strings.Contains(c.head+c.tail, "\r\n") {
		lineBreak = "\r\n"
	}

	return strings.LastIndex(c.head, "\n") + 1, strings.IndexAny(c.tail+"\n", "\r\n"), lineBreak
}

// followedBy adds an entry on a line of its own, or after a comma.
func (c cut) followedBy(entry string) []string {
	begin, end, lineBreak := c.line()
	return []string{
		c.head + c.found + c.tail[:end] + lineBreak + c.head[begin:] + entry + c.tail[end:],
		c.head + c.found + ", " + entry + c.tail,
	}
}

// without removes the found text with its line, with the comma before it, or with the comma after it.
func (c cut) without() []string {
	begin, end, lineBreak := c.line()
	return []string{
		strings.TrimSuffix(c.head[:begin], lineBreak) + c.tail[end:],
		strings.TrimSuffix(strings.TrimRight(c.head, " "), ",") + c.tail,
		c.head + strings.TrimLeft(c.tail, ", "),
	}
}
