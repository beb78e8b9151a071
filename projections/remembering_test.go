package projections_test

import (
	"encoding/json"
	"testing"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/rowstest"
)

// remembering is rows in memory that keep every value that they were put as.
type remembering struct {
	rowstest.Memory
	t      *rapid.T
	values map[string]any
	given  []any
	were   []string // given, encoded when it was
}

func (m *remembering) Put(key string, row []byte) error {
	delete(m.values, key)
	return m.Memory.Put(key, row)
}

func (m *remembering) Delete(key string) error {
	delete(m.values, key)
	return m.Memory.Delete(key)
}

func (m *remembering) Remember(key string, row any) {
	m.values[key] = row
	m.given, m.were = append(m.given, row), append(m.were, string(must(json.Marshal(row))))
}

func (m *remembering) Defer(key string, row any) error {
	data := must(projections.Encode(key, row))
	if err := m.Put(key, data); err != nil || len(data) > projections.MaxDeferred {
		m.t.Fatalf("%d bytes were deferred under %s: %v", len(data), key, err)
	}
	m.Remember(key, row)

	return nil
}

func (m *remembering) Recall(key string) (any, bool) {
	row, ok := m.values[key]
	return row, ok
}

func (m *remembering) Absent(key string) {
	if _, found := m.Memory[key]; found {
		m.t.Fatalf("there is a row under %s, which was told absent", key)
	}
}

// Rows that remember what they were put as get the same rows as others, and none of
// what they remember is changed in place: a store may keep it although the event that
// recalled it was refused.
func TestRememberingRows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		log := anyLog(t)
		for range rapid.IntRange(0, projections.MaxSkips+2).Draw(t, "skips") {
			seq := uint64(1000 + len(log))
			log = append(log, at(events.StreamFleet, seq, events.TriggerSkipped{Handle: "dev", EventID: "e", Why: events.SkipCompleted}))
		}
		plain, rows := rowstest.Memory{}, &remembering{Memory: rowstest.Memory{}, t: t, values: map[string]any{}}
		for _, r := range log {
			if err := projections.Apply(plain, r); err != nil {
				t.Fatal(err)
			}
			if err := projections.Apply(rows, r); err != nil {
				t.Fatal(err)
			}
		}
		if got, want := rows.Dump(), plain.Dump(); got != want {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
		for i, row := range rows.given {
			if got := string(must(json.Marshal(row))); got != rows.were[i] {
				t.Fatalf("a remembered row was changed in place:\ngot  %s\nwant %s", got, rows.were[i])
			}
		}
	})
}
