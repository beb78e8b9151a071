package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// This file finds what looks like a limit in the schema of a REST operation, and limits nothing. JSON Schema ignores
// unknown keywords, and those that are meant for another type.

const numberKeywords = "minimum maximum exclusiveMinimum exclusiveMaximum multipleOf"

var (
	keywordsByType = map[string]string{
		"number":  numberKeywords,
		"integer": numberKeywords,
		"string":  "minLength maxLength pattern",
		"array":   "items prefixItems additionalItems unevaluatedItems minItems maxItems uniqueItems contains",
		"object": `properties required additionalProperties patternProperties unevaluatedProperties propertyNames
			minProperties maxProperties dependencies dependentRequired dependentSchemas`,
	}
	// commonKeywords are for every type. Imported schemas are full of format, so it passes although it checks nothing.
	commonKeywords = strings.Fields("type enum const allOf anyOf oneOf not if then else title description default examples format")
	// rareKeywords pass, but are never suggested. The second line has OpenAPI's.
	rareKeywords = strings.Fields(`minContains maxContains definitions deprecated readOnly writeOnly contentEncoding contentMediaType contentSchema
		example nullable discriminator externalDocs xml`)

	keywordsWithSchema = strings.Fields(`items additionalItems unevaluatedItems contains additionalProperties unevaluatedProperties
		propertyNames not if then else`)
	keywordsWithSchemas = strings.Fields("properties patternProperties dependentSchemas prefixItems allOf anyOf oneOf")
)

func warnOfSchemas(root strictyaml.Place) {
	for _, schema := range placesAt(root, "servers", "*", "operations", "*", "args") {
		warnOfKeywords(schema)
	}
}

func warnOfKeywords(schema strictyaml.Place) {
	var kinds []string
	for _, n := range placesAt(schema, "type") {
		n.EachText(func(_ strictyaml.Place, kind string) { kinds = append(kinds, kind) })
	}
	known := keywordsFor(kinds)

	for key, n := range schema.Children() {
		switch {
		case key == "": // older drafts have a list of schemas in items
			warnOfKeywords(n)
		case strings.HasPrefix(key, "x-"), strings.HasPrefix(key, "$"), slices.Contains(rareKeywords, key):
		case !slices.Contains(known, key) && slices.Contains(keywordsFor(nil), key):
			n.Warn("checks nothing for the type "+strings.Join(kinds, " or "), "correct the type or the keyword, or remove it")
		case !slices.Contains(known, key):
			n.Warn("is not a keyword of JSON Schema, so it checks nothing", suggestName(key, known, "remove it, or move it into properties if it is an argument"))
		case slices.Contains(keywordsWithSchema, key):
			warnOfKeywords(n)
		case slices.Contains(keywordsWithSchemas, key):
			for _, inner := range n.Children() {
				warnOfKeywords(inner)
			}
		case strings.HasPrefix(key, "m"), strings.HasPrefix(key, "exclusive"): // minimum, maxLength and the other numbers
			n.EachScalar(warnOfDottedLiterals)
		}
	}
}

// keywordsFor returns the keywords of a schema with those types, sorted. A schema that names no type can have all.
func keywordsFor(kinds []string) []string {
	known := slices.Clone(commonKeywords)
	for kind, keywords := range keywordsByType {
		if len(kinds) == 0 || slices.Contains(kinds, kind) {
			known = append(known, strings.Fields(keywords)...)
		}
	}

	slices.Sort(known)
	return known
}
