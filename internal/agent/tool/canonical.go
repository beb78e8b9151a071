package tool

import (
	"bytes"
	"encoding/json"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// canonical returns arguments in the form that all equal ones have: keys sorted, and each number in one spelling.
func canonical(args json.RawMessage) string {
	var value any
	d := json.NewDecoder(bytes.NewReader(args))
	d.UseNumber()
	if json.Valid(args) && d.Decode(&value) == nil { // else the tool refuses it
		args, _ = json.Marshal(canonicalNumbers(value))
	}
	return string(args)
}

// canonicalNumbers spells a number as a float64 where that loses nothing, because stored call records and mail ids
// were derived from that spelling.
func canonicalNumbers(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for key := range v {
			v[key] = canonicalNumbers(v[key])
		}
	case []any:
		for i := range v {
			v[i] = canonicalNumbers(v[i])
		}
	case json.Number:
		if f, exact := plainjson.Float(v); exact {
			return f
		}
		return json.Number(plainjson.Scientific(v.String()))
	}
	return value
}
