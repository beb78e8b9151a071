package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/graph/model"
)

// The types of graph/model are made for the server, and encoding/json does not read or write them as the
// API does: it takes positions, epochs and durations for numbers, rejects the enum values of a newer node,
// and leaves out nulls. Their tags and methods are released. So a command declares a type over the model's,
// and gives it the API's JSON with unmarshalModel and marshalModel.

// unmarshalModel reads an object of the API into the struct that v points to. Fields that an older node
// leaves out stay zero.
func unmarshalModel(data []byte, v any) error { return readValue(data, reflect.ValueOf(v).Elem()) }

func readValue(data json.RawMessage, v reflect.Value) error {
	switch p := v.Addr().Interface().(type) {
	case *model.JSON, *json.RawMessage:
		v.SetBytes(data)
		return nil
	case *time.Time:
		return json.Unmarshal(data, p)
	case *model.Position, *model.Epoch, *time.Duration:
		return readScalar(data, p)
	}
	if string(data) == "null" {
		return nil
	}
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return readValue(data, v.Elem())
	case reflect.Slice:
		return readList(data, v)
	case reflect.Struct:
		return readObject(data, v)
	case reflect.String: // an enum takes any value
		return json.Unmarshal(data, v.Addr().Convert(reflect.TypeFor[*string]()).Interface())
	default:
		return json.Unmarshal(data, v.Addr().Interface())
	}
}

// readScalar reads a number or a duration that travels as a string.
func readScalar(data []byte, into any) (err error) {
	var text string
	if err := json.Unmarshal(data, &text); err != nil {
		return err
	}
	switch p := into.(type) {
	case *time.Duration:
		*p, err = model.UnmarshalDuration(text)
	case interface{ UnmarshalGQL(any) error }:
		err = p.UnmarshalGQL(text)
	}
	return err
}

func readList(data []byte, v reflect.Value) error {
	var items []json.RawMessage
	if err := json.Unmarshal(data, &items); err != nil {
		return err
	}
	v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
	for i, item := range items {
		if err := readValue(item, v.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func readObject(data []byte, v reflect.Value) error {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(data, &members); err != nil {
		return err
	}
	fields := reflect.VisibleFields(v.Type())
	for name, member := range members {
		field, found := fieldFor(fields, name)
		if !found {
			continue
		}
		if err := readValue(member, v.FieldByIndex(field.Index)); err != nil {
			return err
		}
	}
	return nil
}

// fieldFor finds the place of an API field among a struct's visible fields, by its JSON tag or its name. A
// field of the struct itself hides the one of that name in a model that it embeds.
func fieldFor(fields []reflect.StructField, name string) (reflect.StructField, bool) {
	for _, f := range fields {
		tag, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.IsExported() && !f.Anonymous && (tag == name || strings.EqualFold(f.Name, name)) {
			return f, true
		}
	}
	return reflect.StructField{}, false
}

// marshalModel writes the selected fields of v as the API does: in that order, and with their nulls. The
// selection has only names and braces, with spaces between them. An optional field is left out if it is zero.
func marshalModel(v any, selection string, optional ...string) ([]byte, error) {
	w := modelWriter{optional: optional}
	err := w.value(reflect.ValueOf(v), strings.Fields(selection))
	return w.Bytes(), err
}

type modelWriter struct {
	bytes.Buffer
	optional []string
}

func (w *modelWriter) value(v reflect.Value, selection []string) error {
	switch kind := v.Kind(); {
	case (kind == reflect.Pointer || kind == reflect.Slice) && v.IsNil():
		w.WriteString("null")
		return nil
	case kind == reflect.Pointer:
		return w.value(v.Elem(), selection)
	case kind == reflect.String: // an enum may have any value
		return w.scalar(v.String())
	case len(selection) == 0:
		return w.scalar(v.Interface())
	case kind == reflect.Slice:
		return w.list(v, selection)
	}
	return w.object(v, selection)
}

func (w *modelWriter) scalar(v any) error {
	if d, is := v.(time.Duration); is {
		v = model.MarshalDuration(d)
	}
	if own, is := v.(interface{ MarshalGQL(io.Writer) }); is {
		own.MarshalGQL(w)
		return nil
	}
	return output{w: w}.json(v)
}

func (w *modelWriter) list(v reflect.Value, selection []string) error {
	w.WriteByte('[')
	for i := range v.Len() {
		if i > 0 {
			w.WriteByte(',')
		}
		if err := w.value(v.Index(i), selection); err != nil {
			return err
		}
	}
	return w.WriteByte(']')
}

func (w *modelWriter) object(v reflect.Value, selection []string) error {
	fields := reflect.VisibleFields(v.Type())
	w.WriteByte('{')
	for comma := ""; len(selection) > 0; {
		var name string
		var inner []string
		name, inner, selection = cutField(selection)
		field, found := fieldFor(fields, name)
		if !found {
			return fmt.Errorf("%s has no field %s", v.Type(), name)
		}
		member := v.FieldByIndex(field.Index)
		if member.IsZero() && slices.Contains(w.optional, name) {
			continue
		}
		fmt.Fprintf(w, "%s%q:", comma, name)
		if err := w.value(member, inner); err != nil {
			return err
		}
		comma = ","
	}
	return w.WriteByte('}')
}

// cutField takes the first field off a selection, with the words between its braces.
func cutField(selection []string) (name string, inner, rest []string) {
	name, rest = selection[0], selection[1:]
	if len(rest) == 0 || rest[0] != "{" {
		return name, nil, rest
	}
	end := 1
	for depth := 1; depth > 0; end++ {
		switch rest[end] {
		case "{":
			depth++
		case "}":
			depth--
		}
	}
	return name, rest[1 : end-1], rest[end:]
}
