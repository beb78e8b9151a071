package hook

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// A document is JSON that is decoded only along the paths that are asked for, because a body can have 25 MiB.
type document struct {
	raw json.RawMessage

	opened bool
	fields map[string]*document // a nil value is null
	items  []*document
}

// UnmarshalJSON keeps a value for later.
func (d *document) UnmarshalJSON(raw []byte) error {
	d.raw = bytes.Clone(raw)
	return nil
}

func (d *document) child(key string) (child *document, found bool) {
	if d == nil {
		return nil, false
	}
	if !d.opened && json.Unmarshal(d.raw, &d.fields) != nil {
		_ = json.Unmarshal(d.raw, &d.items) // a scalar has neither
	}
	d.opened = true
	if i, err := strconv.Atoi(key); err == nil && i >= 0 && i < len(d.items) {
		return d.items[i], true
	}
	child, found = d.fields[key]
	return child, found
}

func (d *document) at(path string) (_ *document, found bool) {
	for key := range strings.SplitSeq(path, ".") {
		if d, found = d.child(key); !found {
			break
		}
	}
	return d, found
}

// text returns the string, number or boolean at path. Numbers are as written, so large ids are not rounded.
func (d *document) text(path string) (string, bool) {
	value, _ := d.at(path)
	if value == nil || value.raw[0] == '{' || value.raw[0] == '[' {
		return "", false
	}
	var s string
	if json.Unmarshal(value.raw, &s) != nil {
		s = string(value.raw)
	}
	return s, true
}

func (d *document) matches(path string, values []string) bool {
	if value, found := d.at(path); found && value == nil {
		return slices.Contains(values, "null")
	}
	text, ok := d.text(path)
	return ok && slices.Contains(values, text)
}

// passes reports whether every path of when matches, and none of unless.
func (d *document) passes(when, unless map[string][]string) bool {
	for path, values := range when {
		if !d.matches(path, values) {
			return false
		}
	}
	for path, values := range unless {
		if d.matches(path, values) {
			return false
		}
	}
	return true
}
