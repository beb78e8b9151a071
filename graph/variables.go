package graph

import (
	"context"

	"github.com/seat-tenure/tenure/graph/model"
)

// Bytes that encoding/json allocates for an any, rounded up. A map takes its first eight slots at once.
const (
	weightOfValue = 64
	weightOfMap   = 336
)

// weight estimates the memory that the values of a JSON text take once decoded, apart from the text of strings. That
// can be seventy times the size of the text, so it is measured first, without allocating.
func weight(text []byte) (bytes int) {
	quoted := false
	var last byte // outside strings, and not a blank
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '"':
			quoted = !quoted
		case quoted:
			if c == '\\' {
				i++
			}
			continue
		case c <= ' ':
			continue
		case c == '[', c == '{', c == ',', c == ':':
			bytes += weightOfValue
		}
		if last == '{' && c != '}' {
			bytes += weightOfMap
		}
		last = c
	}
	return bytes
}

var errTooManyValues = &model.Error{
	Code:    model.TooComplex,
	Message: "the variables have too many values; send fewer in one request",
}

// reserve takes room for the decoded values of a request, until release is called. Only mail needs many, so a token
// that cannot send any gets no more than every request may have.
func (a *api) reserve(ctx context.Context, body []byte) (release func(), err error) {
	switch n := weight(body); {
	case n <= light:
		return func() {}, nil
	case n > maxWeight, callerOf(ctx).maySend() != nil:
		return nil, errTooManyValues
	default:
		return a.decoded.take(ctx, n)
	}
}
