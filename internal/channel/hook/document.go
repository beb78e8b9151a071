package hook

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// A document is JSON of which only the paths that are asked for are kept. A body can have 25 MiB, and would take forty
// times as much if all of its values were.
type document struct {
	raw      json.RawMessage
	children map[string]*document // those that were asked for; nil if there is no such child
}

// child returns a field of an object, or an item of a list. A child that is null is found, and nil.
func (d *document) child(key string) (_ *document, found bool) {
	if d == nil {
		return nil, false
	}
	child, known := d.children[key]
	if !known {
		if raw := member(d.raw, key); raw != nil {
			child = &document{raw: raw}
		}
		if d.children == nil {
			d.children = map[string]*document{}
		}
		d.children[key] = child
	}
	if child != nil && string(child.raw) == "null" {
		return nil, true
	}
	return child, child != nil
}

// member returns the part of raw that is its field or item with that key, or nil. Of equal fields, the last counts.
func member(raw []byte, key string) (found []byte) {
	dec := json.NewDecoder(bytes.NewReader(raw))
	open, _ := dec.Token() // what is not JSON has no members
	index, err := strconv.Atoi(key)
	isList := open == json.Delim('[') && err == nil
	if !isList && open != json.Delim('{') {
		return nil
	}
	var value json.RawMessage
	for i := 0; dec.More() && (!isList || i <= index); i++ {
		wanted := i == index
		if !isList {
			name, err := dec.Token()
			if err != nil {
				return nil
			}
			wanted = name == key
		}
		if dec.Decode(&value) != nil {
			return nil
		}
		if wanted {
			end := int(dec.InputOffset())
			found = raw[end-len(value) : end]
		}
	}
	return found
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
