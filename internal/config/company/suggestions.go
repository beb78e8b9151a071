package company

import (
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// maxListed is how many names a warning lists.
const maxListed = 6

// suggestName returns a fix that names the nearest of the known words, if one is near.
func suggestName(word string, known []string, otherwise string) string {
	for _, name := range known {
		if expr.Fold(name) == expr.Fold(word) { // by edit distance, de is not near DE
			return "write " + name
		}
	}

	if near := strictyaml.Nearest(word, known, 1); len(near) == 1 {
		return "write " + near[0]
	}
	return otherwise
}

// suggestChoice is suggestName with a list of the known words if none is near.
func suggestChoice(word string, known []string) string {
	if len(known) == 0 {
		return "correct it, or remove it"
	}
	return suggestName(word, known, "write one of "+firstFew(known))
}

func firstFew(names []string) string {
	if len(names) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), len(names)-maxListed)
	}
	return strings.Join(names, ", ")
}
