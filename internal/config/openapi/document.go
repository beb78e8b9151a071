// Package openapi turns the operations of an OpenAPI 3 or Swagger 2.0 document into those of a REST server in the company file.
//
// A tool sends what the document describes, or the import has a note that says what it missed. Only what an operation needs is
// looked at, so a flaw elsewhere in a large document costs nothing.
//
// The import follows references itself, and leaves open what it cannot write out. The loader of kin-openapi refuses a whole
// schema for one keyword of the wrong type, and would parse shared files again for each operation. Its converter reads only
// Swagger's address and security schemes, because it loses how the lists in parameters are joined.
package openapi

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A Document is an OpenAPI document whose operations have not been looked at yet. It is not safe for concurrent use.
type Document struct {
	// ReadFile returns a file that a reference names, by its path from the document's folder. If it is nil, no such
	// reference is followed. One to an address never is.
	ReadFile func(path string) ([]byte, error)
	// ToolSize is how many bytes the schema of a tool may have before it is shortened.
	ToolSize int

	root     object
	swagger  bool
	siblings bool // the keywords beside a $ref count, as they do since 3.1
	decoder  decoder
	files    map[string]file
	heirs    map[identity][]string // see heirsOf
}

var knownVersion = lazy.Regexp(`^([23]$|(2\.0|3\.[012])\b)`) // without quotes, YAML makes a number of 3.0

// Parse reads a document in JSON or YAML.
func Parse(data []byte) (*Document, error) {
	d := &Document{ToolSize: DefaultToolSize}
	value, err := d.decoder.decode(data)
	if err != nil {
		return nil, err
	}
	d.root = asObject(value)
	d.files = map[string]file{"": {value: value}}

	version := cmp.Or(asText(d.root["openapi"]), asText(d.root["swagger"]))
	switch {
	case version == "":
		return nil, errors.New("it is no OpenAPI document, which has a key such as openapi: 3.1.0")
	case !knownVersion.MatchString(version):
		return nil, fmt.Errorf("it uses OpenAPI %.20s, and only 2.0 to 3.2 are read; export it in one of those", version)
	}
	d.swagger = version < "3"
	d.siblings = version >= "3.1"

	return d, nil
}

// An Entry is an operation as the document lists it.
type Entry struct {
	ID      string `json:"id"` // its operationId; "" if it has none
	Method  string `json:"method"`
	Path    string `json:"path"`
	Summary string `json:"summary"`
}

func (e Entry) String() string { return cmp.Or(e.ID, e.Method+" "+e.Path) }

var methods = []string{"get", "head", "post", "put", "patch", "delete", "options", "trace", "query"}

// Entries lists the operations by their paths. It also returns the paths whose operations it cannot see.
func (d *Document) Entries() (all []Entry, unseen []error) {
	paths, err := d.resolve(d.root["paths"])
	if err != nil {
		return nil, []error{fmt.Errorf("list: %w", err)}
	}
	for _, path := range keysOf(asObject(d.root["x-ms-paths"])) {
		unseen = append(unseen, fmt.Errorf("%s: it is in x-ms-paths; move it to paths", path))
	}

	for _, path := range keysOf(paths) {
		item, err := d.pathItem(path)
		if err != nil {
			unseen = append(unseen, fmt.Errorf("%s: %w", path, err))
		}

		list := func(operations object, methods []string) {
			for _, method := range methods {
				if asObject(operations[method]) != nil {
					op, _ := d.resolve(operations[method]) // Import reports it
					all = append(all, Entry{asText(op["operationId"]), strings.ToUpper(method), path, asText(op["summary"])})
				}
			}
		}
		others := asObject(item["additionalOperations"])
		list(item, methods)
		list(others, keysOf(others))
	}

	return all, unseen
}

// pathItem returns what a path has, together with what it refers to. After an error, it returns the former alone.
func (d *Document) pathItem(path string) (object, error) {
	paths, _ := d.resolve(d.root["paths"]) // Entries has reported it
	own := asObject(paths[path])
	referred, err := d.resolve(own)
	if err == nil && own["$ref"] != nil && len(only(referred, methods...)) == 0 {
		err = errors.New("it refers to no operation")
	}

	item := object{}
	maps.Copy(item, referred)
	maps.Copy(item, own)

	return item, err
}
