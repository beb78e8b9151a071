package openapi

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

const inPath = "path"

// An argument is one value in one place of a request.
type argument struct {
	name     string // the API's
	place    string
	style    string
	schema   object
	required bool
}

// mayBeKey matches the name and description of a credential that the document does not declare as one.
var mayBeKey = lazy.Regexp(`(?i)^((api|access|auth)[_-]?(key|token):|(key|token):.*\b(api|access|auth\w*) (key|token))`)

func (b *builder) add(a argument) error {
	if a.name == "" || rest.Reserved(a.place, a.name) {
		return b.leaveOut(a.name, a.required, fmt.Errorf("an agent may not set that in the %s", a.place))
	}
	if a.place == rest.InHeader {
		b.warn("lets the agent set the header %s; if that is a key or has a fixed value, move it to the server's headers", a.name)
	}
	if a.place != rest.InHeader && a.required && mayBeKey.MatchString(a.name+": "+asText(a.schema["description"])) {
		b.warn("asks the agent for %s; if that is the API's key, it passes through the model, so use a header if the API allows one", a.name)
	}
	b.arguments = append(b.arguments, a)

	return nil
}

// leaveOut does without an argument that cannot be offered, if the API can.
func (b *builder) leaveOut(name string, required bool, why error) error {
	if required {
		return fmt.Errorf("it needs %s, but %w", name, why)
	}

	kind := Warning // a call without its filter, for example, may do more than was meant
	if errors.Is(why, errUpload) || errors.Is(why, errCookie) {
		kind = withoutFiles
	}
	b.Note(kind, "is imported without %s, because %v", name, why)

	return nil
}

// A signature is the arguments of a tool, by the names that the agent sees.
type signature struct {
	properties object
	places     map[string][]string
	offered    map[string][]string // the agent's names for each of the API's
	taken      map[string]bool     // all names of both kinds, by rest.Fold
}

// finish writes the arguments into the operation.
func (b *builder) finish() {
	s := signature{properties: object{}, places: map[string][]string{}, offered: map[string][]string{}, taken: map[string]bool{}}
	for _, a := range b.arguments {
		if a.place != rest.WholeBody && rest.Portable(a.name) {
			s.taken[rest.Fold(a.name)] = true
		}
	}

	var required, together []string
	for _, a := range b.arguments {
		name := b.offer(s, a)
		if !slices.Contains(s.places[name], a.place) {
			s.places[name] = append(s.places[name], a.place)
		}
		if a.style != "" {
			b.Style[name] = a.style
		}
		if a.place == inPath {
			b.Path = strings.ReplaceAll(b.Path, "{"+a.name+"}", "{"+name+"}")
		}

		if a.required && a.place == rest.InBody && b.optionalBody {
			together = append(together, name)
		} else if a.required {
			required = append(required, name)
		}
	}

	args := object{"type": "object", "properties": s.properties}
	setRequired(args, required)
	if together != nil {
		together = distinct(together)
		args["dependentRequired"] = s.requireTogether(together)
		b.Note(mayOmitBody, "does not always require %s, because the document does not mark its body as required; if every call needs a body, add that to required in args", firstFew(together))
	}
	if len(s.properties) > 0 {
		b.Args, _ = plainjson.Marshal(args) // literal has checked its values
	}
	b.writePlaces(s.places)
}

