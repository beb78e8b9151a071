package strictyaml

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
)

// Map is one whose keys its reader knows.
type Map struct {
	node  Place
	known map[string]Place
}

// Fields reads a map with these keys and no others. It reports unknown and repeated
// keys and reads the others all the same; ok is false only when the node is not a map.
func (n Place) Fields(keys ...string) (f Map, ok bool) {
	return n.FieldsOr(func(string) string { return "" }, keys...)
}

// FieldsOr is Fields with the caller's own fixes for unknown keys. It uses the ordinary one where fix returns "".
func (n Place) FieldsOr(fix func(key string) string, keys ...string) (f Map, ok bool) {
	f = Map{node: n, known: map[string]Place{}}
	if !n.readsAsMap() {
		fix := "write {}"
		switch len(keys) {
		case 0:
		case 1:
			fix = "write {" + keys[0] + ": …}"
		default:
			fix = "write a map with the keys " + strings.Join(keys, ", ")
		}
		n.wrongType("a map", fix)
		return f, false
	}
	for _, e := range n.unique() {
		isRetired := n.retired != "" && e.key == n.retired
		if !isRetired && !slices.Contains(keys, e.key) {
			n.refuseKey(e, "is not a known key", cmp.Or(fix(e.key), unknownFix(e, keys)))
			continue
		}
		f.known[e.key] = n.child(e)
	}
	return f, true
}

// Retiring returns n with one more key that Fields accepts, but never suggests.
func (n Place) Retiring(key string) Place {
	n.retired = key
	return n
}

// Get returns the value of key; ok is false when it is not there.
func (f Map) Get(key string) (n Place, ok bool) {
	n, ok = f.known[key]
	return n, ok
}

// Require is Get for a key that must be there.
func (f Map) Require(key, fix string) (Place, bool) {
	n, ok := f.known[key]
	if !ok {
		f.node.Refuse("has no "+key, fix)
	}
	return n, ok
}

// Entries reads a map with at most limit keys of the reader's own, in the
// document's order.
func (n Place) Entries(limit int) (keys []string, values []Place, ok bool) {
	if !n.readsAsMap() {
		n.wrongType("a map", "write {key: value}")
		return nil, nil, false
	}
	if len(n.v.entries) > limit {
		n.Refuse(fmt.Sprintf("has %d keys, and at most %d are read", len(n.v.entries), limit), "remove some")
		return nil, nil, false
	}
	for _, e := range n.unique() {
		keys = append(keys, e.key)
		values = append(values, n.child(e))
	}
	return keys, values, true
}

// readsAsMap reports whether n is a map. A key with nothing below it, as when all
// its lines are commented out, counts as an empty one.
func (n Place) readsAsMap() bool {
	return n.v.kind == kindMap || (n.v.missing && !n.v.severed)
}

// unique reports keys that are there twice and returns the first of each.
func (n Place) unique() []entry {
	first := make(map[string]int, len(n.v.entries))
	var out []entry
	for _, e := range n.v.entries {
		if line, twice := first[e.key]; twice {
			n.refuseKey(e, fmt.Sprintf("is given twice, at line %d and line %d", line, e.line), "keep one of them")
			continue
		}
		first[e.key] = e.line
		out = append(out, e)
	}
	return out
}

func (n Place) refuseKey(e entry, message, fix string) {
	n.report.Add(Problem{Path: n.child(e).path, Line: e.line, Column: e.column, Message: message, Fix: fix})
}

// severedFix is for what may be the rest of a text that a comma cut off.
const severedFix = "if it belongs to the text before the comma, put the whole text in quotes"

func unknownFix(e entry, known []string) string {
	if e.value.severed {
		return severedFix
	}
	if near := Nearest(e.key, known, 1); len(near) == 1 {
		return "write " + near[0]
	}
	if len(known) == 0 {
		return "remove it; there is nothing to set here"
	}
	return "remove it; the keys here are " + strings.Join(known, ", ")
}

const (
	maxNear   = 128 // bytes of the words that Nearest compares
	minPrefix = 3   // letters that may stand for a word they begin
)

// Nearest returns up to n of the candidates that word may be a slip of, the
// nearest by edit distance first. A candidate with more than half of its
// letters wrong is none.
func Nearest(word string, candidates []string, n int) []string {
	if len(word) > maxNear {
		return nil
	}
	type near struct {
		word     string
		distance int
	}
	var found []near
	for _, c := range candidates {
		if len(c) > maxNear {
			continue
		}
		d := levenshtein.ComputeDistance(word, c)
		if len(word) >= minPrefix && strings.HasPrefix(c, word) {
			d = 1 // cut short, not misspelt
		}
		if d <= max(len(word), len(c))/2 {
			found = append(found, near{c, d})
		}
	}
	slices.SortFunc(found, func(a, b near) int {
		if a.distance != b.distance {
			return a.distance - b.distance
		}
		return strings.Compare(a.word, b.word)
	})
	var out []string
	for _, f := range found[:min(max(n, 0), len(found))] {
		out = append(out, f.word)
	}
	return out
}
