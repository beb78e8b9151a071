package openapi

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"strconv"
	"strings"
)

// maxHops is how many references can lead from one to the next.
const maxHops = 32

// A located value stands in place of a reference in another file than the document, to say what it is relative to.
type located struct{ file, reference string }

// A file is the result of reading one, which happens once.
type file struct {
	value any
	err   error
}

// A fileError is about a file that was not read. A person can mend that, so the import does not go on without it.
type fileError struct{ error }

// referenceOf reads the value of a $ref.
func referenceOf(value any) (_ located, ok bool) {
	if text, isText := value.(string); isText {
		return located{reference: text}, true
	}
	at, ok := value.(located)

	return at, ok
}

// locate marks the references within a file.
func locate(value any, name string) {
	fields := asObject(value)
	if reference, is := fields["$ref"].(string); is {
		fields["$ref"] = located{name, reference}
	}

	subtypes := asObject(asObject(fields["discriminator"])["mapping"])
	for tag, target := range subtypes {
		if reference, is := target.(string); is {
			subtypes[tag] = located{name, reference}
		}
	}

	for _, inner := range children(value) {
		locate(inner, name)
	}
}

// resolve follows references until it reaches an object that is none. A description beside a reference replaces that of its target.
func (d *Document) resolve(value any) (object, error) {
	description := asObject(value)["description"]
	for hop := range maxHops {
		fields := asObject(value)
		at, refers := referenceOf(fields["$ref"])
		if !refers {
			if hop > 0 && description != nil && fields != nil {
				fields = maps.Clone(fields)
				fields["description"] = description
			}
			return fields, nil
		}

		var err error
		if value, err = d.lookUp(at); err != nil {
			return nil, err
		}
	}

	return nil, errors.New("one of its references leads back to itself")
}

var unescapePointer = strings.NewReplacer("~1", "/", "~0", "~")

// lookUp returns what one reference points to.
func (d *Document) lookUp(at located) (any, error) {
	name, pointer, _ := strings.Cut(at.reference, "#")
	if address, err := url.Parse(name); err == nil && (address.Scheme != "" || address.Host != "") {
		return nil, fmt.Errorf("it refers to the address %.200s, and nothing is fetched; save that beside the document, and refer to the file", address.Redacted())
	}
	if name != "" {
		at.file = path.Join(path.Dir(at.file), unescaped(name))
	}

	value, err := d.file(at.file)
	if err != nil {
		return nil, fileError{err}
	}

	for key := range strings.FieldsFuncSeq(unescaped(pointer), func(r rune) bool { return r == '/' }) {
		if i, err := strconv.Atoi(key); err == nil && i >= 0 && i < len(asList(value)) {
			value = asList(value)[i]
		} else {
			value = asObject(value)[unescapePointer.Replace(key)]
		}
	}
	if value == nil {
		return nil, fmt.Errorf("it refers to %.200s, which the document does not have", at.reference)
	}

	return value, nil
}

func unescaped(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}

// file returns a file by its path from the document's folder, or the document for "".
func (d *Document) file(name string) (any, error) {
	if known, has := d.files[name]; has {
		return known.value, known.err
	}
	if d.ReadFile == nil {
		return nil, fmt.Errorf("it refers to the file %.200s; --follow-files reads the files in the document's folder", name)
	}
	if d.decoder.bytes > MaxDocument { // reading each further file would only cost time
		return nil, fmt.Errorf("the document with its files: %w", errTooLong)
	}

	var value any
	data, err := d.ReadFile(name)
	if err == nil {
		if value, err = d.decoder.decode(data); err != nil {
			err = fmt.Errorf("the document with the file %s: %w", name, err)
		}
	}
	locate(value, name)
	d.files[name] = file{value, err}

	return value, err
}
