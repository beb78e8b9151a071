// Package openapi turns the operations of an OpenAPI 3.0 or 3.1 document into those of a REST server in the company file.
//
// Each operation is given to the parser alone, with what it refers to and without its responses. So a flaw elsewhere in a
// large document costs nothing, and neither do the loops that the schemas of responses often have.
package openapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
	"go.yaml.in/yaml/v4"

	"github.com/seat-tenure/tenure/internal/support/charsets"
)

// Limits of a document.
const (
	MaxDocument = 32 << 20 // bytes
	maxNesting  = 128      // levels of lists and objects
	maxReferred = 2000     // components that one operation refers to
)

type object = map[string]any

// A Document is an OpenAPI document whose operations have not been looked at yet.
type Document struct {
	root object
	// ReadFile returns a file that a reference names, by its path from the document's folder. If it is nil, no such
	// reference is followed. One to an address never is.
	ReadFile func(path string) ([]byte, error)
}

// Parse reads a document in JSON or YAML.
func Parse(data []byte) (*Document, error) {
	root, err := decode(data)
	if err != nil {
		return nil, err
	}
	version := fmt.Sprint(root["openapi"])
	switch {
	case root["swagger"] != nil:
		return nil, errors.New("it is a document of Swagger 2.0; convert it to OpenAPI 3, for example with swagger2openapi")
	case root["openapi"] == nil:
		return nil, errors.New("it is no OpenAPI document, which has a key such as openapi: 3.1.0")
	case version != "3" && !strings.HasPrefix(version, "3.0") && !strings.HasPrefix(version, "3.1"):
		return nil, fmt.Errorf("it uses OpenAPI %.20s, and only 3.0 and 3.1 are read", version)
	case strings.HasPrefix(version, "3.1"): // without quotes, YAML makes a number of 3.0
		root["openapi"] = "3.1.0"
	default:
		root["openapi"] = "3.0.3"
	}
	return &Document{root: root}, nil
}

func decode(data []byte) (object, error) {
	if len(data) > MaxDocument {
		return nil, fmt.Errorf("it is larger than %d MiB; keep only the paths that you need", MaxDocument>>20)
	}
	data = []byte(charsets.ToUTF8(data, ""))
	var value any
	err := json.Unmarshal(data, &value)
	if err != nil {
		var yamlErr error
		value, yamlErr = decodeYAML(data)
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok && yamlErr != nil && bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) {
			return nil, fmt.Errorf("line %d is not JSON: %w", 1+bytes.Count(data[:syntax.Offset], []byte("\n")), err)
		}
		if yamlErr != nil {
			return nil, fmt.Errorf("it is neither JSON nor YAML: %.300w", yamlErr)
		}
	}
	root, ok := value.(object)
	if !ok {
		return nil, errors.New("it is no OpenAPI document, which has a key such as openapi: 3.1.0")
	}
	if tooDeep(root, 1) {
		return nil, fmt.Errorf("it is nested more than %d levels deep", maxNesting)
	}
	dropUnused(root)
	return root, nil
}

// namedBy lists the keys below which a document chooses the names.
var namedBy = []string{"properties", "$defs", "definitions", "schemas", "parameters", "requestBodies", "securitySchemes", "encoding"}

// dropUnused removes what no tool needs, and what the parser would follow the references of all the same.
func dropUnused(value any) {
	fields, isObject := value.(object)
	if !isObject {
		for _, inner := range children(value) {
			dropUnused(inner)
		}
	}
	for key, inner := range fields {
		switch {
		case key == "example" || key == "examples" || key == "discriminator":
			delete(fields, key)
		case key == "enum" || key == "const" || key == "default": // values, which may have any keys
		case slices.Contains(namedBy, key):
			dropUnused(children(inner))
		default:
			dropUnused(inner)
		}
	}
}

// decodeYAML reads keys and dates as the texts that JSON would have.
func decodeYAML(data []byte) (value any, _ error) {
	var root yaml.Node
	if err := yaml.Unmarshal(data, &root); err != nil {
		return nil, err
	}
	var retag func(n *yaml.Node, isKey bool)
	retag = func(n *yaml.Node, isKey bool) {
		if n.Kind == yaml.ScalarNode && (isKey && n.Value != "<<" || n.ShortTag() == "!!timestamp") {
			n.Tag = "!!str"
		}
		for i, inner := range n.Content {
			retag(inner, n.Kind == yaml.MappingNode && i%2 == 0)
		}
	}
	retag(&root, false)
	// As in JSON, the last of two equal keys counts. The decoder would compare all pairs to find them.
	err := root.Load(&value, yaml.WithUniqueKeys(false))
	return value, err
}

func tooDeep(value any, depth int) bool {
	inner := children(value)
	return len(inner) > 0 && depth > maxNesting || slices.ContainsFunc(inner, func(v any) bool { return tooDeep(v, depth+1) })
}

func children(value any) []any {
	if o, ok := value.(object); ok {
		return slices.Collect(maps.Values(o))
	}
	list, _ := value.([]any)
	return list
}

// An Entry is an operation as the document lists it.
type Entry struct {
	ID      string `json:"id"` // its operationId; "" if it has none
	Method  string `json:"method"`
	Path    string `json:"path"`
	Summary string `json:"summary"`
}

func (e Entry) String() string { return cmp.Or(e.ID, e.Method+" "+e.Path) }

var methods = []string{"get", "head", "post", "put", "patch", "delete", "options", "trace"}

