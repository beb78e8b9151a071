package rest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/support/expr"
	"github.com/seat-tenure/tenure/internal/support/plainjson"
)

// maxHead bounds a request's URL, and the value of a header. Most servers have a much lower limit.
const maxHead = 64 << 10

// Request returns the request that makes a call, without the server's own headers. base is the server's URL, and all are
// its operations. An error tells the agent what is wrong with its arguments.
func (e *Endpoint) Request(ctx context.Context, base string, all []Operation, raw json.RawMessage) (*http.Request, error) {
	args, err := e.schema.read(raw)
	if err != nil {
		return nil, err
	}
	address, err := e.address(base, all, args)
	if err != nil {
		return nil, err
	}
	body, err := e.body(args)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, e.Method, address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Accept", JSON+", */*;q=0.8")
	if body != nil {
		r.Header.Set("Content-Type", cmp.Or(e.ContentType, JSON))
	}
	for _, name := range e.placed[InHeader] {
		if args[name] == nil {
			continue
		}
		value, err := joined(args[name], ",")
		if err != nil || len(value) > maxHead || strings.ContainsFunc(value, unicode.IsControl) || value != strings.TrimSpace(value) { // net/http would trim it after the rules have seen it
			return nil, fmt.Errorf("%s must be one line of text without blanks around it, of at most %d bytes", name, maxHead)
		}
		r.Header.Set(name, value)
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
	query, err := e.form(e.placed[InQuery], args)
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
	case !e.hasBody():
		return nil, nil
	case e.ContentType == Form:
		form, err := e.form(e.placed[InBody], args)
		return []byte(form), err
	case len(whole) > 0:
		return wholeBody(whole[0], args)
	}
	fields := maps.Clone(args)
	maps.DeleteFunc(fields, func(name string, _ any) bool { return !slices.Contains(e.placed[InBody], name) })
	return plainjson.Marshal(fields)
}

// wholeBody refuses a field that has the name of an argument and another value: rules and bindings know only the argument.
func wholeBody(name string, args map[string]any) ([]byte, error) {
	body, given := args[name]
	if !given {
		return nil, nil
	}
	fields, _ := body.(map[string]any)
	for other, value := range args {
		for field, inBody := range fields {
			if other != name && expr.Fold(field) == expr.Fold(other) && !reflect.DeepEqual(value, inBody) {
				return nil, fmt.Errorf("%s.%.80s must have the same value as the argument %s, or be left out", name, field, other)
			}
		}
	}
	return plainjson.Marshal(body)
}

var separators = map[string]string{Comma: ",", Space: " ", Pipe: "|"}

// form encodes arguments as a query or a form. It leaves out those that are null.
func (e *Endpoint) form(names []string, args map[string]any) (string, error) {
	var pairs []string
	for _, name := range names {
		value := args[name]
		if separator, joins := separators[e.Style[name]]; joins && value != nil {
			list, err := joined(value, separator)
			if err != nil {
				return "", fmt.Errorf("%s: %w", name, err)
			}
			value = list
		}
		if list, isList := value.([]any); isList && e.Style[name] != Brackets && !slices.ContainsFunc(list, nested) {
			for _, one := range list {
				pairs = appendPairs(pairs, name, one)
			}
			continue
		}
		if hasBracketedKey(value) {
			return "", fmt.Errorf("%s has a key with a bracket", name)
		}
		pairs = appendPairs(pairs, name, value)
	}
	return strings.Join(pairs, "&"), nil
}

// appendPairs puts the keys of an object in brackets after its name. As names of their own, they could replace other
// arguments.
func appendPairs(pairs []string, name string, value any) []string {
	switch v := value.(type) {
	case nil:
	case []any:
		for i, one := range v {
			pairs = appendPairs(pairs, name+"["+strconv.Itoa(i)+"]", one)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			pairs = appendPairs(pairs, name+"["+key+"]", v[key])
		}
	default:
		pairs = append(pairs, escape(name)+"="+escape(text(v)))
	}
	return pairs
}

// hasBracketedKey reports whether a key could pose as a nested value, which the schema and the rules have not seen.
func hasBracketedKey(value any) bool {
	switch v := value.(type) {
	case []any:
		return slices.ContainsFunc(v, hasBracketedKey)
	case map[string]any:
		for key, inner := range v {
			if strings.ContainsAny(key, "[]") || hasBracketedKey(inner) {
				return true
			}
		}
	}
	return false
}

func nested(value any) bool {
	switch value.(type) {
	case []any, map[string]any:
		return true
	}
	return false
}

// joined returns a single value, or a list of them, as one text.
func joined(value any, separator string) (string, error) {
	list, isList := value.([]any)
	if !isList {
		list = []any{value}
	}
	texts := make([]string, len(list))
	for i, one := range list {
		if one == nil || nested(one) {
			return "", errors.New("write a single value, or a list of them")
		}
		texts[i] = text(one)
		if isList && strings.Contains(texts[i], separator) {
			return "", fmt.Errorf("an item has %q, which separates the items", separator)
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
