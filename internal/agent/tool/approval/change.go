package approval

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// Requested returns the arguments that the agent asked for, whether or not the approver has changed them.
func Requested(j job.Record) events.JobData {
	if j.Requested.IsZero() {
		return j.Args
	}
	return j.Requested
}

// RequestOf is CallOf for the call that the agent asked for.
func RequestOf(j job.Record) string {
	j.Args = Requested(j)
	return CallOf(j)
}

// Covers reports whether j was asked for that call, or makes it.
func Covers(j job.Record, call string) bool {
	return CallOf(j) == call || !j.Requested.IsZero() && RequestOf(j) == call
}

// Change returns requested with the members of the JSON object changes in place of its own. Numbers stay as they are written.
//
// It refuses a new name and another type. Either is likely a slip, with which the call would be made as the approver did
// not want it.
func Change(requested, changes []byte) ([]byte, error) {
	args, err := DecodeArgs(requested)
	if err != nil {
		return nil, errors.New("the call has no named arguments")
	}
	values, err := DecodeArgs(changes)
	if err != nil || len(values) == 0 {
		return nil, errors.New(`write a JSON object with the arguments to change, such as {"amount": 50}`)
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		old, has := args[name]
		if !has {
			return nil, fmt.Errorf("the call has no argument %.80q, and only those that it has can be changed", name)
		}
		if was, is := typeOf(old), typeOf(values[name]); was != is && old != nil {
			return nil, fmt.Errorf("the argument %.80q is %s, and cannot become %s", name, was, is)
		}
		for other := range args {
			if _, changed := values[other]; !changed && expr.Fold(other) == expr.Fold(name) {
				return nil, fmt.Errorf("the call also has %.80q, which the tool might read instead of %.80q; change both, or deny the call", other, name)
			}
		}
		args[name] = values[name]
	}
	return plainjson.Marshal(args)
}

// DecodeArgs reads a JSON object, or null. It keeps the last of several equal keys, and numbers as they are written.
func DecodeArgs(data []byte) (object map[string]any, _ error) {
	if err := events.ValidData(data); err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	err := d.Decode(&object)
	return object, err
}

func typeOf(value any) string {
	switch value.(type) {
	case nil:
		return "null"
	case string:
		return "a string"
	case json.Number:
		return "a number"
	case bool:
		return "true or false"
	case []any:
		return "a list"
	}
	return "an object"
}
