package model

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/99designs/gqlgen/graphql"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// Position is a sequence of a stream. JSON numbers lose digits above 2^53, so
// it travels as a string.
type Position uint64

// Epoch is a fencing token, a string for the same reason.
type Epoch uint64

// MarshalGQL writes the position as a decimal string.
func (p Position) MarshalGQL(w io.Writer) { writeUint(w, uint64(p)) }

// UnmarshalGQL reads a decimal string.
func (p *Position) UnmarshalGQL(v any) error {
	n, err := readUint("a position", v)
	*p = Position(n)
	return err
}

// MarshalText makes the position a string in JSON.
func (p Position) MarshalText() ([]byte, error) { return strconv.AppendUint(nil, uint64(p), 10), nil }

// UnmarshalText reads a decimal string.
func (p *Position) UnmarshalText(text []byte) error { return p.UnmarshalGQL(string(text)) }

// MarshalGQL writes the epoch as a decimal string.
func (e Epoch) MarshalGQL(w io.Writer) { writeUint(w, uint64(e)) }

// UnmarshalGQL reads a decimal string.
func (e *Epoch) UnmarshalGQL(v any) error {
	n, err := readUint("an epoch", v)
	*e = Epoch(n)
	return err
}

// MarshalText makes the epoch a string in JSON.
func (e Epoch) MarshalText() ([]byte, error) { return Position(e).MarshalText() }

// UnmarshalText reads a decimal string.
func (e *Epoch) UnmarshalText(text []byte) error { return e.UnmarshalGQL(string(text)) }

// A writer of gqlgen's is a buffer in memory, which cannot fail; this holds for
// every write of this file.
func writeUint(w io.Writer, n uint64) {
	_, _ = io.WriteString(w, `"`+strconv.FormatUint(n, 10)+`"`)
}

func readUint(what string, v any) (uint64, error) {
	s, ok := v.(string)
	if !ok {
		return 0, badScalar("%s is a string of digits, not a %s", what, kindOf(v))
	}
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		return 0, badScalar("%s is a string of digits up to %d", what, uint64(1<<64-1))
	}
	return n, nil
}

// MarshalTime writes t as RFC 3339 in UTC.
func MarshalTime(t time.Time) graphql.Marshaler {
	return graphql.WriterFunc(func(w io.Writer) {
		_, _ = io.WriteString(w, `"`+t.UTC().Format(time.RFC3339Nano)+`"`)
	})
}

// UnmarshalTime reads RFC 3339.
func UnmarshalTime(v any) (time.Time, error) {
	s, ok := v.(string)
	if !ok {
		return time.Time{}, badScalar("a time is a string such as 2030-01-02T03:04:05Z, not a %s", kindOf(v))
	}
	t, err := time.Parse(time.RFC3339Nano, s)
	if err != nil {
		return time.Time{}, badScalar("write a time such as 2030-01-02T03:04:05Z")
	}
	return t, nil
}

// MarshalDuration writes d as ISO 8601.
func MarshalDuration(d time.Duration) graphql.Marshaler { return graphql.MarshalDuration(d) }

// UnmarshalDuration reads ISO 8601; a day has 24 hours.
func UnmarshalDuration(v any) (time.Duration, error) {
	if _, ok := v.(string); !ok {
		return 0, badScalar("a duration is a string such as PT30S, not a %s", kindOf(v))
	}
	d, err := graphql.UnmarshalDuration(v)
	if err != nil {
		return 0, badScalar("write a duration in ISO 8601, such as PT30S or PT10M")
	}
	return d, nil
}

// Elapsed is a Duration in a type that the command line reads and prints. In JSON it is ISO 8601, where a
// time.Duration is a number.
type Elapsed time.Duration

// MarshalGQL writes ISO 8601.
func (d Elapsed) MarshalGQL(w io.Writer) { MarshalDuration(time.Duration(d)).MarshalGQL(w) }

// UnmarshalGQL reads ISO 8601.
func (d *Elapsed) UnmarshalGQL(v any) error {
	read, err := UnmarshalDuration(v)
	if err != nil {
		return err
	}
	*d = Elapsed(read)
	return nil
}

// MarshalJSON writes ISO 8601.
func (d Elapsed) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	d.MarshalGQL(&b)
	return b.Bytes(), nil
}

// UnmarshalText reads ISO 8601.
func (d *Elapsed) UnmarshalText(text []byte) error { return d.UnmarshalGQL(string(text)) }

// JSON is a JSON value as text.
type JSON json.RawMessage

// MarshalGQL writes the value as it is.
func (j JSON) MarshalGQL(w io.Writer) { _, _ = w.Write(j) }

// UnmarshalGQL takes any value and keeps its numbers as they were written.
func (j *JSON) UnmarshalGQL(v any) error {
	data, err := plainjson.Marshal(v)
	if err != nil {
		return badScalar("this is not a JSON value: %v", err)
	}
	*j = JSON(data)
	return nil
}

// MarshalJSON writes the value as it is.
func (j JSON) MarshalJSON() ([]byte, error) { return json.RawMessage(j).MarshalJSON() }

// UnmarshalJSON keeps the value as it is.
func (j *JSON) UnmarshalJSON(data []byte) error { return (*json.RawMessage)(j).UnmarshalJSON(data) }

// kindOf names a value as JSON does, for people.
func kindOf(v any) string {
	switch v.(type) {
	case nil:
		return "null"
	case bool:
		return "boolean"
	case json.Number, int, int64, float64:
		return "number"
	case []any:
		return "list"
	case map[string]any:
		return "object"
	}
	return fmt.Sprintf("%T", v)
}
