package openapi

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/rest"
	"github.com/seat-tenure/tenure/internal/support/plainjson"
	"github.com/seat-tenure/tenure/internal/support/shorten"
)

// An Import is an operation that can be a tool.
type Import struct {
	rest.Operation
	URL   string   // of its server, as the document has it; it may be relative, or ""
	Notes []string // what a person should know, each as the end of a sentence about the operation
	// Credentials are the headers that a call needs, by the first way to sign in that needs no key in the query.
	Credentials []Credential
}

// A Credential is a header that says who calls.
type Credential struct {
	Header string
	Scheme string // such as "Bearer "; "" for a bare key
}

var notInNames = regexp.MustCompile(`[^A-Za-z0-9_-]+`)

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
	loaded, err := d.load(e)
	if err != nil {
		return Import{}, err
	}
	item := loaded.Paths.Value(e.Path)
	op := item.GetOperation(e.Method)
	b := builder{properties: object{}, places: map[string][]string{}}
	b.Operation = rest.Operation{Name: e.Name(server), Method: e.Method, Path: e.Path, Description: describe(op), Style: map[string]string{}}
	b.URL = urlOf(loaded, item, op)
	b.addCredentials(d.root, *cmp.Or(op.Security, &loaded.Security))
	if err := b.addParameters(op.Parameters, item.Parameters); err != nil {
		return Import{}, err
	}
	if err := b.addBody(op.RequestBody); err != nil {
		return Import{}, err
	}
	for _, other := range all {
		if (rest.Operation{Method: other.Method}).Answers(e.Method) && b.CanSpell(other.Path) && rest.ValidPath(other.Path) {
			b.ExceptPaths = append(b.ExceptPaths, other.Path)
		}
	}
	return b.finish()
}

func describe(op *openapi3.Operation) string {
	summary, more := strings.TrimSpace(op.Summary), strings.TrimSpace(op.Description)
	if strings.HasPrefix(more, strings.TrimSuffix(summary, ".")) {
		summary = ""
	}
	return shorten.FitBytes(strings.TrimSpace(summary+"\n"+more), maxDescription)
}

// urlOf returns the first server's address, with the defaults of its variables.
func urlOf(doc *openapi3.T, item *openapi3.PathItem, op *openapi3.Operation) string {
	servers := slices.Concat(*cmp.Or(op.Servers, &openapi3.Servers{}), item.Servers, doc.Servers)
	if len(servers) == 0 || servers[0] == nil {
		return ""
	}
	address := servers[0].URL
	for name, variable := range servers[0].Variables {
		if variable != nil {
			address = strings.ReplaceAll(address, "{"+name+"}", variable.Default)
		}
	}
	return strings.TrimRight(address, "/")
}

// addCredentials notes the security schemes that the operation names. Their parameters are not offered to the agent.
func (b *builder) addCredentials(root object, wanted openapi3.SecurityRequirements) {
	components, _ := root["components"].(object)
	schemes, _ := components["securitySchemes"].(object)
	for _, requirement := range wanted { // any one will do, with all of its schemes
		keys, queryKeys := len(b.keys), len(b.queryKeys)
		for _, key := range slices.Sorted(maps.Keys(requirement)) {
			scheme, _ := schemes[key].(object)
			b.addScheme(scheme)
		}
		if b.Credentials == nil && len(b.queryKeys) == queryKeys {
			b.Credentials = append(b.Credentials, b.keys[keys:]...)
		}
	}
	if b.Credentials == nil && b.queryKeys != nil {
		b.Notes = append(b.Notes, "takes the key "+b.queryKeys[0]+" in its query, but secrets are sent only in headers")
	}
}

func (b *builder) addScheme(scheme object) {
	name, _ := scheme["name"].(string)
	switch {
	case strings.EqualFold(fmt.Sprint(scheme["scheme"]), "basic"):
		b.keys = append(b.keys, Credential{"Authorization", "Basic "})
	case scheme["type"] != "apiKey":
		b.keys = append(b.keys, Credential{"Authorization", "Bearer "})
	case scheme["in"] == rest.InHeader:
		b.keys = append(b.keys, Credential{Header: name})
	case scheme["in"] == openapi3.ParameterInCookie:
		b.keys = append(b.keys, Credential{"Cookie", name + "="})
	default:
		b.queryKeys = append(b.queryKeys, name)
	}
}

const inPath = "path"

// builder collects the arguments of one operation.
type builder struct {
	Import
	inliner
	properties object
	required   []string
	places     map[string][]string
	keys       []Credential // of all security schemes that the operation names
	queryKeys  []string     // credentials in the query
}

