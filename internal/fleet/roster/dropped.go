package roster

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/companydiff"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// dropped describes, one line for each, the changes from base to applied that file does not have.
func dropped(base, applied, file companydiff.Values) (lines []string) {
	for _, path := range applied.Changed(base) {
		if !applied.Same(file, path) {
			lines = append(lines, path+": "+difference(path, applied, file))
		}
	}
	return lines
}

// difference shows the value that was applied, and the one that takes its place.
func difference(path string, applied, file companydiff.Values) string {
	was, is := withoutCommonStart(applied[path], file[path])
	show := func(s companydiff.Values, text string) string {
		if _, has := s[path]; !has {
			return "(not set)"
		}
		if companydiff.Private(path) {
			return companydiff.Hidden
		}
		return strictyaml.Quote(text)
	}
	return fmt.Sprintf("%s -> %s", show(applied, was), show(file, is))
}

// withoutCommonStart cuts two long texts, such as prompts, so that they begin shortly before their first difference.
func withoutCommonStart(a, b string) (string, string) {
	const context = 20
	x, y := []rune(a), []rune(b)
	common := 0
	for common < min(len(x), len(y)) && x[common] == y[common] {
		common++
	}
	if common <= 2*context {
		return a, b
	}
	return "…" + string(x[common-context:]), "…" + string(y[common-context:])
}
