package events

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"
)

// MaxLevels is how deep data that others write may be nested. Readers give up somewhere: Go's at 10,000 levels,
// Python's below 1,000. What is put around the data counts, too.
const MaxLevels = 500

// maxRead is how deep the data of an event may be nested for Decode to read it.
const maxRead = 10_000

// ValidData says why data that others wrote cannot be passed on as it is, or nil. Without the check an event with it
// might not be readable, which would stop every view, and a program would be given bytes that are no text.
func ValidData(data []byte) error {
	switch {
	case !json.Valid(data):
		return errors.New("not JSON")
	case !utf8.Valid(data):
		return errors.New("not UTF-8")
	case deeper(data, MaxLevels):
		return fmt.Errorf("nested more than %d levels deep", MaxLevels)
	}
	return nil
}

// deeper reports whether a JSON value is nested in more than so many levels. Few values have so many brackets at all.
func deeper(data []byte, most int) bool {
	if bytes.Count(data, []byte("["))+bytes.Count(data, []byte("{")) <= most {
		return false
	}
	level, quoted := 0, false
	for i := 0; i < len(data) && level <= most; i++ {
		switch c := data[i]; {
		case quoted && c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '[', c == '{':
			level++
		case c == ']', c == '}':
			level--
		}
	}
	return level > most
}
