package projections

import (
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// MaxDeferred bounds the encoding of a deferred row, in bytes.
const MaxDeferred = 1 << 10

// Encode returns the stored form of a row. It is canonical: struct fields in their
// order, map keys sorted, nothing escaped that JSON does not ask for.
func Encode(key string, row any) ([]byte, error) {
	data, err := plainjson.Marshal(row)
	if err != nil {
		return nil, fmt.Errorf("row %s: %w", key, err)
	}
	return data, nil
}

// decode reads a row that came from rows.
func decode[T any](rows RowReader, kr KeyRow) (row T, err error) {
	if rows.Unmarshal(kr.Row, &row) == nil {
		return row, nil
	}

	row = *new(T) // the failure may have left a part of the row
	if err := json.Unmarshal(kr.Row, &row); err != nil {
		return row, fmt.Errorf("row %s: %w", kr.Key, err)
	}
	return row, nil
}

// get reads the row under key into a T; the zero T where there is none.
func get[T any](rows RowReader, key string) (row T, found bool, err error) {
	if value, ok := rows.Recall(key); ok {
		if row, ok := value.(T); ok {
			return row, true, nil
		}
	}
	data, found, err := rows.Get(key)
	if err != nil || !found {
		return row, false, err
	}
	row, err = decode[T](rows, KeyRow{key, data})
	return row, err == nil, err
}

// put writes row under key.
func put(rows Rows, key string, row any) error {
	if row == (struct{}{}) {
		return rows.Put(key, []byte("{}"))
	}
	data, err := Encode(key, row)
	if err != nil {
		return err
	}
	if err := rows.Put(key, data); err != nil {
		return err
	}
	rows.Remember(key, row)
	return nil
}

// putNew is put for a key that has the position of the present event, and so cannot have a row yet.
func putNew(rows Rows, key string, row any) error {
	rows.Absent(key)
	return put(rows, key, row)
}
