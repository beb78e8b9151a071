// Package rest describes the operations of a REST API as tools, and turns an agent's arguments into requests. It sends
// nothing: package toolserver does that.
//
// Whatever the arguments are, a request keeps its operation's method and host, and each value stays within the place
// that the operation gives it.
//
// The company file has each operation whole, so nodes fetch nothing, and a revision says all that a seat can call. Its
// schemas have no references, since one that loops could overflow the validator's stack. Arguments that the schema
// does not name are refused. So is a value in a path where escaping would not do: some servers decode %2F before they
// route, and no escape keeps the name logout in /users/{name} from being /users/logout.
//
// The company file has the name that the agent sees for an argument. If arguments were renamed only when a tool is
// offered, each check would have to know both names. The validator is santhosh-tekuri/jsonschema, because
// google/jsonschema-go divides in floating point, and so rejects 19.99 as a multiple of 0.01.
package rest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// MaxOperations is how many operations a server can have, which is as many tools as a seat can have.
const MaxOperations = 512

// maxToolName is the length of the longest tool name that models accept.
const maxToolName = 64

// Methods are those that an operation can have.
var Methods = []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}

// The places of an argument, besides the path.
const (
	InQuery   = "query"
	InHeader  = "header"
	InBody    = "body"       // a field of the body
	WholeBody = "whole_body" // the body itself, for one that is a list or has no fixed fields
)

// Places lists them.
var Places = []string{InQuery, InHeader, InBody, WholeBody}

// The styles of an argument. Without one, a list in a query or a form repeats its name: a=1&a=2.
const (
	Comma    = "comma"    // a=1,2
	Space    = "space"    // a=1%202
	Pipe     = "pipe"     // a=1|2
	Brackets = "brackets" // a[0]=1&a[1]=2
	Slashes  = "slashes"  // in the path, the value may have slashes, which are sent as %2F
	AsJSON   = "json"     // a=[1,2], also in a header
)

// Styles lists them.
var Styles = []string{Comma, Space, Pipe, Brackets, Slashes, AsJSON}

// The media types of a body.
const (
	JSON      = "application/json"
	Form      = "application/x-www-form-urlencoded"
	Multipart = "multipart/form-data" // a form without files
)

// IdempotencyKey is the header that names a call. Only the node sets it.
const IdempotencyKey = "Idempotency-Key"

// An Operation is one request of an API, as the company file describes it.
type Operation struct {
	Name        string              `json:"-"`
	Method      string              `json:"method"`
	Path        string              `json:"path"` // below the server's URL, with {argument} for values
	Description string              `json:"description,omitempty"`
	ContentType string              `json:"content_type,omitempty"` // if it is set, even a call without fields has a body
	In          map[string][]string `json:"in,omitempty"`           // see placesOf
	Style       map[string]string   `json:"style,omitempty"`
	Names       map[string]string   `json:"names,omitempty"` // see SentAs
	// ExceptPaths are those of the API's other operations, which an argument could otherwise spell.
	ExceptPaths []string        `json:"except_paths,omitempty"`
	Args        json.RawMessage `json:"args,omitempty"` // a JSON Schema; nil for no arguments
}

// A KeyError says what is wrong with one key of an operation.
type KeyError struct{ Key, Problem, Fix string }

func (e *KeyError) Error() string { return e.Key + " " + e.Problem }

func wrong(key, fix, format string, args ...any) error {
	return &KeyError{Key: key, Problem: fmt.Sprintf(format, args...), Fix: fix}
}

// Reads reports whether the operation's method promises to change nothing.
func (o Operation) Reads() bool { return o.Method == http.MethodGet || o.Method == http.MethodHead }

// HasForm reports whether the operation's body is a form of either kind.
func (o Operation) HasForm() bool { return o.ContentType == Form || o.ContentType == Multipart }

// Answers reports whether a router may give the operation a request with that method.
func (o Operation) Answers(method string) bool {
	return o.Method == method || o.Method == http.MethodGet && method == http.MethodHead
}

// MaxName returns how long the name of a server's operation can be.
func MaxName(server string) int { return maxToolName - len(server+"__") }

var validName = lazy.Regexp(`^[A-Za-z0-9_-]+$`)

// ValidName reports whether agents can be offered the operation under this very name.
func ValidName(server, name string) bool {
	return validName.MatchString(name) && len(name) <= MaxName(server)
}

// placesOf returns where an argument goes besides the path.
func (o Operation) placesOf(name string) []string {
	places, listed := o.In[name]
	switch {
	case listed:
		return places
	case slices.Contains(PathArguments(o.Path), name):
		return nil
	case o.Reads() || o.Method == http.MethodDelete:
		return []string{InQuery}
	}
	return []string{InBody}
}

