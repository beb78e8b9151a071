package rest

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
)

// Sent returns the arguments as the API gets them. Only JSON can spell null, an empty list and an empty object, so those are
// left out everywhere else, at any depth. Requests are made from this and rules judge it, so the two cannot differ.
// It does not change args.
func (o Operation) Sent(args map[string]any) map[string]any {
	sent := maps.Clone(args)
	for name, value := range args {
		places := o.placesOf(name) // none for the path, which refuses such values
		if len(places) == 0 || slices.ContainsFunc(places, o.takesJSON) || o.joins(name, value) {
			continue
		}

		sent[name] = withoutEmpty(value)
		if sent[name] == nil {
			delete(sent, name)
		}
	}

	return sent
}

// joins reports whether a value is sent as one text, which can spell an empty list.
func (o Operation) joins(name string, value any) bool {
	_, isList := value.([]any)
	return isList && separators[o.Style[name]] != "" || value != nil && o.Style[name] == AsJSON
}

func (o Operation) takesJSON(place string) bool {
	return place == WholeBody || place == InBody && !o.HasForm()
}

// withoutEmpty returns nil if nothing is left of the value.
func withoutEmpty(value any) any {
	switch v := value.(type) {
	case []any:
		var items []any
		for _, item := range v {
			if kept := withoutEmpty(item); kept != nil {
				items = append(items, kept)
			}
		}
		if len(items) > 0 {
			return items
		}
	case map[string]any:
		fields := map[string]any{}
		for key, field := range v {
			if kept := withoutEmpty(field); kept != nil {
				fields[key] = kept
			}
		}
		if len(fields) > 0 {
			return fields
		}
	default:
		return value
	}

	return nil
}

// withoutUnsentNulls returns the arguments that must fit the schema. Models write null for "no value", and where that is not
// sent, the schema need not allow it. That holds only for reads: a refund without its amount may be a full one.
func (e *Endpoint) withoutUnsentNulls(written map[string]any) map[string]any {
	if !e.Reads() {
		return written
	}

	args := maps.Clone(written)
	for name, value := range written {
		switch {
		case e.joins(name, value):
		case value == nil && !slices.Contains(e.schema.checker.Required, name):
			delete(args, name)
		default:
			args[name] = withoutNullFields(value)
		}
	}

	return args
}

func withoutNullFields(value any) any {
	switch v := value.(type) {
	case []any:
		items := make([]any, len(v))
		for i, item := range v {
			items[i] = withoutNullFields(item)
		}

		return items
	case map[string]any:
		fields := map[string]any{}
		for key, field := range v {
			if field != nil {
				fields[key] = withoutNullFields(field)
			}
		}

		return fields
	}

	return value
}

// checkOmissions refuses a call whose meaning changes with what Sent leaves out.
func (e *Endpoint) checkOmissions(written, sent map[string]any) error {
	meant := maps.Clone(sent)
	for _, name := range slices.Sorted(maps.Keys(written)) {
		if err := e.checkOmission(name, written[name]); err != nil {
			return err
		}
		if written[name] == nil && e.Reads() && slices.Contains(e.schema.checker.Required, name) { // such as the cursor of a first page
			meant[name] = nil
		}
	}

	if reflect.DeepEqual(written, meant) {
		return nil
	}
	if err := e.schema.checker.Validate(meant); err != nil {
		return fmt.Errorf("null and empty lists or objects cannot be sent here, and without them: %s", problems(err))
	}

	return nil
}

func (o Operation) checkOmission(name string, value any) error {
	places := o.placesOf(name)
	inText := slices.ContainsFunc(places, func(place string) bool { return !o.takesJSON(place) })
	if !inText || o.joins(name, value) || value != nil && reflect.DeepEqual(value, withoutEmpty(value)) {
		return nil
	}

	switch {
	case slices.ContainsFunc(places, o.takesJSON):
		return fmt.Errorf("%s goes to several places, and only the body can have null or an empty list; leave those out", name)
	case !o.Reads() && !slices.Equal(places, []string{InHeader}) && within(value, isEmptyFilter):
		return fmt.Errorf("%s has an empty list or object, which cannot be sent here; give it a value, or leave it out if it limits nothing", name)
	case within(value, hasGap):
		return fmt.Errorf("%s has a list in which an item is null or empty, and the next would take its place", name)
	}

	return nil
}

// isEmptyFilter reports whether nothing is sent of a list or an object. DELETE /items with ids: [] means no items, and would be
// read as all of them.
func isEmptyFilter(value any) bool { return nested(value) && withoutEmpty(value) == nil }

// hasGap reports whether an item that is sent follows one that is not.
func hasGap(value any) bool {
	list, _ := value.([]any)
	gap := slices.IndexFunc(list, func(item any) bool { return withoutEmpty(item) == nil })
	return gap >= 0 && withoutEmpty(list[gap:]) != nil
}

// within reports whether the value, or one inside it, matches.
func within(value any, matches func(any) bool) bool {
	inner, _ := value.([]any)
	if fields, isObject := value.(map[string]any); isObject {
		inner = slices.Collect(maps.Values(fields))
	}
	return matches(value) || slices.ContainsFunc(inner, func(one any) bool { return within(one, matches) })
}
