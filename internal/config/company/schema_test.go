package company_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/seat-tenure/tenure/internal/config/companyschema"
)

// schemaKeys lists the keys below path, and reports those that an editor could not explain.
func schemaKeys(t *testing.T, path string, s *jsonschema.Schema) (all []string) {
	t.Helper()
	if s == nil {
		return nil
	}
	for key, child := range s.Properties {
		at := strings.TrimPrefix(path+"."+key, ".")
		if child.Description == "" && at != retiredKey {
			t.Errorf("%s has no description in internal/config/companyschema", at)
		}
		all = append(append(all, at), schemaKeys(t, at, child)...)
	}
	for _, choice := range s.AnyOf {
		all = append(all, schemaKeys(t, path, choice)...)
	}

	return slices.Concat(all, schemaKeys(t, path+".*", s.AdditionalProperties), schemaKeys(t, path+"[]", s.Items))
}

func TestJSONSchemaHasTheKeysOfTheParser(t *testing.T) {
	var s jsonschema.Schema
	if err := json.Unmarshal([]byte(companyschema.JSON()), &s); err != nil {
		t.Fatal(err)
	}
	described := schemaKeys(t, "", &s)
	parsed := append(allKeys(t, "", "%"), retiredKey)
	for _, key := range parsed {
		if !slices.Contains(described, key) {
			t.Errorf("add %s to internal/config/companyschema, and run make golden", key)
		}
	}
	for _, key := range described {
		if !slices.Contains(parsed, key) {
			t.Errorf("internal/config/companyschema has %s, which the parser does not know", key)
		}
	}
}
