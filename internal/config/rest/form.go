package rest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"mime/multipart"
	"net/textproto"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// maxForm bounds a form in a body. Each value repeats the keys above it, so small arguments can make a huge form.
const maxForm = 4 << 20

var separators = map[string]string{Comma: ",", Space: " ", Pipe: "|"}

// form encodes arguments, as Sent returns them, as a query or a form of at most limit bytes.
func (e *Endpoint) form(names []string, args map[string]any, limit int) (string, error) {
	w := formWriter{limit: limit, taken: map[string]bool{}}
	for _, name := range names {
		w.taken[expr.Fold(strings.TrimSuffix(e.SentAs(name), "[]"))] = true
	}

	for _, name := range names {
		if args[name] == nil {
			continue
		}
		if err := w.argument(e.SentAs(name), e.Style[name], e.styled(name, args[name])); err != nil {
			return "", fmt.Errorf("%s: %w", name, err)
		}
	}

	return w.out.String(), nil
}

// styled returns an argument with the style json as its text, and any other as it is.
func (o Operation) styled(name string, value any) any {
	if o.Style[name] != AsJSON {
		return value
	}

	encoded, _ := plainjson.Marshal(value) // it was decoded from JSON

	return string(encoded)
}

// inParts returns the pairs of an encoded form as a multipart body.
func (e *Endpoint) inParts(form string) (body []byte, contentType string, _ error) {
	isJSON := map[string]bool{}
	for _, name := range e.placed[InBody] {
		isJSON[e.SentAs(name)] = e.Style[name] == AsJSON
	}

	var out bytes.Buffer
	w := multipart.NewWriter(&out)
	for pair := range strings.FieldsFuncSeq(form, func(r rune) bool { return r == '&' }) {
		name, value, _ := strings.Cut(pair, "=")
		name, _ = url.QueryUnescape(name) // formWriter has escaped both
		value, _ = url.QueryUnescape(value)
		if strings.ContainsAny(name, `"\%;`) || strings.ContainsFunc(name, unicode.IsControl) { // servers differ in how they read those
			return nil, "", fmt.Errorf("%.80q cannot name a field of this form", name)
		}

		header := textproto.MIMEHeader{"Content-Disposition": {`form-data; name="` + name + `"`}}
		if isJSON[name] {
			header.Set("Content-Type", JSON)
		}
		part, _ := w.CreatePart(header) // a buffer takes every write
		_, _ = part.Write([]byte(value))
		if out.Len() > maxForm {
			return nil, "", tooLong(maxForm)
		}
	}
	err := w.Close()

	return out.Bytes(), w.FormDataContentType(), err
}

// A formWriter stops at the first pair that takes it past its limit.
type formWriter struct {
	out   strings.Builder
	limit int
	taken map[string]bool // the names of all arguments in this form, by expr.Fold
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
			if err := w.below(name, strconv.Itoa(i), item); err != nil {
				return err
			}
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if strings.ContainsAny(key, "[]") { // it could pose as a nested value, which the schema and the rules have not seen
				return errors.New("it has a key with a bracket")
			}
			if err := w.below(name, key, v[key]); err != nil {
				return err
			}
		}
	default:
		return w.pair(name, text(v))
	}

	return nil
}

// below writes a field or an item, unless it would pose as an argument such as filter[customer].
func (w *formWriter) below(name, key string, value any) error {
	name += "[" + key + "]"
	if w.taken[expr.Fold(name)] {
		return fmt.Errorf("%.80s is an argument of its own, and must be left out here", name)
	}

	return w.bracketed(name, value)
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
