package webchat

import (
	"context"
	"encoding/json"
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/seat-tenure/tenure/events/streams"
)

// maxIndexAge bounds how long an index has entries that have expired from their transcript.
const maxIndexAge = time.Hour

// An index says which entries a transcript had up to a position, so that a node reads each of them once. It has only
// hashes, and so nothing of a visitor that an erasure would have to reach. The zero value has read nothing.
type index struct {
	keys  []uint64 // of the newest entries, oldest first; shared, so never changed in place
	last  uint64   // the position
	began time.Time
}

var indexSeed = maphash.MakeSeed()

func keyOf(from, id string) uint64 { return maphash.Comparable(indexSeed, [2]string{from, id}) }

// find reports whether the transcript has that entry, and returns its last position.
func (s *Store) find(ctx context.Context, v Visitor, from, id string) (found bool, last uint64, err error) {
	x := s.validIndex(ctx, v)
	keys := slices.Clone(x.keys)
	x.last, err = s.Read(ctx, v, x.last, func(e Entry) error {
		keys = append(keys, keyOf(e.From, e.ID))
		return nil
	})
	if err != nil {
		return false, 0, err
	}
	x.keys = keys[max(0, len(keys)-streams.ChatEntries):]
	s.indexes.put(v.digest(), x)
	return slices.Contains(x.keys, keyOf(from, id)), x.last, nil
}

// validIndex returns the visitor's index if its newest entry is found in its place, and else an empty one. Any node may
// have erased the transcript since.
func (s *Store) validIndex(ctx context.Context, v Visitor) index {
	x, empty := s.indexes.get(v.digest()), index{began: time.Now()}
	if len(x.keys) == 0 || time.Since(x.began) > maxIndexAge {
		return empty
	}
	m, err := s.stream().Next(ctx, s.transcript(v), x.last)
	var e Entry
	if err != nil || m.Seq != x.last || json.Unmarshal(m.Data, &e) != nil || keyOf(e.From, e.ID) != x.keys[len(x.keys)-1] {
		return empty
	}
	return x
}

// indexes keeps those of the visitors who wrote last.
type indexes struct {
	mu     sync.Mutex
	recent *simplelru.LRU[string, index] // by the visitor's digest
}

func (xs *indexes) get(digest string) (x index) {
	xs.mu.Lock()
	defer xs.mu.Unlock()
	if xs.recent != nil {
		x, _ = xs.recent.Get(digest)
	}
	return x
}

func (xs *indexes) put(digest string, x index) {
	xs.mu.Lock()
	defer xs.mu.Unlock()
	if xs.recent == nil {
		xs.recent, _ = simplelru.NewLRU[string, index](maxStreams, nil) // the size is positive
	}
	xs.recent.Add(digest, x)
}
