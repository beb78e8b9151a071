package plainjson

import (
	"encoding/json"

	jsonv2 "github.com/go-json-experiment/json"
	jsonv1 "github.com/go-json-experiment/json/v1"
)

// Unmarshal is a faster json.Unmarshal, for what every turn decodes. It uses the decoder that Go 1.27
// has in package json. If that fails, package json decodes the data, so errors keep their types and their words.
// v must have no json.Number, which that decoder takes for a string. Unlike package json, Unmarshal accepts escapes within a time.
func Unmarshal(data []byte, v any) error {
	if jsonv1.Unmarshal(data, v) == nil {
		return nil
	}
	return json.Unmarshal(data, v)
}

var strict = jsonv2.JoinOptions(jsonv1.DefaultOptionsV1(), jsonv2.RejectUnknownMembers(true))

// UnmarshalKnown is Unmarshal for data that is expected to fit v. It reports false for anything else, also for a member
// that v has no field for, and v may then be partly set.
func UnmarshalKnown(data []byte, v any) bool { return jsonv2.Unmarshal(data, v, strict) == nil }

// Valid is json.Valid, by the same decoder.
func Valid(data []byte) bool { return jsonv1.Valid(data) }
