package recall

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
	fusion    = 60  // softens the difference between the first ranks: the customary constant
	standsOut = 0.3 // how far a similarity must be on the way from the usual one to identity
	few       = 8   // documents that say as little about what is usual as the query itself

)

// Meaning is in a hit's Why if its vector matched.
const Meaning = "meaning"

// SearchWith is Search with the query's vector as well: documents are ranked by words and by
// meaning, and the two ranks are joined. Vectors of another model or width are passed over.
func (x *Index) SearchWith(query string, vector Vector, limit int, keep func(id string) bool) []Hit {
	s := x.newSearch()
	if keep != nil {
		for slot, used := range s.kept {
			s.kept[slot] = used && keep(x.rows[slot].id)
		}
	}
	return s.run(query, vector, limit)
}

// fuse joins two rankings by reciprocal rank. Weak matches count half, so that a stray word does
// not outrank a close meaning.
func (x *Index) fuse(byWords, near []match) []match {
	if len(near) == 0 {
		return byWords
	}
	slices.SortFunc(byWords, x.order)
	joined := make([]match, len(x.rows))
	for rank, m := range byWords {
		if m.score = 1 / float64(fusion+rank+1); !m.strong {
			m.score /= 2
		}
		joined[m.slot] = m
	}
	for rank, n := range near {
		m := &joined[n.slot]
		m.slot, m.near, m.score = n.slot, true, m.score+1/float64(fusion+rank+1)
	}
	return slices.DeleteFunc(joined, func(m match) bool { return m.score == 0 })
}

// near returns the documents whose meaning stands out as close to a vector, the closest first.
// How similar unrelated texts are differs from model to model, so the mean over the kept documents
// says what is usual. A few documents say little about it, so there the query's own Usual counts.
func (x *Index) near(vector Vector, kept []bool) []match {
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
	all = slices.DeleteFunc(all, func(m match) bool {
		return m.score < usual+standsOut*(1-usual)
	})
	slices.SortFunc(all, x.order)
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
