package audit

import (
	"encoding/json"
	"hash/fnv"
	"hash/maphash"
)

// window is how many posts, completions, attempts or steps an audit remembers at least, of each. Their number grows
// with the history, and what contradicts one of them is written soon after it.
const window = 1 << 16

// recent is a map that forgets all but its newest entries. The zero value is empty.
type recent[K comparable, V any] struct{ young, old map[K]V }

func (r *recent[K, V]) get(k K) (v V, ok bool) {
	if v, ok = r.young[k]; !ok {
		v, ok = r.old[k]
	}
	return v, ok
}

func (r *recent[K, V]) put(k K, v V) {
	if r.young == nil || len(r.young) >= window {
		r.old, r.young = r.young, map[K]V{}
	}
	r.young[k] = v
}

// fingerprint stands for values that are only compared later.
func fingerprint(values ...any) uint64 {
	h := fnv.New64a()
	_ = json.NewEncoder(h).Encode(values) // they were decoded from JSON
	return h.Sum64()
}

var seed = maphash.MakeSeed()

// quickprint is a faster fingerprint of some texts and a number, for what an archive has millions of.
func quickprint(number uint64, texts ...string) uint64 {
	for _, text := range texts {
		number = maphash.Comparable(seed, [2]uint64{number, maphash.String(seed, text)})
	}
	return number
}
