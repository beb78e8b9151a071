package tool

import (
	"encoding/json"
	"slices"
	"strconv"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A Shape is a call, taken apart into its numbers and the text around them. So the time in "order 42 at 12:05" can be
// ignored while the order is not. It has only digests, and is zero for a call whose arguments were not kept.
type Shape struct {
	Text    string           `json:"text"` // the tool and all its arguments, without their numbers
	Numbers map[Place]string `json:"numbers,omitempty"`
}

// A Place is the nth number in one text of one argument of a tool. In another text, the nth number may mean something else.
type Place string

// maxNumbers bounds the places of an argument. Further numbers belong to its text.
const maxNumbers = 32

// number matches a UUID, a time with its date, a decimal fraction, a hexadecimal word, or digits. It keeps no other word in one
// piece, because "A41T1205" may have both an order and a time.
var number = lazy.Regexp(`[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|(?:\d{4}-\d\d-\d\d[T ])?\d\d?(?::\d\d){1,2}(?:\.\d+)?(?:Z|\b)|` +
	`\d+\.\d+|\b[a-fA-F]*\d[[:xdigit:]]*\b|\d+`)

func shapeOf(p Past) Shape {
	var arguments map[string]json.RawMessage
	if json.Unmarshal(p.Args, &arguments) != nil {
		return Shape{}
	}

	s := Shape{Numbers: map[Place]string{}}
	var texts []string
	for name, value := range arguments {
		var numbers []string
		text := events.DigestAll(p.Tool, name, number.ReplaceAllStringFunc(canonical(value), func(w string) string {
			if len(numbers) == maxNumbers {
				return w
			}
			numbers = append(numbers, w)

			return "0"
		}))

		texts = append(texts, text)
		for i, value := range numbers {
			s.Numbers[Place(text+"/"+strconv.Itoa(i))] = events.DigestAll(value)
		}
	}

	slices.Sort(texts)
	s.Text = events.DigestAll(append(texts, p.Tool)...)

	return s
}

func shapesOf(calls []Past) []Shape {
	shapes := make([]Shape, len(calls))
	for i, p := range calls {
		shapes[i] = shapeOf(p)
	}

	return shapes
}
