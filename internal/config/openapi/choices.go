package openapi

import (
	"cmp"
	"slices"
	"strings"
)

// withChoices adds the alternatives of the schema s to out, all as anyOf. Those of oneOf often overlap, and are told apart by a
// discriminator, which JSON Schema lacks.
func (in *inliner) withChoices(out, s object, at position) object {
	tag, subtypes := in.doc.subtypesOf(s)
	tags := map[identity][]string{}
	written := slices.Concat(asList(s["anyOf"]), asList(s["oneOf"]))
	listed := len(written) > 0
	for _, name := range keysOf(subtypes) {
		target := in.doc.targetOf(subtypes[name])
		if !listed && tags[target] == nil && target != identityOf(s) {
			written = append(written, subtypes[name])
		}
		tags[target] = append(tags[target], name)
	}
	in.room -= len(subtypes) + len(written)

	isChosen := func(choice any) bool { return slices.Contains(in.within[at.first:], in.doc.targetOf(choice)) }
	if slices.ContainsFunc(written, isChosen) { // s is included by one of its own subtypes
		return out
	}

	at.nesting++
	var choices []any
	for _, one := range written {
		choice := in.inline(one, at)
		if names := tags[in.doc.targetOf(one)]; names != nil && at.depth < in.detail.depth {
			choice = withTag(choice, tag, names)
		}
		choices = append(choices, choice)
	}
	if choices != nil && !listed { // a value can be of the parent's own type
		choices = append(choices, object{"type": "object"})
	}

	return in.withConditional(withAnyOf(out, choices), s, at)
}

// withConditional offers the fields that a value has only in some cases, without checking in which.
func (in *inliner) withConditional(out, s object, at position) object {
	cases := []any{s["then"], s["else"]}
	for _, name := range keysOf(asObject(s["dependentSchemas"])) {
		cases = append(cases, asObject(s["dependentSchemas"])[name])
	}

	var choices []any
	for _, one := range cases {
		if one != nil {
			choices = append(choices, in.inline(one, at))
		}
	}
	if choices == nil {
		return out
	}

	more, _ := fieldsOf(object{"anyOf": choices})
	for name := range asObject(out["properties"]) {
		delete(more, name)
	}
	in.leaveOpen(out, at, "the schema has conditions")

	return merge(out, object{"properties": more})
}

func withAnyOf(out object, choices []any) object {
	choices = withoutRepeats(choices)
	switch len(choices) {
	case 0:
		return out
	case 1:
		return merge(asObject(choices[0]), out)
	}

	return merge(out, object{"anyOf": choices})
}

// withTag says in a subtype which values of the discriminator select it.
func withTag(subtype object, tag string, names []string) object {
	fields, _ := fieldsOf(subtype)
	known := asObject(fields[tag])
	saysSo := known["const"] != nil || len(asList(known["enum"])) == 1
	if saysSo || known["type"] != nil && known["type"] != "string" {
		return subtype
	}

	var values []any
	for _, name := range names {
		values = append(values, name)
	}

	return merge(subtype, object{"properties": object{tag: object{"type": "string", "enum": values}}})
}

// targetOf identifies the schema that a choice refers to.
func (d *Document) targetOf(choice any) identity {
	if asObject(choice)["$ref"] == nil {
		return identityOf(asObject(choice))
	}
	target, _ := d.resolve(only(asObject(choice), "$ref")) // the inliner reports it

	return identityOf(target)
}

// subtypesOf returns the name of a schema's discriminator, and the subtype that each of its values selects.
func (d *Document) subtypesOf(s object) (tag string, subtypes object) {
	discriminator := asObject(s["discriminator"])
	tag = cmp.Or(asText(discriminator["propertyName"]), asText(s["discriminator"])) // Swagger has only the name
	if tag == "" {
		return "", nil
	}

	subtypes = object{}
	mapped := map[identity]bool{}
	for value, target := range asObject(discriminator["mapping"]) {
		subtypes[value] = object{"$ref": target}
		if at, _ := referenceOf(target); d.schemas()[at.reference] != nil {
			subtypes[value] = d.schemas()[at.reference]
		}
		mapped[d.targetOf(subtypes[value])] = true
	}

	for _, name := range d.heirsOf(s) {
		heir := asObject(d.schemas()[name])
		if !mapped[identityOf(heir)] {
			subtypes[cmp.Or(asText(heir["x-discriminator-value"]), asText(heir["x-ms-discriminator-value"]), name)] = heir
		}
	}

	return tag, subtypes
}

func (d *Document) schemas() object {
	if d.swagger {
		return asObject(d.root["definitions"])
	}
	return asObject(asObject(d.root["components"])["schemas"])
}

// heirsOf returns the names of the document's schemas that include the parent with allOf, directly or through others.
func (d *Document) heirsOf(parent object) (names []string) {
	if d.heirs == nil {
		d.heirs = map[identity][]string{}
		for _, name := range keysOf(d.schemas()) {
			for _, part := range asList(asObject(d.schemas()[name])["allOf"]) {
				if strings.HasPrefix(asText(asObject(part)["$ref"]), "#") {
					target := d.targetOf(part)
					d.heirs[target] = append(d.heirs[target], name)
				}
			}
		}
	}

	seen := map[string]bool{}
	for queue := slices.Clone(d.heirs[identityOf(parent)]); len(queue) > 0; queue = queue[1:] {
		if name := queue[0]; !seen[name] {
			seen[name] = true
			names = append(names, name)
			queue = append(queue, d.heirs[identityOf(asObject(d.schemas()[name]))]...)
		}
	}

	return names
}
