package openapi

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi2"
	"github.com/getkin/kin-openapi/openapi2conv"
	"github.com/getkin/kin-openapi/openapi3"

	"github.com/seat-tenure/tenure/internal/config/rest"
)

// This file says in the words of OpenAPI 3 what Swagger 2.0 says differently. Schemas are alike in both.

// retype reads decoded JSON into one of kin-openapi's types.
func retype(value, into any) error {
	encoded, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return json.Unmarshal(encoded, into)
}

// swaggerURL returns the API's address, with https if it has that. It returns "" if the document has no valid one.
func swaggerURL(root, op object) string {
	host, prefix, _ := strings.Cut(asText(root["host"]), "/")
	old := openapi2.T{Host: host, BasePath: prefix + asText(root["basePath"])}

	schemes := asTexts(op["schemes"])
	if schemes == nil {
		schemes = asTexts(root["schemes"])
	}
	if slices.Contains(schemes, "http") && !slices.Contains(schemes, "https") {
		old.Schemes = []string{"http"}
	}

	converted, err := openapi2conv.ToV3(&old)
	if err != nil || len(converted.Servers) == 0 || strings.HasSuffix(host, ":") {
		return ""
	}

	return strings.TrimRight(unescaped(converted.Servers[0].URL), "/")
}

func swaggerScheme(written object) (*openapi3.SecurityScheme, error) {
	var old openapi2.SecurityScheme
	if err := retype(only(written, "type", "in", "name", "flow", "tokenUrl"), &old); err != nil {
		return nil, err
	}
	converted, err := openapi2conv.ToV3SecurityScheme(&old)
	if err != nil {
		return nil, err
	}

	return converted.Value, nil
}

// fromSwagger takes the body out of an operation's parameters. openapi2conv would lose that lists are joined with commas by
// default, and how they are joined in forms and headers.
func fromSwagger(old []object, consumes []string) (parameters []object, body object) {
	fields := object{}
	encoding := object{}
	for _, p := range old {
		switch p["in"] {
		case "body":
			body = swaggerBody(p, consumes)
		case "formData":
			fields[asText(p["name"])] = p // the inliner reads required: true
			encoding[asText(p["name"])] = swaggerStyle(p)
		default:
			converted := swaggerStyle(p)
			converted["schema"] = p
			maps.Copy(converted, only(p, "name", "in", "required", "description", "schema"))
			parameters = append(parameters, converted)
		}
	}
	if len(fields) == 0 {
		return parameters, body
	}

	if body != nil { // both cannot be sent, and this makes a note or a refusal of it
		parameters = append(parameters, object{"name": "its second body", "in": "body", "required": body["required"]})
	}
	contentType := rest.Form
	if slices.Contains(consumes, rest.Multipart) && !slices.Contains(consumes, rest.Form) {
		contentType = rest.Multipart
	}
	required := slices.ContainsFunc(children(fields), func(p any) bool { return isTrue(asObject(p)["required"]) })
	media := object{"schema": object{"properties": fields}, "encoding": encoding}

	return parameters, object{"required": required, "content": object{contentType: media}}
}

func swaggerBody(p object, consumes []string) object {
	if len(consumes) == 0 {
		consumes = []string{rest.JSON}
	}

	content := object{}
	for _, contentType := range consumes {
		content[contentType] = only(p, "schema")
	}

	return object{"required": p["required"], "description": p["description"], "content": content}
}

func swaggerStyle(p object) object {
	if p["type"] != "array" {
		return object{}
	}

	format := asText(p["collectionFormat"])
	switch format {
	case "", "csv":
		return object{"explode": false}
	case "multi":
		return object{"explode": true}
	case "ssv":
		return object{"style": openapi3.SerializationSpaceDelimited}
	case "pipes":
		return object{"style": openapi3.SerializationPipeDelimited}
	}

	return object{"style": format}
}
