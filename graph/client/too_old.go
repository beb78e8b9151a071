package client

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// ErrTooOld is in the error of a query that uses a name which the node's schema lacks.
var ErrTooOld = errors.New("too old for this command")

// unknownName matches what a node says of a field, argument, type, input field or enum value that its schema lacks.
var unknownName = lazy.Regexp(`^(?:(?:Cannot query field|Unknown argument|Unknown type) "(\w+)"|(?:Field|Value) "(\w+)" (?:is not defined|does not exist)|([A-Z_0-9]+) is not a valid [A-Z]\w+$)`)

// tooOld returns an error if the node has rejected a query for a name that it does not know, and otherwise nil. This
// build's queries fit this build's schema, so such a node runs an older build. It has run nothing of the query.
func (cl *Client) tooOld(all []*APIError) error {
	for _, e := range all {
		if name := e.unknownName(); name != "" {
			return fmt.Errorf("the node at %s is %w (its API has no %s); upgrade it, or name a newer node with --addr",
				cl.Addr(), ErrTooOld, display.Text(strconv.Quote(name)))
		}
	}

	return nil
}

// unknownName returns the name that the node's schema lacks, or "" if e is about something else.
func (e *APIError) unknownName() string {
	inVariable := len(e.Path) > 0 && e.Path[0] == "variable"
	ofResolver := len(e.Path) > 0 && !inVariable
	if e.Extensions.Code != codeBadRequest || ofResolver {
		return ""
	}

	if m := unknownName.FindStringSubmatch(e.Message); m != nil {
		return strings.Join(m[1:], "")
	}
	if inVariable && e.Message == "unknown field" {
		return fmt.Sprint(e.Path[len(e.Path)-1])
	}

	return ""
}
