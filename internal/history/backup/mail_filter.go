package backup

import "hash/maphash"

// Bounds on the size of a mailFilter, in words. The largest takes 4 MiB; with a million keys, fewer than one
// answer in a thousand is a false positive.
const (
	minFilterWords = 1 << 12
	maxFilterWords = 1 << 19
)

// mailFilter is a blocked Bloom filter of the mail in a backup. A false positive only makes a restore keep a
// completion for longer.
type mailFilter []uint64

var mailSeed = maphash.MakeSeed()

func newMailFilter(count uint64) mailFilter {
	return make(mailFilter, min(max(count, minFilterWords), maxFilterWords))
}

func (f mailFilter) locate(handle, id string) (word *uint64, bits uint64) {
	hash := maphash.Comparable(mailSeed, [2]string{handle, id})
	for range 6 {
		bits |= 1 << (hash % 64)
		hash /= 64
	}
	return &f[hash%uint64(len(f))], bits
}

func (f mailFilter) add(handle, id string) {
	word, bits := f.locate(handle, id)
	*word |= bits
}

func (f mailFilter) mayHave(handle, id string) bool {
	word, bits := f.locate(handle, id)
	return *word&bits == bits
}
