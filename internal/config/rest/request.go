package rest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// maxHead bounds a request's URL, and the value of a header. Most servers have a much lower limit.
const maxHead = 64 << 10

// Request returns the request that makes a call, without the server's own headers. base is the server's URL, and all are
// its operations. An error tells the agent what is wrong with its arguments.
func (e *Endpoint) Request(ctx context.Context, base string, all []Operation, raw json.RawMessage) (*http.Request, error) {
	written, err := e.schema.read(raw)
	if err != nil {
		return nil, err
	}

	if err := e.schema.checker.Validate(e.withoutUnsentNulls(written)); err != nil {
		return nil, errors.New(problems(err))
	}

	args := e.Sent(written)
	if err := e.checkOmissions(written, args); err != nil {
		return nil, err
	}

	address, err := e.address(base, all, args)
	if err != nil {
		return nil, err
	}

	contentType := cmp.Or(e.ContentType, JSON)
	body, err := e.body(args)
	if err == nil && body != nil && contentType == Multipart {
		body, contentType, err = e.inParts(string(body))
	}
	if err != nil {
		return nil, err
	}

	r, err := http.NewRequestWithContext(ctx, e.Method, address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Accept", JSON+", */*;q=0.8")
	if body != nil {
		r.Header.Set("Content-Type", contentType)
	}
	for _, name := range e.placed[InHeader] {
		if args[name] == nil {
			continue
		}
		value, err := joined(e.styled(name, args[name]), ",", maxHead)
		if err != nil || strings.ContainsFunc(value, unicode.IsControl) || value != strings.TrimSpace(value) { // net/http would trim it after the rules have seen it
			return nil, fmt.Errorf("%s must be one line of text without blanks around it, of at most %d bytes", name, maxHead)
		}
		r.Header.Set(e.SentAs(name), value)
	}
	return r, nil
}

func (e *Endpoint) address(base string, all []Operation, args map[string]any) (string, error) {
	others := slices.Clone(e.ExceptPaths)
	for _, o := range all {
		if o.Answers(e.Method) {
			others = append(others, o.Path)
		}
	}
	path, err := e.expand(args, others)
	if err != nil {
		return "", err
	}

	query, err := e.form(e.placed[InQuery], args, maxHead)
	if err != nil {
		return "", err
	}
	u, err := url.Parse(base)
	if err != nil {
		return "", err
	}
	address := u.Scheme + "://" + u.Host + strings.TrimRight(u.EscapedPath(), "/") + path
	if query = strings.Trim(u.RawQuery+"&"+query, "&"); query != "" {
		address += "?" + query
	}
	if len(address) > maxHead {
		return "", fmt.Errorf("the arguments make an address of %d bytes, and at most %d are sent", len(address), maxHead)
	}
	return address, nil
}

// body returns nil if the request has none.
func (e *Endpoint) body(args map[string]any) ([]byte, error) {
	switch whole := e.placed[WholeBody]; {
	case !e.hasBody() || e.omitsBody(args):
		return nil, nil
	case e.HasForm():
		form, err := e.form(e.placed[InBody], args, maxForm)
		return []byte(form), err
	case len(whole) > 0:
		return e.wholeBody(whole[0], args)
	}

	fields := map[string]any{}
	for _, name := range e.placed[InBody] {
		if value, given := args[name]; given {
			fields[e.SentAs(name)] = value
		}
	}

	return plainjson.Marshal(fields)
}

// omitsBody reports whether a call does without an optional body that has required fields, for which the API would refuse
// an empty object. The import marks such a body with a field that requires itself, which has no other use in a schema.
func (e *Endpoint) omitsBody(args map[string]any) bool {
	marked := false
	for _, name := range e.placed[InBody] {
		if _, given := args[name]; given {
			return false
		}
		marked = marked || slices.Contains(e.schema.checker.DependentRequired[name], name)
	}

	return marked
}

// wholeBody refuses a field that has the name of an argument and another value, also if that argument is left out: rules and
// bindings know only the argument.
func (e *Endpoint) wholeBody(name string, args map[string]any) ([]byte, error) {
	body, given := args[name]
	if !given {
		return nil, nil
	}

	others := map[string][]string{} // by expr.Fold
	for _, other := range e.schema.names {
		if other != name {
			others[expr.Fold(other)] = append(others[expr.Fold(other)], other)
		}
		if sentAs, renamed := e.Names[other]; renamed && other != name {
			others[expr.Fold(sentAs)] = append(others[expr.Fold(sentAs)], other)
		}
	}

	fields, _ := body.(map[string]any)
	for field, inBody := range fields {
		if Reserved(InBody, field) {
			return nil, fmt.Errorf("%s.%s could change the request's method, and must be left out", name, field)
		}
		for _, other := range others[expr.Fold(field)] {
			if value, given := args[other]; !given || !reflect.DeepEqual(value, inBody) {
				return nil, fmt.Errorf("%s.%.80s must have the same value as the argument %s, or be left out", name, field, other)
			}
		}
	}

	return plainjson.Marshal(body)
}

func nested(value any) bool {
	switch value.(type) {
	case []any, map[string]any:
		return true
	}
	return false
}

// joined returns a single value, or a list of them, as one text of at most limit bytes.
func joined(value any, separator string, limit int) (string, error) {
	list, isList := value.([]any)
	if !isList {
		list = []any{value}
	}

	texts := make([]string, len(list))
	size := -len(separator)
	for i, one := range list {
		if one == nil || nested(one) {
			return "", errors.New("write a single value, or a list of them")
		}
		texts[i] = text(one)
		if isList && strings.Contains(texts[i], separator) {
			return "", fmt.Errorf("an item has %q, which separates the items", separator)
		}

		size += len(separator) + len(texts[i])
		if size > limit { // 1e999 has a thousand digits
			return "", tooLong(limit)
		}
	}

	return strings.Join(texts, separator), nil
}

// text spells a whole number without a fraction or an exponent. The schema takes 1e3 for an integer, and a server that
// parses it as one may read 1.
func text(value any) string {
	if number, ok := value.(json.Number); ok {
		if exact, ok := new(big.Rat).SetString(number.String()); ok && exact.IsInt() {
			return exact.RatString()
		}
	}
	return fmt.Sprint(value)
}
