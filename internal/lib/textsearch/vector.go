package textsearch

import (
	"fmt"
	"math"
	"slices"
)

// Vector is what a text means to an embedding model, in a form that is small to store.
// Only the direction matters.
type Vector struct {
	Model  string
	Values []byte // one signed byte a dimension
	// Usual is how similar texts are to this one that have nothing to do with it. Only a query
	// needs it; see Among.
	Usual float64
}

// Everyday are texts that have nothing to do with most questions.
var Everyday = []string{
	"The soup needs two carrots and a pinch of salt.", "It will rain along the coast tonight.",
	"She practises the violin before breakfast.", "The museum is closed on Mondays.",
	"He painted the garden fence green.", "Their team won in the last minute.",
	"The train to the mountains was full.", "Cats sleep for most of the day.",
}

// Among returns v with what is usual among other texts: those of Everyday, as a rule.
func (v Vector) Among(others []Vector) Vector {
	v.Usual = 0
	size := length(v.Values)
	for _, o := range others {
		if v.comparable(o) {
			v.Usual += max(0, similarity(v.Values, o.Values, size, length(o.Values))) / float64(len(others))
		}
	}
	return v
}

// comparable says whether both vectors come from one model.
func (v Vector) comparable(o Vector) bool {
	return v.Model == o.Model && len(v.Values) == len(o.Values)
}

// Quantize makes a Vector from a model's answer. It refuses an answer that has no direction.
func Quantize(model string, values []float32) (Vector, error) {
	longest := 0.0
	for i, v := range values {
		size := math.Abs(float64(v))
		if math.IsNaN(size) || math.IsInf(size, 0) {
			return Vector{}, fmt.Errorf("vector of model %q: value %d of %d is %v", model, i+1, len(values), v)
		}
		longest = max(longest, size)
	}
	if longest == 0 {
		return Vector{}, fmt.Errorf("vector of model %q: none of its %d values differs from zero", model, len(values))
	}
	quantized := Vector{Model: model, Values: make([]byte, len(values))}
	for i, v := range values {
		quantized.Values[i] = byte(int8(math.Round(float64(v) / longest * math.MaxInt8)))
	}
	return quantized, nil
}

// PutVector adds or replaces the vector of a document. If the index has no such document,
// nothing changes: Put the document first.
func (x *Index) PutVector(id string, v Vector) {
	if slot, known := x.slots[id]; known {
		x.rows[slot].vector, x.rows[slot].vectorLength = v, length(v.Values)
	}
}

const (
	standsOut = 0.3 // how far a similarity must be on the way from the usual one to identity
	few       = 8   // documents that say as little about what is usual as the query itself
)

// Meaning is in a hit's Why if its vector matched.
const Meaning = "meaning"

// SearchWith is Search with the query's vector as well: documents are scored by words and by
// meaning, and the two scores are added. Vectors of another model or width are passed over.
func (x *Index) SearchWith(query string, vector Vector, limit int, keep func(id string) bool) []Hit {
	s := x.newSearch()
	if keep != nil {
		for slot, used := range s.kept {
			s.kept[slot] = used && keep(x.rows[slot].id)
		}
	}
	return s.run(query, vector, limit)
}

// fuse adds to each document's score by words, as a share of the best, how close its meaning is. Ranks would hide by
// how much a document leads, so that a crowd of similar texts could outvote the one with the rare word. If all words
// match weakly they count half, so that a stray word does not outrank a close meaning.
func (x *Index) fuse(byWords, byMeaning []match) []match {
	if len(byMeaning) == 0 {
		return byWords
	}
	best, weight := 0.0, 0.5
	for _, m := range byWords {
		if best = max(best, m.score); m.strong {
			weight = 1
		}
	}
	joined := make([]match, len(x.rows))
	for _, m := range byWords {
		m.score *= weight / best
		joined[m.slot] = m
	}
	for _, n := range byMeaning {
		if m := &joined[n.slot]; m.score > 0 || n.near {
			m.slot, m.near, m.score = n.slot, n.near, m.score+n.score
		}
	}
	return slices.DeleteFunc(joined, func(m match) bool { return m.score == 0 })
}

// byMeaning scores the documents that are more similar to a vector than is usual: from 0 for that to 1 for identity.
// How similar unrelated texts are differs from model to model, so the mean over the kept documents
// says what is usual. A few documents say little about it, so there the query's own Usual counts.
func (x *Index) byMeaning(vector Vector, kept []bool) []match {
	var all []match
	sum, size := few*vector.Usual, length(vector.Values)
	for slot, r := range x.rows {
		if !kept[slot] || !r.vector.comparable(vector) {
			continue
		}
		if s := similarity(r.vector.Values, vector.Values, r.vectorLength, size); s > 0 {
			sum += s
			all = append(all, match{slot: uint32(slot), score: s})
		}
	}
	usual := sum / float64(len(all)+few)
	all = slices.DeleteFunc(all, func(m match) bool { return min(m.score, 1) <= usual })
	for i, m := range all {
		score := (min(m.score, 1) - usual) / (1 - usual)
		all[i].score, all[i].near = score, score >= standsOut
	}
	return all
}

// similarity is the cosine of the angle between two vectors of equal width and these lengths, 0 if
// one of them has no direction.
func similarity(a, b []byte, lengthA, lengthB float64) float64 {
	if lengthA == 0 || lengthB == 0 {
		return 0
	}
	return float64(product(a, b)) / (lengthA * lengthB)
}

func length(v []byte) float64 { return math.Sqrt(float64(product(v, v))) }

// product is the scalar product of two vectors of equal width.
func product(a, b []byte) int {
	sum := 0
	b = b[:len(a)]
	for i, v := range a {
		sum += int(int8(v)) * int(int8(b[i]))
	}
	return sum
}