// offer adds an argument to the signature, and returns the agent's name for it. If it can, one name has one value in all its
// places, so that a rule or a binding that has seen it in one holds for the others too.
func (b *builder) offer(s signature, a argument) string {
	if a.place == rest.WholeBody {
		name := s.freeName(a.name)
		s.properties[name] = a.schema

		return name
	}

	others := s.offered[a.name]
	for _, name := range others {
		known := asObject(s.properties[name])
		samePlace := slices.Contains(s.places[name], a.place)
		if samePlace && a.place != inPath { // as a field of an exploded object can be
			b.warn("has two arguments named %s in the %s, and a call can give only one of them", a.name, a.place)
			s.properties[name] = object{"anyOf": []any{known, a.schema}}

			return name
		}
		if samePlace || canBeOne(known, a.schema) {
			s.properties[name] = oneValue(known, a.schema)
			return name
		}
	}

	name := a.name
	if others != nil {
		name = s.freeName(a.place + "_" + a.name)
		b.warn("has another type of %s in the %s, which the agent sees as %s; rules and bind must name that too", a.name, a.place, name)
	} else if !rest.Portable(name) {
		name = s.freeName(name)
		if name != portableName(a.name) {
			b.warn("offers %s as %s, because another argument has a similar name; a rule or bind for one does not cover the other", a.name, name)
		}
	}

	if name != a.name {
		b.Names[name] = a.name
	}
	s.offered[a.name] = append(others, name)
	s.properties[name] = a.schema

	return name
}

// canBeOne reports whether one value can serve for both schemas. Outside JSON, a number and a text are spelled alike.
func canBeOne(a, b object) bool {
	return mayBe(a, "object") == mayBe(b, "object") && mayBe(a, "array") == mayBe(b, "array")
}

// oneValue merges two schemas. The later one decides the type: it is that of the body, if either is.
func oneValue(first, later object) object {
	description := cmp.Or(first["description"], later["description"])
	saysType := later["type"] != nil || later["anyOf"] != nil
	if saysType && mayBe(first, "string") != mayBe(later, "string") {
		first = object{}
	}

	merged := merge(first, later)
	if description != nil {
		merged["description"] = description
	}

	return merged
}

var (
	// comparisons keeps Date< and Date> apart.
	comparisons    = strings.NewReplacer("<=", "_lte", ">=", "_gte", "<", "_lt", ">", "_gt", "!", "_not")
	notInArguments = lazy.Regexp(`[^A-Za-z0-9]+`)
)

// portableName returns a name that all models accept.
func portableName(wanted string) string {
	const longest = 56 // which leaves room for a number
	name := strings.Trim(notInArguments.ReplaceAllString(comparisons.Replace(wanted), "_"), "_")

	return cmp.Or(name[max(0, len(name)-longest):], "argument")
}

// freeName returns a portable name that no spelling of another argument has.
func (s signature) freeName(wanted string) string {
	base := portableName(wanted)

	name := base
	if s.taken[rest.Fold(name)] {
		name = base + "_2"
	}
	for i := len(s.taken); s.taken[rest.Fold(name)]; i++ { // counting from 3 would be quadratic
		name = fmt.Sprint(base, "_", i)
	}
	s.taken[rest.Fold(name)] = true

	return name
}

// requireTogether returns the keyword dependentRequired for an optional body. Each of its fields needs the first of the required
// ones, and that needs them all. That it needs itself too tells a node to send no empty body.
func (s signature) requireTogether(required []string) object {
	needs := object{}
	for name, places := range s.places {
		if slices.Contains(places, rest.InBody) {
			needs[name] = required[:1]
		}
	}
	needs[required[0]] = required

	for _, name := range required { // models pay little attention to that keyword
		schema := asObject(s.properties[name])
		schema["description"] = strings.TrimSpace("Required, unless the request needs no body. " + asText(schema["description"]))
	}

	return needs
}

// writePlaces writes down the places that are not the default.
func (b *builder) writePlaces(places map[string][]string) {
	usual := rest.InBody
	if b.Reads() || b.Method == http.MethodDelete {
		usual = rest.InQuery
	}

	for _, name := range keysOf(places) {
		all := places[name]
		besides := slices.DeleteFunc(slices.Clone(all), func(place string) bool { return place == inPath })
		if len(besides) > 0 && !slices.Equal(all, []string{usual}) {
			b.In[name] = besides
		}
		if len(all) > 1 {
			b.warn("sends one value of %s in the %s; if they can differ, add a second argument, move a place in its in to that, and write names: {SECOND: %q}",
				name, strings.Join(all, " and the "), b.SentAs(name))
		}
	}
}
