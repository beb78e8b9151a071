package openapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// An Import is an operation that can be a tool.
type Import struct {
	rest.Operation
	URL       string   // of its first server, as the document has it; it may be relative, or ""
	OtherURLs []string // that the document offers too; they may have {variables}
	Notes     []Note   // on how the tool differs from the document, and on what it needs
	Logins    []Login  // the ways to sign in that a node can use
}

var notInNames = lazy.Regexp(`[^A-Za-z0-9_-]+`)

// Name returns the name of the operation's tool on a server.
func (e Entry) Name(server string) string {
	name := notInNames.ReplaceAllString(e.ID, "_")
	if strings.Trim(name, "_") == "" {
		name = strings.Trim(notInNames.ReplaceAllString(strings.ToLower(e.Method)+" "+e.Path, "_"), "_")
	}
	if limit := rest.MaxName(server); len(name) > limit {
		suffix := "_" + events.Digest(name)[:8]
		name = name[:limit-len(suffix)] + suffix
	}
	return name
}

// Import returns an operation as a tool of a server, or says why it cannot be one. all are the document's entries.
func (d *Document) Import(server string, e Entry, all []Entry) (Import, error) {
	if !slices.Contains(rest.Methods, e.Method) {
		return Import{}, fmt.Errorf("its method is %s", e.Method)
	}
	item, _ := d.pathItem(e.Path) // Entries has reported it
	op, err := d.resolve(item[strings.ToLower(e.Method)])
	if err != nil {
		return Import{}, err
	}

	one, err := d.fit(func(in *inliner) (Import, error) {
		b := builder{doc: d, in: in}
		err := b.build(e, item, op)

		return b.Import, err
	})
	if err != nil {
		return Import{}, err
	}

	one.Name = e.Name(server)
	one.ExceptPaths = reachablePaths(one.Operation, all)
	if len(one.ExceptPaths) > rest.MaxOperations {
		return Import{}, fmt.Errorf("its arguments could spell the paths of more than %d other operations", rest.MaxOperations)
	}
	if len(one.Names) > 0 {
		one.Note(newNames, "has new names for some arguments (%s); use those in rules and bind", firstFew(keysOf(one.Names)))
	}
	_, err = rest.Compile(one.Operation) // as a node will

	return one, err
}

// reachablePaths returns the paths of the other operations that the arguments of o could spell.
func reachablePaths(o rest.Operation, all []Entry) (paths []string) {
	for _, other := range all {
		path, _ := splitPath(other.Path)
		if (rest.Operation{Method: other.Method}).Answers(o.Method) && o.CanSpell(path) && rest.ValidPath(path) {
			paths = append(paths, path)
		}
	}

	return paths
}

// splitPath drops a fragment, which is never sent. Documents add one, or a query, to give a path several operations.
func splitPath(written string) (path, query string) {
	path, _, _ = strings.Cut(written, "#")
	path, query, _ = strings.Cut(path, "?")

	return "/" + strings.TrimPrefix(path, "/"), query
}

// builder collects the arguments of one operation.
type builder struct {
	Import
	doc *Document
	in  *inliner

	arguments    []argument
	optionalBody bool
	keys         []Credential // of all security schemes that the operation names
	queryKeys    []string     // credentials in the query
}

func (b *builder) build(e Entry, item, op object) error {
	path, query := splitPath(e.Path)
	b.Operation = rest.Operation{
		Method: e.Method, Path: path, Description: describe(op),
		In: map[string][]string{}, Style: map[string]string{}, Names: map[string]string{},
	}
	if strings.Contains(e.Path, "#") {
		b.Note(trimmedPath, "calls %s, without the part of its path after #", path)
	}
	b.addURLs(item, op)
	b.addLogins(oneOrMore(cmp.Or(op["security"], b.doc.root["security"])))

	parameters, err := b.doc.parametersOf(item, op)
	if err != nil {
		return err
	}
	body, err := b.doc.resolve(op["requestBody"])
	if err != nil {
		return err
	}
	if b.doc.swagger && body == nil {
		parameters, body = fromSwagger(parameters, asTexts(cmp.Or(op["consumes"], b.doc.root["consumes"])))
	}

	if err := b.addParameters(parameters, query); err != nil {
		return err
	}
	if err := b.addBody(body); err != nil {
		return err
	}
	b.finish()

	return nil
}

func describe(op object) string {
	summary := strings.TrimSpace(asText(op["summary"]))
	more := strings.TrimSpace(asText(op["description"]))
	if strings.HasPrefix(more, strings.TrimSuffix(summary, ".")) {
		summary = ""
	}

	return shorten.FitBytes(strings.TrimSpace(summary+"\n"+more), maxDescription)
}

var urlVariable = lazy.Regexp(`\{[^{}]*\}`)

// addURLs takes the first server's address, with the defaults of its variables.
func (b *builder) addURLs(item, op object) {
	if b.doc.swagger {
		b.URL = swaggerURL(b.doc.root, op)
		return
	}

	for _, owner := range []object{op, item, b.doc.root} {
		servers := asList(owner["servers"])
		if len(servers) == 0 {
			continue
		}

		first := asObject(servers[0])
		b.URL = strings.TrimRight(urlVariable.ReplaceAllStringFunc(shorten.FitBytes(asText(first["url"]), maxDescription), func(name string) string {
			variable := asObject(asObject(first["variables"])[strings.Trim(name, "{}")])
			return shorten.FitBytes(asText(cmp.Or(variable["default"], any(name))), maxDescription)
		}), "/")
		for _, server := range servers {
			if address := strings.TrimRight(asText(asObject(server)["url"]), "/"); address != b.URL {
				b.OtherURLs = append(b.OtherURLs, address)
			}
		}

		return
	}
}
