package runner

import (
	"bytes"
	"encoding/json"
	"reflect"

	"github.com/google/jsonschema-go/jsonschema"
	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// FunctionsOf describes tools to a model.
func FunctionsOf(tools []tool.Tool) []llm.Function {
	functions := make([]llm.Function, len(tools))
	for i, t := range tools {
		functions[i] = llm.Function{Name: t.Name, Description: t.Does, Parameters: parametersOf(t)}
	}
	return functions
}

// maxEncodedSchemas is more than the tools of a large company. A schema from which a binding has removed an argument is
// made anew for each turn, so it is never found again, and leaves when the room is needed.
const maxEncodedSchemas = 4096

// encodedSchemas has schemas by their address, since turns share them and never change them.
var encodedSchemas, _ = lru.New[schemaAddress, encodedSchema](maxEncodedSchemas) // the size is positive

type schemaAddress struct {
	of reflect.Type
	at uintptr
}

type encodedSchema struct {
	json   json.RawMessage
	schema any // stays alive, so that no other gets its address
}

// parametersOf returns a tool's schema as endpoints take it.
func parametersOf(t tool.Tool) any {
	schema, v := t.Args, reflect.ValueOf(t.Args)
	_, typed := schema.(*jsonschema.Schema)
	shared := typed || v.Kind() == reflect.Map && t.Hints != nil // the forms of tool.New and of servers; see tool.Tool.Args
	var address schemaAddress
	if shared {
		address = schemaAddress{v.Type(), v.Pointer()}
		if known, ok := encodedSchemas.Get(address); ok {
			return known.json
		}
	}
	encoded, err := encodeSchema(schema)
	if err != nil {
		return schema // the request fails, and says why
	}
	if shared {
		encodedSchemas.Add(address, encodedSchema{encoded, schema})
	}
	return encoded
}

// encodeSchema adds the keywords that JSON Schema makes optional, and OpenAI insists on. A schema that has them keeps the
// order of its keys.
func encodeSchema(schema any) (json.RawMessage, error) {
	encoded, err := json.Marshal(schema)
	var fields map[string]any
	d := json.NewDecoder(bytes.NewReader(encoded))
	d.UseNumber()
	if d.Decode(&fields) != nil || fields == nil {
		return encoded, err
	}
	bare := fields["properties"] == nil
	if bare {
		fields["type"], fields["properties"] = "object", struct{}{}
	}
	if addItems(fields) || bare {
		return json.Marshal(fields)
	}
	return encoded, nil
}

// addItems gives each array in a schema the keyword items, and reports whether one lacked it.
func addItems(schema any) (added bool) {
	switch s := schema.(type) {
	case []any:
		for _, inner := range s {
			added = addItems(inner) || added
		}
	case map[string]any:
		if s["type"] == "array" && s["items"] == nil {
			s["items"], added = struct{}{}, true
		}
		inner := []any{s["items"], s["anyOf"], s["oneOf"], s["allOf"], s["additionalProperties"]}
		for _, keyword := range []string{"properties", "$defs", "definitions"} {
			named, _ := s[keyword].(map[string]any)
			for _, one := range named {
				inner = append(inner, one)
			}
		}
		added = addItems(inner) || added
	}
	return added
}