// add adds a place for an argument. One name has one value in all its places, so that a rule or a binding that has seen
// it in one holds for the others too.
func (b *builder) add(name, place string, schema object, required bool) error {
	if known, has := b.properties[name]; has {
		var fits bool
		if schema, fits = both(known.(object), schema); !fits {
			return fmt.Errorf("%s has one type in the %s and another in the %s, and one name has one value", name, b.places[name][0], place)
		}
	}
	b.properties[name] = schema
	if !slices.Contains(b.places[name], place) {
		b.places[name] = append(b.places[name], place)
	}
	if required {
		b.required = append(b.required, name)
	}
	return nil
}

// leaveOut does without an argument that cannot be offered, if the API can.
func (b *builder) leaveOut(name string, required bool, why error) error {
	if required {
		return fmt.Errorf("it needs %s, but %w", name, why)
	}
	b.Notes = append(b.Notes, fmt.Sprintf("is imported without %s, because %v", name, why))
	return nil
}

// addParameters adds the operation's own, and those of its path that they do not replace.
func (b *builder) addParameters(own, ofPath openapi3.Parameters) error {
	seen := map[string]bool{}
	for _, ref := range slices.Concat(own, ofPath) {
		if ref == nil || ref.Value == nil {
			return errors.New("one of its parameters is empty, or refers to itself")
		}
		p := ref.Value
		if seen[p.In+" "+p.Name] || p.In == rest.InHeader && b.isSetByNode(p.Name) || p.In == rest.InQuery && slices.Contains(b.queryKeys, p.Name) {
			continue
		}
		seen[p.In+" "+p.Name] = true
		if err := b.addParameter(p); err != nil {
			return err
		}
	}
	for _, name := range rest.PathArguments(b.Path) {
		if !seen[inPath+" "+name] {
			if err := b.add(name, inPath, object{}, true); err != nil {
				return err
			}
		}
	}
	return nil
}

// isSetByNode reports whether a header is none of the agent's business. It notes one that has credentials.
func (b *builder) isSetByNode(header string) bool {
	is := func(name string) bool { return strings.EqualFold(name, header) }
	if is("Authorization") && !slices.ContainsFunc(b.keys, func(c Credential) bool { return is(c.Header) }) {
		b.Credentials = append(b.Credentials, Credential{"Authorization", "Bearer "})
	}
	return is("Authorization") || is("Accept") || is("Content-Type") || is(rest.IdempotencyKey) ||
		slices.ContainsFunc(b.keys, func(c Credential) bool { return is(c.Header) })
}

func (b *builder) addParameter(p *openapi3.Parameter) error {
	schema, err := b.inline(p.Schema)
	if err != nil {
		return fmt.Errorf("%s: %w", p.Name, err)
	}
	required := p.Required || p.In == inPath
	if fields, needed := fieldsOf(schema); len(fields) > 0 && isExploded(p) {
		return b.addExploded(fields, needed, required)
	}
	style, err := styleOf(p, typesOf(schema))
	if err != nil {
		return b.leaveOut(p.Name, required, err)
	}
	if p.In == inPath && !slices.Contains(rest.PathArguments(b.Path), p.Name) {
		return b.leaveOut(p.Name, false, errors.New("the path has no place for it"))
	}
	if style != "" {
		b.Style[p.Name] = style
	}
	if p.In == rest.InHeader {
		b.Notes = append(b.Notes, "lets the agent set the header "+p.Name+"; if that is a key or has a fixed value, move it to the server's headers")
	}
	if p.Description != "" {
		schema["description"] = shorten.FitBytes(p.Description, maxDescription)
	}
	return b.add(p.Name, p.In, schema, required)
}

// isExploded reports whether the fields of an object would each be a name in the query, as those of Spring's Pageable are.
func isExploded(p *openapi3.Parameter) bool {
	how, err := p.SerializationMethod()
	return err == nil && p.In == rest.InQuery && how.Style == openapi3.SerializationForm && how.Explode
}

func (b *builder) addExploded(fields object, needed []string, required bool) error {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if err := b.add(name, rest.InQuery, fields[name].(object), required && slices.Contains(needed, name)); err != nil {
			return err
		}
	}
	return nil
}

// styleOf returns how a parameter is spelled, or why it cannot be.
func styleOf(p *openapi3.Parameter, types []string) (string, error) {
	how, err := p.SerializationMethod()
	switch {
	case err != nil:
		return "", fmt.Errorf("it has in: %.20q, which is not path, query or header", p.In)
	case p.In == openapi3.ParameterInCookie:
		return "", errors.New("it is in a cookie")
	case rest.Reserved(p.In, p.Name):
		return "", fmt.Errorf("an agent may not set that in the %s", p.In)
	case p.Content != nil:
		return "", errors.New("it has a media type of its own")
	case p.In == rest.InQuery && how.Style == openapi3.SerializationDeepObject:
		return listStyle(how.Style, how.Explode, types), nil
	case slices.Contains(types, "object"):
		return "", errors.New("it is an object, and its style is not deepObject")
	case p.In == rest.InQuery:
		return listStyle(how.Style, how.Explode, types), nil
	case how.Style != openapi3.SerializationSimple:
		return "", fmt.Errorf("its style is %.20s", how.Style)
	case p.In == inPath && p.Extensions["x-multi-segment"] == true: // GitHub's mark
		return rest.Slashes, nil
	}
	return "", nil
}

