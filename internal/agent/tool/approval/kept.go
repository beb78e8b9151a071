package approval

import (
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// maxKept bounds a value that the archive keeps, in bytes.
const maxKept = 256

// KeptArgs returns an object with those of the named arguments that are short scalars, or nil if there are none. It leaves out
// a value that hide changes, because that has a secret. Numbers stay as they were written.
func KeptArgs(args json.RawMessage, names []string, hide func(string) string) json.RawMessage {
	all, _ := DecodeArgs(args) // what cannot be read has nothing to keep
	kept := map[string]any{}
	for _, name := range names {
		value, has := all[name]
		switch value.(type) {
		case string, json.Number, bool, nil:
			if text := fmt.Sprint(value); has && len(text) <= maxKept && (hide == nil || hide(text) == text) {
				kept[name] = value
			}
		default:
		}
	}
	if len(kept) == 0 {
		return nil
	}

	object, _ := plainjson.Marshal(kept) // they were decoded from JSON

	return object
}
