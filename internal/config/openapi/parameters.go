package openapi

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/seat-tenure/tenure/internal/config/rest"
)

var errCookie = errors.New("it is in a cookie")

// parametersOf returns the operation's own, and those of its path that they do not replace.
func (d *Document) parametersOf(item, op object) (all []object, _ error) {
	seen := map[string]bool{}
	for _, written := range slices.Concat(oneOrMore(op["parameters"]), oneOrMore(item["parameters"])) {
		p, err := d.resolve(written)
		if err != nil {
			return nil, err
		}

		name := asText(p["name"])
		switch {
		case p["in"] == rest.InBody:
			name = ""
		case name == "":
			return nil, errors.New("one of its parameters has no name")
		case p["in"] == rest.InHeader:
			name = strings.ToLower(name)
		}
		if key := asText(p["in"]) + " " + name; !seen[key] {
			seen[key] = true
			all = append(all, p)
		}
	}

	return all, nil
}

// addParameters also adds those that only the path names. query is what the document has written after the path.
func (b *builder) addParameters(all []object, query string) error {
	fixed, err := url.ParseQuery(query)
	if err != nil {
		return fmt.Errorf("its path has a query that cannot be read: %w", err)
	}

	for _, p := range all {
		if err := b.addParameter(p); err != nil {
			return err
		}
	}
	for _, name := range rest.PathArguments(b.Path) {
		b.arguments = append(b.arguments, argument{name: name, place: inPath, schema: object{}, required: true})
	}

	for _, name := range keysOf(fixed) {
		schema := object{}
		if value := fixed.Get(name); !strings.Contains(value, "{") {
			schema = object{"type": "string", "enum": []any{value}}
		}
		b.Note(trimmedPath, "has %s in its path's query, which becomes a required argument", name)
		b.arguments = append(b.arguments, argument{name: name, place: rest.InQuery, schema: schema, required: true})
	}

	return nil
}

func (b *builder) addParameter(p object) error {
	a := argument{name: asText(p["name"]), place: asText(p["in"]), required: isTrue(p["required"]) || p["in"] == inPath}
	contentType, media := chooseMedia(asObject(p["content"]))
	at := position{path: a.name, depth: 1}
	a.schema = b.in.schemaOf(cmp.Or(p["schema"], asObject(media)["schema"], any(only(p, "type", "items", "enum"))), at)
	maps.Copy(a.schema, b.in.keywords(only(p, "description"), at))

	switch {
	case b.isSetByServer(a):
		return nil
	case a.place == openapi3.ParameterInCookie:
		return b.leaveOut(a.name, false, errCookie)
	case a.place == inPath && !slices.Contains(rest.PathArguments(b.Path), a.name):
		return b.leaveOut(a.name, false, errors.New("the path has no place for it"))
	case p["content"] != nil && (!rest.IsJSON(contentType) || a.place == inPath):
		return b.leaveOut(a.name, a.required, errors.New("it has a media type of its own"))
	}

	var err error
	switch {
	case !slices.Contains([]string{inPath, rest.InQuery, rest.InHeader}, a.place):
		err = fmt.Errorf("it has in: %.20q, which is not path, query or header", a.place)
	case p["content"] != nil:
		a.style = rest.AsJSON
	case a.place == rest.InQuery:
		return b.addToForm(a, p)
	default:
		a.style, err = simpleStyle(a, p)
	}
	if err != nil {
		return b.leaveOut(a.name, a.required, err)
	}

	return b.add(a)
}

// isSetByServer reports whether a parameter is none of the agent's business, and notes what the server's headers need for it.
func (b *builder) isSetByServer(a argument) bool {
	is := func(name string) bool { return strings.EqualFold(name, a.name) }
	value := cmp.Or(asText(a.schema["const"]), asText(a.schema["default"]), strings.Join(asTexts(a.schema["enum"]), " or "))

	switch {
	case a.place == openapi3.ParameterInCookie && a.required:
		b.warn("needs the cookie %s; add Cookie to the server's headers", a.name)
	case a.place != rest.InHeader:
		return a.place == rest.InQuery && slices.Contains(b.queryKeys, a.name)
	case slices.ContainsFunc(b.keys, func(c Credential) bool { return is(c.Header) }):
	case is(authorization):
		if b.Logins == nil {
			b.Logins = []Login{{}}
		}
		for i := range b.Logins {
			b.Logins[i].Credentials = append(b.Logins[i].Credentials, Credential{Header: authorization, Scheme: "Bearer "})
		}
	case is(rest.IdempotencyKey), is("Content-Length"), is("Host"):
	case is("Accept"), is("Content-Type"), a.required && rest.Reserved(a.place, a.name):
		setByNode := value == rest.JSON || value == rest.Multipart // a fixed header would lack the boundary between the parts
		if !setByNode && (a.required || value != "") {
			b.warn("needs the header %s: %.200s; add it to the server's headers", a.name, cmp.Or(value, "VALUE"))
		}
	default:
		return false
	}

	return true
}

// simpleStyle returns how a parameter is spelled in the path or a header, or why it cannot be.
func simpleStyle(a argument, p object) (string, error) {
	switch style := asText(p["style"]); {
	case mayBe(a.schema, "object") && !mayBe(a.schema, "string"):
		return "", errors.New("it is an object in the " + a.place)
	case !slices.Contains([]string{"", openapi3.SerializationSimple, openapi3.SerializationForm}, style):
		return "", fmt.Errorf("its style is %.20s", style)
	case a.place == inPath && isTrue(p["x-multi-segment"]): // GitHub's mark
		return rest.Slashes, nil
	}

	return "", nil
}

var listStyles = map[string]string{
	openapi3.SerializationForm:           rest.Comma,
	openapi3.SerializationSimple:         rest.Comma,
	openapi3.SerializationSpaceDelimited: rest.Space,
	openapi3.SerializationPipeDelimited:  rest.Pipe,
}

// addToForm adds an argument of a query or a form. how has its style and explode.
func (b *builder) addToForm(a argument, how object) error {
	style := cmp.Or(asText(how["style"]), openapi3.SerializationForm)
	explode := isTrue(how["explode"]) || how["explode"] == nil && style == openapi3.SerializationForm
	isList := mayBe(a.schema, "array")
	mayBeText := mayBe(a.schema, "string")
	fields, needed := fieldsOf(a.schema)

	switch {
	case style == openapi3.SerializationDeepObject:
		if isList {
			a.style = rest.Brackets
		}
	case len(fields) > 0 && explode && !mayBeText:
		return b.addExploded(a, fields, needed)
	case mayBe(a.schema, "object"), itemsMatch(a.schema, isNested):
		b.noteBrackets(a.name)
	case !isList || explode:
	case listStyles[style] == "":
		return b.leaveOut(a.name, a.required, fmt.Errorf("its style is %.20s", style))
	default:
		a.style = listStyles[style]
	}

	return b.add(a)
}

func (b *builder) noteBrackets(name string) {
	b.warn("sends what is within %s as %[1]s[KEY]=VALUE, although its style is not deepObject; if the API wants JSON, give it the style json", name)
}

// addExploded gives each field of an object a name of its own in the query, as those of Spring's Pageable have.
func (b *builder) addExploded(whole argument, fields object, needed []string) error {
	for _, name := range keysOf(fields) {
		a := argument{name: name, place: whole.place, schema: asObject(fields[name]), required: whole.required && slices.Contains(needed, name)}
		if mayBe(a.schema, "object") || itemsMatch(a.schema, isNested) {
			b.noteBrackets(name)
		}
		if err := b.add(a); err != nil {
			return err
		}
	}

	return nil
}
