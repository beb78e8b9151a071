package plainjson

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
)

var strict = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.RejectUnknownMembers(true))

// UnmarshalKnown is json.Unmarshal for data that is expected to fit v. It reports false for anything else, also for a member
// that v has no field for, and v may then be partly set.
func UnmarshalKnown(data []byte, v any) bool { return jsonv2.Unmarshal(data, v, strict) == nil }
