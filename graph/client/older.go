package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/formatter"
	"github.com/vektah/gqlparser/v2/gqlerror"
	"github.com/vektah/gqlparser/v2/parser"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// TooOldError says that the node's build lacks something that the request needs. Nothing was done.
type TooOldError struct {
	addr, lacks string
	cause       error
}

func (e *TooOldError) Error() string {
	return fmt.Sprintf("the node at %s is too old for this command (its API has no %s); upgrade it, or name a newer node with --addr", e.addr, display.Text(e.lacks))
}

// Unwrap returns the node's own *APIError.
func (e *TooOldError) Unwrap() error { return e.cause }

// TooOld returns the *TooOldError for a node whose API lacks something.
func (cl *Client) TooOld(lacks string) error { return &TooOldError{addr: cl.Addr(), lacks: lacks} }

// withoutRoute turns err into a *TooOldError if the node does not know the route. A missing file is a 404 too, so this
// matches the message that b510d6b4 sends.
func (cl *Client) withoutRoute(route string, err error) error {
	if e, ok := errors.AsType[*APIError](err); ok && strings.HasPrefix(e.Message, "no such path;") {
		return &TooOldError{addr: cl.Addr(), lacks: route, cause: err}
	}
	return err
}

// exchange sends a query. If an older node rejects parts that the request can do without, it sends the query
// once more without them. That is safe for mutations too: a node runs nothing of a query that fails validation.
func (cl *Client) exchange(ctx context.Context, query string, variables map[string]any) (*http.Response, []byte, error) {
	for retried := false; ; retried = true {
		resp, body, err := cl.question(ctx, query, variables)
		if err != nil {
			return nil, nil, err
		}
		gaps := gapsIn(resp, body)
		if len(gaps) == 0 {
			return resp, body, nil
		}
		var needed *gap
		if query, needed = prune(query, variables, gaps); needed == nil && retried {
			needed = &gaps[0]
		}
		if needed != nil {
			cause := &APIError{Message: needed.message}
			cause.Extensions.Code = codeBadRequest
			return nil, nil, &TooOldError{cl.Addr(), strconv.Quote(needed.name), cause}
		}
	}
}

// gap is a name in a query that the node's schema lacks.
type gap struct {
	name, message string
	at            []gqlerror.Location
}

// gapMessage matches what released nodes say of an unknown field, argument, type, input field or enum value.
var gapMessage = lazy.Regexp(`^(?:(?:Cannot query field|Unknown argument|Unknown type) "(\w+)"|(?:Field|Value) "(\w+)" (?:is not defined|does not exist)|([A-Z_0-9]+) is not a valid [A-Z]\w+$)`)

// gapsIn lists what an older node says that it lacks. From a node that is as new as this client, the same
// errors mean that the query is wrong.
func gapsIn(resp *http.Response, body []byte) []gap {
	if supports, _ := strconv.Atoi(resp.Header.Get(level.Header)); supports >= level.Max {
		return nil
	}
	var got struct {
		Data   *struct{}
		Errors gqlerror.List
	}
	if json.Unmarshal(body, &got) != nil || got.Data != nil {
		return nil
	}
	var gaps []gap
	for _, e := range got.Errors {
		if e == nil || e.Extensions["code"] != codeBadRequest {
			return nil
		}
		inVariable := len(e.Path) > 0 && e.Path[0] == ast.PathName("variable")
		if len(e.Path) > 0 && !inVariable {
			return nil // a resolver ran
		}
		if m := gapMessage.FindStringSubmatch(e.Message); m != nil {
			gaps = append(gaps, gap{strings.Join(m[1:], ""), e.Message, e.Locations})
		} else if inVariable && e.Message == "unknown field" {
			gaps = append(gaps, gap{fmt.Sprint(e.Path[len(e.Path)-1]), e.Message, nil})
		}
	}
	return gaps
}

// prune removes the gaps that a request can do without: nested fields, fragments on unknown types, and
// arguments without a value. If it cannot do without one, prune returns that.
func prune(query string, variables map[string]any, gaps []gap) (pruned string, needed *gap) {
	doc, err := parser.ParseQuery(&ast.Source{Input: query})
	if err != nil || len(doc.Operations) != 1 {
		return "", &gaps[0]
	}
	op, before := doc.Operations[0], format(doc)
	p := pruner{gaps: gaps, variables: variables, declared: op.VariableDefinitions}
	for _, root := range op.SelectionSet {
		if g := p.selection(root); g != nil {
			return "", g
		}
	}
	for _, f := range doc.Fragments {
		if g := p.selections(&f.SelectionSet); g != nil {
			return "", g
		}
	}
	if format(doc) == before {
		return "", &gaps[0]
	}
	// A variable that is declared and not used is an error.
	op.VariableDefinitions = nil
	used := variableUse.FindAllString(format(doc), -1)
	op.VariableDefinitions = slices.DeleteFunc(p.declared, func(v *ast.VariableDefinition) bool { return !slices.Contains(used, "$"+v.Variable) })
	return format(doc), p.needed
}

var variableUse = lazy.Regexp(`\$\w+`)

func format(doc *ast.QueryDocument) string {
	var b strings.Builder
	formatter.NewFormatter(&b).FormatQueryDocument(doc)
	return b.String()
}

type pruner struct {
	gaps      []gap
	variables map[string]any
	declared  ast.VariableDefinitionList
	needed    *gap // a gap that the request cannot do without
}

func (p *pruner) find(name string, at *ast.Position) *gap {
	for i, g := range p.gaps {
		if g.name == name && slices.Contains(g.at, gqlerror.Location{Line: at.Line, Column: at.Column}) {
			return &p.gaps[i]
		}
	}
	return nil
}

// selection prunes below s. If s itself has to go, it returns the gap that causes that.
func (p *pruner) selection(s ast.Selection) *gap {
	switch s := s.(type) {
	case *ast.Field:
		if g := p.find(s.Name, s.Position); g != nil {
			if strings.Contains(g.message, `on type "Mutation"`) { // also inside a fragment
				p.needed = g
			}
			return g
		}
		s.Arguments = slices.DeleteFunc(s.Arguments, func(a *ast.Argument) bool {
			g := p.find(a.Name, s.Position)
			if g != nil && !p.null(a.Value) {
				p.needed = g
			}
			return g != nil
		})
		return p.selections(&s.SelectionSet)
	case *ast.InlineFragment:
		if g := p.find(s.TypeCondition, s.Position); g != nil {
			return g
		}
		return p.selections(&s.SelectionSet)
	}
	return nil
}

// selections prunes a set. If that empties it, it returns the last gap.
func (p *pruner) selections(set *ast.SelectionSet) (last *gap) {
	*set = slices.DeleteFunc(*set, func(s ast.Selection) bool {
		last = p.selection(s)
		return last != nil
	})
	if len(*set) > 0 {
		return nil
	}
	return last
}

func (p *pruner) null(v *ast.Value) bool {
	if v.Kind != ast.Variable {
		return v.Kind == ast.NullValue
	}
	if d := p.declared.ForName(v.Raw); d != nil && d.DefaultValue != nil {
		return false
	}
	sent, err := json.Marshal(p.variables[v.Raw]) // a nil pointer is null, too
	return err == nil && string(sent) == "null"
}