// An Endpoint is an operation that was found good, and can make requests. It is safe for concurrent use.
type Endpoint struct {
	Operation
	schema schema
	placed map[string][]string // the arguments of each place, sorted
}

// Compile checks an operation. Its errors are of the type *KeyError.
func Compile(o Operation) (*Endpoint, error) {
	if !slices.Contains(Methods, o.Method) {
		return nil, wrong("method", "write one of "+strings.Join(Methods, ", "), "is %.40q, which a tool cannot have", o.Method)
	}
	s, err := compileSchema(o.Args)
	if err != nil {
		return nil, err
	}
	e := &Endpoint{Operation: o, schema: s, placed: map[string][]string{}}
	for _, name := range s.names {
		for _, place := range o.placesOf(name) {
			e.placed[place] = append(e.placed[place], name)
		}
	}
	for _, check := range []func() error{e.checkPaths, e.checkNames, e.checkAliases, e.checkBody} {
		if err := check(); err != nil {
			return nil, err
		}
	}
	return e, nil
}

// Schema returns the schema of the arguments, as agents are shown it. The caller must not change it.
func (e *Endpoint) Schema() map[string]any { return e.schema.shown }

// Placed returns the arguments that go to one of Places.
func (e *Endpoint) Placed(place string) []string { return e.placed[place] }

func (e *Endpoint) checkPaths() error {
	if err := checkPath("path", e.Path); err != nil {
		return err
	}
	for _, name := range PathArguments(e.Path) {
		if !slices.Contains(e.schema.names, name) {
			return wrong("path", "add it to the properties of args", "has {%s}, which is no argument", name)
		}
	}
	for _, other := range e.ExceptPaths {
		if err := checkPath("except_paths", other); err != nil {
			return err
		}
	}
	return nil
}

func (e *Endpoint) checkNames() error {
	for _, name := range slices.Sorted(maps.Keys(e.In)) {
		if !slices.Contains(e.schema.names, name) {
			return wrong("in", "add it to the properties of args", "has %q, which is no argument", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.Style)) {
		if !slices.Contains(e.schema.names, name) {
			return wrong("style", "add it to the properties of args", "has %q, which is no argument", name)
		}
		if e.Style[name] == AsJSON && slices.Contains(PathArguments(e.Path), name) {
			return wrong("style", "remove it", "has json for %q, which is in the path", name)
		}
	}

	for _, name := range e.schema.names {
		for _, place := range e.placesOf(name) {
			if Reserved(place, e.SentAs(name)) {
				return wrong("args", "remove it; a header with a fixed value goes into the server's headers", "has %q, which an agent may not set in the %s", e.SentAs(name), place)
			}
		}
	}
	return nil
}

func (e *Endpoint) checkBody() error {
	whole, fields := len(e.placed[WholeBody]), len(e.placed[InBody])
	switch {
	case e.ContentType != "" && !e.HasForm() && !IsJSON(e.ContentType):
		return wrong("content_type", "write "+JSON+" or "+Form, "is %.80q, and only JSON and forms are sent", e.ContentType)
	case e.Reads() && e.hasBody():
		return wrong("method", "write POST, and list the operation in the server's reads if it changes nothing", "is %s, which has no body", e.Method)
	case whole > 1 || whole == 1 && fields > 0:
		return wrong("in", "give the other arguments another place", "makes %q the whole body, which has other arguments too", e.placed[WholeBody][0])
	case whole == 1 && e.HasForm():
		return wrong("in", "make each field of the form an argument", "makes %q the whole body, which must then be JSON", e.placed[WholeBody][0])
	}
	return nil
}

func (e *Endpoint) hasBody() bool {
	return e.ContentType != "" || len(e.placed[InBody])+len(e.placed[WholeBody]) > 0
}

var jsonType = lazy.Regexp(`^application/([\w.-]+\+)?json$`)

// IsJSON reports whether a media type without parameters is JSON.
func IsJSON(media string) bool { return jsonType.MatchString(media) }

// reservedHeader matches the headers that frame a request or say who makes it, and those by which proxies and
// frameworks route it to another method, path or host.
var reservedHeader = lazy.Regexp(`^(host|connection|keep-alive|upgrade|expect|te|trailer|transfer-encoding|accept-encoding` +
	`|content-(length|type|encoding)|authorization|proxy-.*|cookie|idempotency-key|traceparent|forwarded|x-forwarded-.*` +
	`|x-(http-)?method(-override)?|x-(original|rewrite)-ur[il])$`)

// Reserved reports whether no argument of that name may go to the place.
func Reserved(place, name string) bool {
	name = strings.ToLower(name)
	if place == InHeader {
		return !httpguts.ValidHeaderFieldName(name) || reservedHeader.MatchString(strings.ReplaceAll(name, "_", "-")) // CGI reads both alike
	}
	return name == "_method" // Rails, Laravel and Express take it for the request's method
}
