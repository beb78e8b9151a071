package company

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const maxDescription = 4 << 10 // bytes, of an operation

// Operation returns the operation of a REST server that agents call by that name, such as shop__refund.
func (s ToolServer) Operation(tool string) (_ rest.Operation, found bool) {
	for _, o := range s.Operations {
		if tool == s.Name+"__"+o.Name {
			return o, true
		}
	}
	return rest.Operation{}, false
}

// readREST reads the operations that make a server a REST API. It needs the server's other keys. room is how many bytes
// of schemas the document may still have: aliases could repeat a large one without end.
func (s *ToolServer) readREST(fields strictyaml.Map, room *int) {
	n, has := fields.Get("operations")
	if !has {
		return
	}
	if s.Command != nil {
		n.Refuse("are only for servers with a URL", "write the API's url, or remove operations")
	}
	if s.PassRequester {
		pass, _ := fields.Get("pass_requester")
		pass.Refuse("is only for MCP servers", "fill an argument with the role's bind")
	}
	if s.sets(rest.InHeader, rest.IdempotencyKey) {
		headers, _ := fields.Get("headers")
		headers.Refuse("has "+rest.IdempotencyKey+", and each call gets its own", "remove it")
	}
	names, places, ok := n.Entries(rest.MaxOperations)
	if ok && len(names) == 0 {
		n.Refuse("has no operation", "write one, or run tenure company import-openapi")
	}
	for i, name := range names {
		if !rest.ValidName(s.Name, name) {
			places[i].Refuse(strictyaml.Quote(name)+" cannot name a tool", fmt.Sprintf("write 1 to %d letters, digits, '_' and '-'", rest.MaxName(s.Name)))
		}
		if *room >= 0 {
			s.Operations = append(s.Operations, s.readOperation(places[i], name, room))
		}
	}
	if reads, has := fields.Get("reads"); has {
		reads.EachText(func(n strictyaml.Place, name string) {
			if !slices.Contains(names, name) {
				n.Refuse("the server has no operation "+strictyaml.Quote(name), "write the name of one, or remove it")
			}
		})
	}
}

func (s *ToolServer) readOperation(n strictyaml.Place, name string, room *int) rest.Operation {
	o := rest.Operation{Name: name}
	fields, ok := n.Fields("method", "path", "description", "args", "in", "style", "names", "content_type", "except_paths")
	if !ok {
		return o
	}
	whole := true // else rest.Compile would only report what follows from a problem that is known
	text := func(n strictyaml.Place, there bool) string {
		if !there {
			return ""
		}
		text, ok := n.Text()
		whole = whole && ok
		return strings.TrimSpace(text)
	}
	method, hasMethod := fields.Require("method", "write method: GET, or another")
	path, hasPath := fields.Require("path", "write path: and one such as /orders/{id}")
	o.Method, o.Path = strings.ToUpper(text(method, hasMethod)), text(path, hasPath)
	o.Description, o.ContentType = text(fields.Get("description")), text(fields.Get("content_type"))
	if len(o.Description) > maxDescription {
		description, _ := fields.Get("description")
		description.Refuse(fmt.Sprintf("is %d bytes, and at most %d are allowed", len(o.Description), maxDescription), "shorten it")
	}

	if args, has := fields.Get("args"); has && !args.Empty() {
		o.Args, ok = args.JSON(rest.MaxSchema)
		*room -= len(o.Args)
		whole = whole && ok
		if *room < 0 {
			args.Refuse(fmt.Sprintf("brings the schemas of all operations to over %d bytes", MaxDocument), "remove operations that no seat needs")
		}
	}
	if except, has := fields.Get("except_paths"); has {
		o.ExceptPaths, _ = except.Texts(rest.MaxOperations)
	}

	readPlaces(&o, fields)
	o.Names = readArgumentNames(fields)
	if whole && hasMethod && hasPath {
		s.checkOperation(n, fields, o)
	}
	return o
}

// readPlaces reads where an operation's arguments go, and how they are spelled there.
func readPlaces(o *rest.Operation, fields strictyaml.Map) {
	word := func(n strictyaml.Place, what string, known []string) string {
		text, ok := n.Word(known...)
		if ok && !slices.Contains(known, text) {
			n.Refuse(strictyaml.Quote(text)+" is not "+what, "write one of "+strings.Join(known, ", "))
		}
		return text
	}
	if in, has := fields.Get("in"); has {
		o.In = map[string][]string{}
		names, lists, _ := in.Entries(rest.MaxSchema)
		for i, name := range names {
			places, ok := lists[i].Values(len(rest.Places))
			if ok && len(places) == 0 {
				lists[i].Refuse("has no place", "write one of "+strings.Join(rest.Places, ", "))
			}
			for _, one := range places {
				place := word(one, "a place besides the path, which has its arguments in braces", rest.Places)
				if !slices.Contains(o.In[name], place) {
					o.In[name] = append(o.In[name], place)
				}
			}
		}
	}
	if style, has := fields.Get("style"); has {
		o.Style = map[string]string{}
		names, styles, _ := style.Entries(rest.MaxSchema)
		for i, name := range names {
			o.Style[name] = word(styles[i], "a style", rest.Styles)
		}
	}
}

func (s *ToolServer) checkOperation(n strictyaml.Place, fields strictyaml.Map, o rest.Operation) {
	e, err := rest.Compile(o)
	if wrong, ok := errors.AsType[*rest.KeyError](err); ok {
		if key, has := fields.Get(wrong.Key); has {
			n = key
		}
		n.Refuse(wrong.Problem, wrong.Fix)
		return
	}
	for _, place := range []string{rest.InHeader, rest.InQuery} {
		for _, name := range e.Placed(place) {
			if s.sets(place, o.SentAs(name)) {
				n.Refuse(fmt.Sprintf("has the argument %s, and the server sets that in the %s of each request", strictyaml.Quote(name), place), "remove it from args and from in")
			}
		}
	}
}

// sets reports whether all requests to the server have that header, or that name in their query. Some frameworks ignore
// the case of a name, and take '-' and '_' for the same.
func (s *ToolServer) sets(place, name string) bool {
	names := maps.Keys(s.Headers)
	if place == rest.InQuery {
		_, query, _ := strings.Cut(s.URL, "?")
		values, _ := url.ParseQuery(query) // it returns those that it could read
		names = maps.Keys(values)
	}
	return slices.ContainsFunc(slices.Collect(names), func(fixed string) bool { return expr.Fold(fixed) == expr.Fold(name) })
}
