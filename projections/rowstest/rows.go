// Package rowstest gives rows in memory and the contract that every store's
// rows keep. Memory is for one goroutine.
package rowstest

import (
	"bytes"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/projections"
)

// Memory is the simplest Rows there is.
type Memory map[string][]byte

var (
	_ projections.Rows     = Memory{}
	_ projections.Snapshot = Memory{}
)

// Get returns a copy, so that no caller changes a row behind Put's back.
func (m Memory) Get(key string) ([]byte, bool, error) {
	row, found := m[key]
	return bytes.Clone(row), found, nil
}

// Put replaces the row under key.
func (m Memory) Put(key string, row []byte) error {
	m[key] = bytes.Clone(row)
	return nil
}

// Defer encodes the row at once.
func (m Memory) Defer(key string, row any) error {
	data, err := projections.Encode(key, row)
	if err != nil {
		return err
	}

	return m.Put(key, data)
}

// Unmarshal is json.Unmarshal.
func (Memory) Unmarshal(data []byte, row any) error { return json.Unmarshal(data, row) }

// Remember keeps nothing.
func (Memory) Remember(string, any) {}

// Recall finds nothing.
func (Memory) Recall(string) (any, bool) { return nil, false }

// Absent does nothing.
func (Memory) Absent(string) {}

// Committed covers all events, because each write takes effect at once.
func (Memory) Committed() uint64 { return math.MaxUint64 }

// ChangedSince never knows.
func (Memory) ChangedSince(uint64) (_ projections.Changed, now uint64, known bool) {
	return projections.Changed{}, 0, false
}

// Delete removes the row under key, if there is one.
func (m Memory) Delete(key string) error {
	delete(m, key)
	return nil
}

// Scan looks at all keys and sorts those that match: it is made to be right, not
// fast.
func (m Memory) Scan(prefix, after string, limit int) ([]projections.KeyRow, error) {
	return m.page(m.keys(prefix, func(key string) bool { return key > after }), limit), nil
}

// ScanBack is Scan the other way round.
func (m Memory) ScanBack(prefix, before string, limit int) ([]projections.KeyRow, error) {
	keys := m.keys(prefix, func(key string) bool { return before == "" || key < before })
	slices.Reverse(keys)
	return m.page(keys, limit), nil
}

func (m Memory) keys(prefix string, wanted func(string) bool) []string {
	var keys []string
	for key := range m {
		if strings.HasPrefix(key, prefix) && wanted(key) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

func (m Memory) page(keys []string, limit int) []projections.KeyRow {
	var page []projections.KeyRow
	for _, key := range keys[:min(limit, len(keys))] {
		page = append(page, projections.KeyRow{Key: key, Row: bytes.Clone(m[key])})
	}
	return page
}

// Dump renders all rows, so that two sets can be compared as text.
func (m Memory) Dump() string {
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(m)) {
		b.WriteString(key + " " + string(m[key]) + "\n")
	}
	return b.String()
}
