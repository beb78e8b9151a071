package rest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// maxForm bounds a form in a body. Each value repeats the keys above it, so small arguments can make a huge form.
const maxForm = 4 << 20

var separators = map[string]string{Comma: ",", Space: " ", Pipe: "|"}

// form encodes arguments, as Sent returns them, as a query or a form of at most limit bytes.
func (e *Endpoint) form(names []string, args map[string]any, limit int) (string, error) {
	w := formWriter{limit: limit}
	for _, name := range names {
		if args[name] == nil {
			continue
		}
		if err := w.argument(name, e.Style[name], args[name]); err != nil {
			return "", fmt.Errorf("%s: %w", name, err)
		}
	}

	return w.out.String(), nil
}

// A formWriter stops at the first pair that takes it past its limit.
type formWriter struct {
	out   strings.Builder
	limit int
}

func (w *formWriter) argument(name, style string, value any) error {
	if separator, joins := separators[style]; joins {
		list, err := joined(value, separator, w.limit)
		if err != nil {
			return err
		}
		return w.pair(name, list)
	}

	list, isList := value.([]any)
	if !isList || style == Brackets || slices.ContainsFunc(list, nested) {
		return w.bracketed(name, value)
	}

	for _, item := range list {
		if err := w.pair(name, text(item)); err != nil {
			return err
		}
	}

	return nil
}

// bracketed puts the keys of an object in brackets after its name. As names of their own, they could replace other
// arguments.
func (w *formWriter) bracketed(name string, value any) error {
	switch v := value.(type) {
	case []any:
		for i, item := range v {
			if err := w.bracketed(name+"["+strconv.Itoa(i)+"]", item); err != nil {
				return err
			}
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if strings.ContainsAny(key, "[]") { // it could pose as a nested value, which the schema and the rules have not seen
				return errors.New("it has a key with a bracket")
			}
			if err := w.bracketed(name+"["+key+"]", v[key]); err != nil {
				return err
			}
		}
	default:
		return w.pair(name, text(v))
	}

	return nil
}

func (w *formWriter) pair(name, value string) error {
	if w.out.Len() > 0 {
		w.out.WriteByte('&')
	}
	w.out.WriteString(escape(name) + "=" + escape(value))

	if w.out.Len() > w.limit {
		return tooLong(w.limit)
	}
	return nil
}

func tooLong(limit int) error {
	return fmt.Errorf("it takes too many bytes in the request, and at most %d are sent", limit)
}
