package llm

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// progress counts the events that bring an answer forward. A gateway whose model hangs keeps the stream open with events
// of all kinds, so an event counts only if the model has written something in it, or if it is the first of its stage.
type progress struct {
	steps   int
	written bool // the model has written something
	stages  map[string]bool
	frame   frame // of the last event; an assembler may teach it
}

func (p *progress) made() *progress { return p }

// note takes in an event. stage says where in the answer it belongs.
func (p *progress) note(written bool, stage ...any) {
	if written {
		p.steps, p.written = p.steps+1, true
		return
	}
	if p.stages == nil {
		p.stages = map[string]bool{}
	}
	if key := fmt.Sprintln(stage...); !p.stages[key] {
		p.steps, p.stages[key] = p.steps+1, true
	}
}

// writtenField matches the fields that hold what a model writes. Each provider has its own for reasoning.
var writtenField = lazy.Regexp(`content|text|refusal|reasoning|think|thought|summary|signature|function|calls|arguments|json|^data$`)

// hasWriting reports whether a delta has visible text, reasoning or arguments.
func hasWriting(delta any) bool {
	switch delta := delta.(type) {
	case string:
		return strings.ContainsFunc(delta, func(r rune) bool { return !unicode.IsSpace(r) && !unicode.Is(unicode.Cf, r) })
	case []any:
		return slices.ContainsFunc(delta, hasWriting)
	case object:
		for key, value := range delta {
			if (key == "content" || key == "text" || writtenField.MatchString(key)) && hasWriting(value) {
				return true
			}
		}
	}
	return false
}
