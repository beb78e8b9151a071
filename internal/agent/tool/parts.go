package tool

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A Part is one number in an argument, or the argument's text around its numbers. So the time in "order 42 at 12:05" can
// be wording while the order is not.
type Part struct {
	Argument string `json:"argument"`
	Number   int    `json:"number,omitempty"` // its place among the argument's numbers, from 1
	After    string `json:"after,omitempty"`  // the last word before the number, since another text may have an order in that place
}

// maxNumbers bounds the parts of an argument. Further numbers belong to its text.
const maxNumbers = 32

// word keeps a UUID, a date with its time, and an amount in one piece. A word that has a digit counts as a number.
var word = lazy.Regexp(`[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|(?:\d{4}-\d\d-)?[[:alnum:]]+(?:[:.]\d+)*|\pL+`)

// An argument is a value, taken apart.
type argument struct {
	text    string   // with 0 in place of each number
	numbers []string // in their order
	parts   []Part   // of the numbers
}

// argumentsOf returns none for arguments that were not kept.
func argumentsOf(p Past) map[string]argument {
	var values map[string]json.RawMessage
	_ = json.Unmarshal(p.Args, &values)

	all := map[string]argument{}
	for name, value := range values {
		var a argument
		var last string
		a.text = word.ReplaceAllStringFunc(canonical(value), func(w string) string {
			if len(a.numbers) == maxNumbers || !strings.ContainsFunc(w, unicode.IsDigit) {
				last = w
				return w
			}
			a.numbers = append(a.numbers, w)
			a.parts = append(a.parts, Part{Argument: name, Number: len(a.numbers), After: last})

			return "0"
		})
		all[name] = a
	}

	return all
}

// differences returns the parts of p that call does not have, and the numbers that it has. In another text, a number
// may stand anywhere.
func differences(p, call Past) (parts []Part, keptNumbers []string) {
	was, is := argumentsOf(p), argumentsOf(call)
	names := maps.Clone(was)
	maps.Copy(names, is)

	for name := range names {
		old, now := was[name], is[name]
		if old.text != now.text {
			parts = append(parts, Part{Argument: name})
		}

		for i, number := range old.numbers {
			kept := slices.Contains(now.numbers, number)
			if old.text == now.text {
				kept = now.numbers[i] == number
			}

			if kept {
				keptNumbers = append(keptNumbers, number)
			} else {
				parts = append(parts, old.parts[i])
			}
		}
	}

	return parts, keptNumbers
}

// sharedWords counts the different words that both calls have.
func sharedWords(p, call Past) (n int) {
	said := map[string]bool{}
	for _, w := range word.FindAllString(canonical(call.Args), -1) {
		said[w] = true
	}
	for _, w := range word.FindAllString(canonical(p.Args), -1) {
		if said[w] {
			n++
			delete(said, w)
		}
	}

	return n
}
