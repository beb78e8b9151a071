package textsearch

import (
	"slices"
	"strings"
	"unicode"
)

// gram is three neighbouring letters of a term. A zero pads the start.
type gram [3]rune

// spellings finds terms that are spelt alike: inflections in any language, parts of compounds and
// typos. It indexes the vocabulary rather than the documents, which keeps it small.
type spellings map[gram][]*term

// gramsOf returns the distinct grams of a term. Numbers and codes have none: they match exactly or not at all.
func gramsOf(name string) (grams []gram) {
	if strings.ContainsFunc(name, func(r rune) bool { return unicode.IsDigit(r) || unspaced(r) }) {
		return nil
	}
	var g gram
	for i, r := range name {
		if g = (gram{g[1], g[2], r}); i > 0 && !slices.Contains(grams, g) {
			grams = append(grams, g)
		}
	}
	return grams
}

func (s spellings) add(t *term) {
	grams := gramsOf(t.name)
	t.grams = len(grams)
	for _, g := range grams {
		s[g] = append(s[g], t)
	}
}

func (s spellings) remove(t *term) {
	for _, g := range gramsOf(t.name) {
		if s[g] = slices.DeleteFunc(s[g], func(other *term) bool { return other == t }); len(s[g]) == 0 {
			delete(s, g)
		}
	}
}

// similar calls found for each other term that resembles name, with a similarity of at most 1.
func (s spellings) similar(name string, found func(t *term, similarity float64)) {
	grams := gramsOf(name)
	for _, g := range grams {
		for _, t := range s[g] {
			t.shared++
		}
	}
	for _, g := range grams {
		for _, t := range s[g] {
			if t.shared > 1 && t.name != name {
				if score := resemblance(name, len(grams), t); score >= minSimilarity {
					found(t, score)
				}
			}
			t.shared = 0
		}
	}
}

// resemblance is the Dice coefficient of the grams of name and t, raised for the parts of compounds.
func resemblance(name string, grams int, t *term) float64 {
	short, long := name, t.name
	if len(short) > len(long) {
		short, long = long, short
	}
	if t.shared < 3 && !strings.HasPrefix(long, short) { // unrelated words often share that little
		return 0
	}
	dice := 2 * float64(t.shared) / float64(grams+t.grams)
	if t.shared >= 3 && strings.Contains(long, short) {
		return max(dice, ofPart)
	}
	return dice
}