// Entries lists the operations by their paths. It also returns the paths whose operations it cannot see.
func (d *Document) Entries() (all []Entry, unseen []error) {
	paths, _ := d.root["paths"].(object)
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		item, _ := paths[path].(object)
		if item["$ref"] != nil {
			found, err := d.referredEntries(path)
			if err == nil && len(found) == 0 {
				err = errors.New("it refers to no operation")
			}
			if err != nil {
				unseen = append(unseen, fmt.Errorf("%s: %w", path, err))
			}
			all = append(all, found...)
		}
		for _, method := range methods {
			if op, ok := item[method].(object); ok {
				id, _ := op["operationId"].(string)
				summary, _ := op["summary"].(string)
				all = append(all, Entry{id, strings.ToUpper(method), path, summary})
			}
		}
	}
	return all, unseen
}

func (d *Document) referredEntries(path string) (all []Entry, _ error) {
	loaded, err := d.load(Entry{Path: path})
	if err != nil {
		return nil, err
	}
	for _, method := range methods {
		method = strings.ToUpper(method)
		if op := loaded.Paths.Value(path).GetOperation(method); op != nil {
			all = append(all, Entry{op.OperationID, method, path, op.Summary})
		}
	}
	return all, nil
}

// load parses a document that has only this operation.
func (d *Document) load(e Entry) (_ *openapi3.T, err error) {
	defer func() {
		if p := recover(); p != nil { // the parser trusts some nulls
			err = fmt.Errorf("its description is malformed: %v", p)
		}
	}()
	item := only(d.root["paths"].(object)[e.Path], "$ref", "parameters", "servers")
	if op, has := d.root["paths"].(object)[e.Path].(object)[strings.ToLower(e.Method)]; has {
		item[strings.ToLower(e.Method)] = only(op, "operationId", "summary", "description", "parameters", "requestBody", "servers", "security")
	}
	small := only(d.root, "openapi", "servers", "security")
	small["paths"] = object{e.Path: item}
	if err := d.addReferred(small, item, map[string]bool{}); err != nil {
		return nil, err
	}
	data, err := json.Marshal(small)
	if err != nil {
		return nil, fmt.Errorf("its description is malformed: %w", err)
	}
	loader := openapi3.NewLoader()
	loader.IsExternalRefsAllowed = true // read decides
	var refused error
	loader.ReadFromURIFunc = func(_ *openapi3.Loader, at *url.URL) ([]byte, error) {
		other, err := d.read(at, data)
		refused = cmp.Or(refused, err)
		return other, err
	}
	loaded, err := loader.LoadFromDataWithPath(data, &url.URL{Path: self})
	if err != nil {
		return nil, cmp.Or(refused, fmt.Errorf("its description cannot be read: %.300s", strings.Join(strings.Fields(err.Error()), " ")))
	}
	return loaded, nil
}

// self is the name under which the parser knows the document. No file is likely to have it.
const self = "(this document)"

// read returns a file that the parser asks for.
func (d *Document) read(at *url.URL, own []byte) ([]byte, error) {
	switch {
	case at.Scheme != "" || at.Host != "":
		return nil, fmt.Errorf("it refers to the address %.200s, and nothing is fetched; save that beside the document, and refer to the file", at.Redacted())
	case at.Path == self:
		return own, nil
	case d.ReadFile == nil:
		return nil, fmt.Errorf("it refers to the file %.200s; --follow-files reads the files in the document's folder", at.Path)
	}
	data, err := d.ReadFile(at.Path)
	if err != nil {
		return nil, err
	}
	other, err := decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", at.Path, err)
	}
	return json.Marshal(other)
}

// only returns a copy of an object with some of its keys.
func only(value any, keys ...string) object {
	from, _ := value.(object)
	kept := object{}
	for _, key := range keys {
		if from[key] != nil {
			kept[key] = from[key]
		}
	}
	return kept
}

var unescapePointer = strings.NewReplacer("~1", "/", "~0", "~")

// addReferred copies to small each component, or other section, that value refers to within the document.
func (d *Document) addReferred(small object, value any, added map[string]bool) error {
	fields, _ := value.(object)
	ref, _ := fields["$ref"].(string)
	if pointer, within := strings.CutPrefix(ref, "#/"); within {
		if decoded, err := url.PathUnescape(pointer); err == nil {
			pointer = decoded
		}
		keys, depth := strings.Split(pointer, "/"), 2
		if keys[0] == "components" {
			depth = 3
		}
		keys = keys[:min(len(keys), depth)]
		if name := strings.Join(keys, "/"); !added[name] {
			added[name] = true
			section, found := copySection(small, d.root, keys)
			if !found {
				return fmt.Errorf("it refers to %.200s, which the document does not have", ref)
			}
			if len(added) > maxReferred {
				return fmt.Errorf("it refers to more than %d components", maxReferred)
			}
			if err := d.addReferred(small, section, added); err != nil {
				return err
			}
		}
	}
	for _, inner := range children(value) {
		if err := d.addReferred(small, inner, added); err != nil {
			return err
		}
	}
	return nil
}

func copySection(to, from object, keys []string) (section any, found bool) {
	key := unescapePointer.Replace(keys[0])
	if len(keys) == 1 {
		to[key] = from[key]
		return from[key], from[key] != nil
	}
	innerFrom, _ := from[key].(object)
	innerTo, has := to[key].(object)
	if !has {
		innerTo = object{}
		to[key] = innerTo
	}
	return copySection(innerTo, innerFrom, keys[1:])
}
