package openapi

import (
	"errors"
	"fmt"
	"mime"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/rest"
)

var errUpload = errors.New("it is a file, and a tool cannot upload one")

func (b *builder) addBody(body object) error {
	content := asObject(body["content"])
	required := isTrue(body["required"])
	contentType, written := chooseMedia(content)
	if len(content) == 0 {
		return nil
	}
	if contentType == "" && !b.Reads() {
		return fmt.Errorf("its body is %.200s, and only JSON and forms are sent", strings.Join(keysOf(content), " or "))
	}
	media, err := b.doc.resolve(written)
	if err != nil {
		return err
	}

	schema := b.in.schemaOf(media["schema"], position{})
	fields, needed := fieldsOf(schema)
	isForm := rest.Operation{ContentType: contentType}.HasForm()
	empty := len(fields) == 0 && (schema["additionalProperties"] == false || contentType == rest.Form && media["schema"] == nil)
	switch {
	case empty && (b.Reads() || !required):
		return nil
	case b.Reads():
		return b.leaveOut("its body", required, fmt.Errorf("a %s is sent without one", b.Method))
	case isFile(schema):
		return b.leaveOut("its body", true, errUpload)
	case len(fields) == 0 && !empty && isForm:
		return b.leaveOut("its body", required || contentType == rest.Multipart, fmt.Errorf("that is %s without named fields", contentType))
	case empty || contentType != rest.JSON:
		b.ContentType = contentType
	}
	b.noteMediaParameters(content, contentType)

	if len(fields) == 0 && !empty {
		schema = merge(b.in.keywords(only(body, "description"), position{}), schema)
		if mayBe(schema, "string") { // generators also describe a raw body in this way
			b.warn("sends a text as its body in JSON's quotes; if the API wants the bare text, remove the operation")
		}

		return b.add(argument{name: "body", place: rest.WholeBody, schema: schema, required: required})
	}
	b.noteOtherBodies(schema)
	b.optionalBody = !required

	return b.addFields(fields, needed, asObject(media["encoding"]))
}

// noteMediaParameters notes what a content type has besides its name, such as a version.
func (b *builder) noteMediaParameters(content object, chosen string) {
	if _, plain := content[chosen]; plain {
		return
	}

	for _, written := range keysOf(content) {
		name, parameters, _ := mime.ParseMediaType(written)
		delete(parameters, "charset")
		if name == chosen && len(parameters) > 0 {
			b.warn("sends %s in place of %.200s; if the API needs that, add Content-Type to the server's headers", chosen, written)
			return
		}
	}
}

// noteOtherBodies notes what the API takes, and a list of named arguments cannot say.
func (b *builder) noteOtherBodies(schema object) {
	isOpen := func(part object) bool {
		return part["additionalProperties"] != nil && part["additionalProperties"] != false
	}
	if slices.ContainsFunc(partsOf(schema), isOpen) {
		b.Note(narrowerBody, "sends only the fields that its body names, although the API takes others; add those that you need to args")
	}
	if mayBe(schema, "array") || mayBe(schema, "string") {
		b.Note(narrowerBody, "sends its body as an object, although the document also describes it as a list or a text")
	}
}

func (b *builder) addFields(fields object, needed []string, encodings object) error {
	required := map[string]bool{}
	for _, name := range needed {
		required[name] = fields[name] != nil
		if fields[name] == nil { // it is as often a slip as a field
			b.warn("requires %s without describing it, so that is an optional argument of any type", name)
			fields[name] = object{}
		}
	}
	onlyFiles := !slices.ContainsFunc(children(fields), func(field any) bool { return !isFile(asObject(field)) })

	for _, name := range keysOf(fields) {
		a := argument{name: name, place: rest.InBody, schema: asObject(fields[name]), required: required[name]}
		var err error
		switch {
		case !b.HasForm():
			err = b.add(a)
		case isFile(a.schema):
			err = b.leaveOut(name, a.required || onlyFiles, errUpload)
		default:
			err = b.addFormField(a, asObject(encodings[name]))
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// addFormField follows OpenAPI, by which an object in a form is JSON unless its encoding has a style.
func (b *builder) addFormField(a argument, encoding object) error {
	contentType, _, _ := mime.ParseMediaType(asText(encoding["contentType"]))
	hasStyle := encoding["style"] != nil || encoding["explode"] != nil
	wantsJSON := rest.IsJSON(contentType) || mayBe(a.schema, "object") || itemsMatch(a.schema, isNested)
	if hasStyle || !wantsJSON || mayBe(a.schema, "string") { // a text would get quotes
		return b.addToForm(a, encoding)
	}

	if contentType != "" && !rest.IsJSON(contentType) {
		return b.leaveOut(a.name, a.required, fmt.Errorf("it is sent as %.80s", contentType))
	}
	if mayBe(a.schema, "array") {
		b.warn("sends the list %s as one JSON text; if the API wants a field for each item, remove its style and make the items strings", a.name)
	}
	a.style = rest.AsJSON

	return b.add(a)
}

// chooseMedia prefers plain JSON to other JSON, and that to a form. It returns "" if there is none of them.
func chooseMedia(content object) (contentType string, media any) {
	best := 0
	for _, written := range keysOf(content) {
		name, _, _ := mime.ParseMediaType(written)
		rank := 0
		switch {
		case name == rest.JSON:
			rank = 5
		case name == "*/*", name == "application/*", name == "application/*+json":
			name = rest.JSON
			rank = 4
		case rest.IsJSON(name):
			rank = 3
		case name == rest.Form:
			rank = 2
		case name == rest.Multipart:
			rank = 1
		}

		if rank > best {
			best = rank
			contentType = name
			media = content[written]
		}
	}

	return contentType, media
}