// listStyle returns the style of a value in a query or a form.
func listStyle(style string, explode bool, types []string) string {
	switch {
	case !slices.Contains(types, "array"):
		return ""
	case style == openapi3.SerializationDeepObject:
		return rest.Brackets
	case explode:
		return ""
	case style == openapi3.SerializationSpaceDelimited:
		return rest.Space
	case style == openapi3.SerializationPipeDelimited:
		return rest.Pipe
	}
	return rest.Comma
}

func (b *builder) addBody(ref *openapi3.RequestBodyRef) error {
	if ref == nil {
		return nil
	}
	body := ref.Value
	if body == nil {
		return errors.New("its body refers to itself")
	}
	if len(body.Content) == 0 {
		return nil
	}
	contentType, media := chooseMedia(body.Content)
	if media == nil {
		return fmt.Errorf("its body is %.200s, and only JSON and forms are sent", strings.Join(slices.Sorted(maps.Keys(body.Content)), " or "))
	}
	schema, err := b.inline(media.Schema)
	if err != nil {
		return fmt.Errorf("its body: %w", err)
	}
	fields, required := fieldsOf(schema)
	empty := len(fields) == 0 && (schema["additionalProperties"] == false || contentType == rest.Form && media.Schema == nil)
	switch {
	case empty && (b.Reads() || !body.Required):
		return nil
	case b.Reads():
		return b.leaveOut("its body", body.Required, fmt.Errorf("a %s is sent without one", b.Method))
	case empty || contentType != rest.JSON:
		b.ContentType = contentType
	}
	if len(fields) == 0 && !empty {
		return b.add(b.freeName("body"), rest.WholeBody, schema, body.Required)
	}
	return b.addFields(fields, required, media.Encoding)
}

func (b *builder) addFields(fields object, required []string, encodings map[string]*openapi3.Encoding) error {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		schema, needed := fields[name].(object), slices.Contains(required, name)
		var err error
		if rest.Reserved(rest.InBody, name) {
			err = b.leaveOut(name, needed, errors.New("an agent may not set that"))
		} else {
			err = b.add(name, rest.InBody, schema, needed)
		}
		if err != nil {
			return err
		}
		how := encodings[name].SerializationMethod()
		if style := listStyle(how.Style, how.Explode, typesOf(schema)); style != "" && b.ContentType == rest.Form {
			b.Style[name] = style
		}
	}
	return nil
}

func (b *builder) freeName(name string) string {
	for b.properties[name] != nil {
		name += "_"
	}
	return name
}

// chooseMedia prefers plain JSON to other JSON, and that to a form.
func chooseMedia(content openapi3.Content) (contentType string, media *openapi3.MediaType) {
	best := 0
	for _, written := range slices.Sorted(maps.Keys(content)) {
		name, _, _ := mime.ParseMediaType(written)
		rank := 0
		switch {
		case name == rest.JSON:
			rank = 4
		case name == "*/*", name == "application/*+json":
			name, rank = rest.JSON, 3
		case rest.IsJSON(name):
			rank = 2
		case name == rest.Form:
			rank = 1
		}
		if rank > best {
			best, contentType, media = rank, name, cmp.Or(content[written], &openapi3.MediaType{})
		}
	}
	return contentType, media
}

// finish writes down the places that are not the default, and checks the operation as a node will.
func (b *builder) finish() (Import, error) {
	usual := rest.InBody
	if b.Reads() || b.Method == http.MethodDelete {
		usual = rest.InQuery
	}
	b.In = map[string][]string{}
	for name, all := range b.places {
		besides := slices.DeleteFunc(slices.Clone(all), func(place string) bool { return place == inPath })
		if len(besides) > 0 && !slices.Equal(all, []string{usual}) {
			b.In[name] = besides
		}
	}
	args := object{"type": "object", "properties": b.properties}
	if len(b.required) > 0 {
		args["required"] = slices.Compact(slices.Sorted(slices.Values(b.required)))
	}
	if len(b.properties) > 0 {
		b.Args, _ = plainjson.Marshal(args) // its values were decoded from JSON
	}
	_, err := rest.Compile(b.Operation)
	return b.Import, err
}
