package openapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

var errTooLarge = fmt.Errorf("its arguments have more than %d KiB, even without their descriptions and inner fields", rest.MaxSchema>>10)

// inliner writes OpenAPI's schemas as JSON Schemas without references. Where it drops a keyword, the result accepts more,
// never less: the API has the last word. Its results share nothing with the document or with each other.
type inliner struct {
	doc    *Document
	detail detail
	room   int   // bytes that it may still write
	err    error // the first; what is written after it is of no use

	within []identity          // the schemas that are being written, outermost first
	open   map[string][]string // the values that are left unchecked, by the reason
	unread map[string][]string // the same for values whose schema cannot be read, so that the agent has to guess them
}

// A position says which value a schema describes.
type position struct {
	path    string // such as lines[].price
	depth   int    // 0 for a body, 1 for an argument, 2 for its fields
	nesting int    // how many schemas are around it in the result
	first   int    // from this index on, the schemas in inliner.within describe the same value
}

// Limits of schemas within schemas.
const (
	maxSchemaNesting = rest.MaxDepth/2 - 4 // each takes two levels of JSON, and merging adds some
	maxWithin        = 128                 // with references and the parts of allOf
)

// schemaOf returns the finished schema of a parameter or a body.
func (in *inliner) schemaOf(written any, at position) object {
	out := in.inline(written, at)
	tidy(out)

	return out
}

func (in *inliner) inline(written any, at position) object {
	s := asObject(written)
	if in.err != nil {
		return object{}
	}

	reference, refers := referenceOf(s["$ref"])
	own := s
	if refers && !in.doc.siblings { // all are to be ignored, but authors mean these
		own = only(s, "description", "readOnly")
	}
	out := in.keywords(own, at)

	switch again := slices.Index(in.within, identityOf(s)); {
	case again >= at.first && !refers: // a subtype that includes the parent which has led to it
		return object{}
	case again >= 0 && !refers:
		out["description"] = strings.TrimSpace("Has the same form as the enclosing value of its kind. " + asText(out["description"]))
		return in.leaveOpen(out, at, "the schema contains itself there")
	case at.nesting > maxSchemaNesting || len(in.within) > maxWithin:
		return in.leaveOpen(out, at, "the schema is nested too deeply")
	}

	in.within = append(in.within, identityOf(s))
	in.addProperties(out, own, at)
	in.addItems(out, own, at)
	whole := object{}
	if refers {
		whole = in.follow(reference, at)
	}

	for _, part := range asList(own["allOf"]) {
		whole = merge(whole, in.inline(part, at))
	}
	whole = in.withChoices(merge(whole, out), own, at)
	in.within = in.within[:len(in.within)-1]
	if isTrue(s["nullable"]) || isTrue(s["x-nullable"]) {
		allowNull(whole)
	}

	return whole
}

// keywords returns as many of a schema's plain keywords as the detail allows, and counts them against the room.
func (in *inliner) keywords(s object, at position) object {
	const shortEnum, perSchema = 32, 16
	described := at.depth <= in.detail.described

	out := keywordsOf(s)
	if description := asText(s["description"]); description != "" && described {
		out["description"] = shorten.FitBytes(description, in.detail.descriptionBytes)
	}
	if count := len(asList(out["enum"])); count > shortEnum && !described {
		in.room -= count
		delete(out, "enum")
		in.leaveOpen(out, at, tooLarge)
	}

	encoded, _ := json.Marshal(out) // literal has checked its values
	in.room -= perSchema + len(encoded)
	if in.room < 0 {
		in.err = cmp.Or(in.err, errTooLarge)
	}

	return out
}

func (in *inliner) leaveOpen(out object, at position, why string) object {
	in.open[why] = append(in.open[why], cmp.Or(at.path, "its body"))
	return out
}

func (in *inliner) leaveUnread(out object, at position, why error) object {
	in.unread[why.Error()] = append(in.unread[why.Error()], cmp.Or(at.path, "its body"))

	return out
}

func (in *inliner) follow(reference located, at position) object {
	target, err := in.doc.lookUp(reference)
	if errors.As(err, new(fileError)) {
		in.err = cmp.Or(in.err, err)
	}
	if err != nil {
		return in.leaveUnread(object{}, at, err)
	}

	return in.inline(target, at)
}

// below returns the position of a field or an item.
func (in *inliner) below(at position, step string, levels int) position {
	path := shorten.FitBytes(strings.TrimPrefix(at.path+step, "."), 200)
	return position{path: path, depth: at.depth + levels, nesting: at.nesting + 1, first: len(in.within)}
}

func (in *inliner) addProperties(out, s object, at position) {
	written, err := in.doc.resolve(s["properties"])
	if err != nil {
		in.leaveUnread(out, at, err)
	}
	if at.depth >= in.detail.depth {
		if len(written)+len(asObject(s["additionalProperties"])) > 0 {
			out["type"] = cmp.Or(out["type"], any("object"))
			in.leaveOpen(out, at, tooLarge)
		}
		return
	}

	properties := object{}
	required := asTexts(asList(s["required"]))
	for name, property := range written {
		if isTrue(asObject(property)["required"]) { // as old drafts of JSON Schema have it
			required = append(required, name)
		}
		if isTrue(asObject(property)["readOnly"]) { // it is hidden later, and would only use up room
			property = only(asObject(property), "readOnly", "type", "description")
		}
		if property != false {
			properties[name] = in.inline(property, in.below(at, "."+name, 1))
		}
		in.room -= len(name) + 1
	}

	in.room -= len(strings.Join(required, ","))
	setRequired(out, slices.DeleteFunc(required, func(name string) bool { return isReadOnly(properties[name]) }))
	if len(properties) > 0 {
		out["properties"] = properties
	}

	switch more := s["additionalProperties"]; {
	case s["patternProperties"] != nil:
		out["additionalProperties"] = true
	case asObject(more) != nil:
		out["additionalProperties"] = in.inline(more, in.below(at, ".*", 1))
	case more == true, more == false:
		out["additionalProperties"] = more
	}
}

func (in *inliner) addItems(out, s object, at position) {
	if s["prefixItems"] != nil || asList(s["items"]) != nil {
		in.leaveOpen(out, at, "each item has a schema of its own")
	} else if s["items"] != nil {
		out["items"] = merge(in.inline(s["items"], in.below(at, "[]", 0)), asObject(out["items"]))
	}
}
