package tool

import (
	"encoding/json"
	"regexp"
	"strings"
	"unicode"
)

// A Part is one number in an argument, or the argument's text around its numbers. So the time in "order 42 at 12:05" can
// be wording while the order is not.
type Part struct {
	Argument string `json:"argument"`
	Number   int    `json:"number,omitempty"` // its place among the argument's numbers, from 1
	After    string `json:"after,omitempty"`  // the last word before the number, since another text may have an order in that place
}

func (p Part) samePlace(q Part) bool { return p.Argument == q.Argument && p.Number == q.Number }

// maxNumbers bounds the parts of an argument. Further numbers belong to its text.
const maxNumbers = 32

// word keeps a UUID, a time or an amount in one piece. A word that has a digit counts as a number.
var word = regexp.MustCompile(`[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|[[:alnum:]]+(?:[:.]\d+)*|\pL+`)

type partValue struct {
	part Part
	text string
}

// partsOf returns the parts by their places, which have no After. Arguments that were not kept have none.
func partsOf(args json.RawMessage) map[Part]partValue {
	var byName map[string]json.RawMessage
	_ = json.Unmarshal(args, &byName)

	parts := map[Part]partValue{}
	for name, value := range byName {
		whole := Part{Argument: name}
		number := whole
		text := word.ReplaceAllStringFunc(canonical(value), func(w string) string {
			if number.Number == maxNumbers || !strings.ContainsFunc(w, unicode.IsDigit) {
				number.After = w
				return w
			}
			number.Number++
			parts[Part{Argument: name, Number: number.Number}] = partValue{number, w}

			return "0"
		})
		parts[whole] = partValue{whole, text}
	}

	return parts
}

// differences returns the parts in which call differs from p.
func differences(p, call Past) (parts []Part) {
	was, is := partsOf(p.Args), partsOf(call.Args)
	for place, v := range was {
		if v.text != is[place].text {
			parts = append(parts, v.part)
		}
		delete(is, place)
	}
	for _, v := range is {
		parts = append(parts, v.part)
	}

	return parts
}

func wordsOf(p Past) map[string]bool {
	set := map[string]bool{}
	for _, text := range word.FindAllString(canonical(p.Args), -1) {
		set[text] = true
	}

	return set
}
