package openapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"

	"github.com/seat-tenure/tenure/internal/lib/charsets"
)

// Limits of a document, together with the files that it refers to.
const (
	MaxDocument = 32 << 20  // bytes
	MaxMemory   = 640 << 20 // bytes that reading it needs, about, if garbage is collected in time
	maxValues   = 3_600_000 // keys and values; YAML's parser takes about 180 bytes for each
	maxRepeated = 64 << 20  // bytes that aliases stand for
	maxNesting  = 128       // levels of lists and objects
)

var (
	errTooDeep = fmt.Errorf("it is nested more than %d levels deep", maxNesting)
	errTooLong = fmt.Errorf("it is larger than %d MiB; keep only the paths that you need", MaxDocument>>20)
)

// A decoder reads JSON and YAML as the values of encoding/json, except that a number in YAML becomes a numeral. It counts
// what all files so far have used of the limits.
type decoder struct {
	bytes, values, repeated int
}

func (d *decoder) decode(data []byte) (any, error) {
	d.bytes += len(data)
	if d.bytes > MaxDocument {
		return nil, errTooLong
	}

	text, err := charsets.Decode(data, "")
	if err != nil {
		return nil, err
	}

	data = []byte(text)
	d.values += estimateValues(data)
	if d.values > maxValues {
		return nil, fmt.Errorf("it has about %d keys and values, and at most %d are read; keep only the paths that you need", d.values, maxValues)
	}

	value, err := d.decodeEither(data)
	if err == nil && tooDeep(value, 1) {
		return nil, errTooDeep
	}

	return value, err
}

func (d *decoder) decodeEither(data []byte) (value any, _ error) {
	jsonErr := json.Unmarshal(data, &value)
	if jsonErr == nil {
		return value, nil
	}

	var root yaml.Node
	err := yaml.Unmarshal(data, &root)
	if err == nil {
		tree := yamlTree{decoder: d, anchors: map[*yaml.Node]anchored{}}
		return tree.convert(&root)
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](jsonErr); ok && bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) {
		return nil, fmt.Errorf("line %d is not JSON: %w", 1+bytes.Count(data[:syntax.Offset], []byte("\n")), jsonErr)
	}

	return nil, fmt.Errorf("it is neither JSON nor YAML: %.300w", err)
}

// estimateValues counts keys, values and comments by their punctuation, because neither parser can be stopped at a limit.
// Punctuation within texts makes the result somewhat too high.
func estimateValues(data []byte) (count int) {
	counted := false // the entry that the next comma would end
	for i, char := range data {
		beforeBlank := i+1 == len(data) || data[i+1] <= ' '
		switch {
		case char == ':', char == '?' && beforeBlank:
			count += 2
			counted = true
		case char == '[', char == '{':
			count++
			counted = false
		case char == ',', char == ']', char == '}':
			if !counted {
				count += 2 // {a, b} has two keys and two nulls
			}
			counted = char != ','
		case char == '-' && beforeBlank, char == '#' && i > 0 && data[i-1] <= ' ':
			count++
		}
	}

	return count
}

// A yamlTree turns YAML's nodes into values. Unlike the library, it releases each node at once, so that the document is not in
// memory twice, and it measures aliases in bytes.
type yamlTree struct {
	*decoder
	size    int // of the values so far, with aliases written out
	anchors map[*yaml.Node]anchored
}

type anchored struct {
	value any // all of its aliases share it
	size  int
}

func (t *yamlTree) convert(n *yaml.Node) (value any, err error) {
	const perValue = 16
	before := t.size
	t.size += perValue + len(n.Value)

	switch n.Kind {
	case yaml.DocumentNode:
		return t.convert(n.Content[0])
	case yaml.AliasNode:
		return t.repeat(n.Alias)
	case yaml.SequenceNode:
		value, err = t.list(n)
	case yaml.MappingNode:
		value, err = t.mapping(n)
	default:
		value = scalarOf(n)
	}
	if n.Anchor != "" {
		t.anchors[n] = anchored{value, t.size - before}
	}

	return value, err
}

func (t *yamlTree) repeat(anchor *yaml.Node) (any, error) {
	known, complete := t.anchors[anchor]
	if !complete {
		return nil, fmt.Errorf("the anchor in line %d contains itself", anchor.Line)
	}

	t.size += known.size
	t.repeated += known.size
	if t.repeated > maxRepeated {
		return nil, fmt.Errorf("its aliasing repeats more than %d MiB; use $ref in place of aliases", maxRepeated>>20)
	}

	return known.value, nil
}

func (t *yamlTree) list(n *yaml.Node) (items []any, err error) {
	items = make([]any, len(n.Content))
	for i := 0; i < len(items) && err == nil; i++ {
		items[i], err = t.convert(n.Content[i])
		n.Content[i] = nil
	}

	return items, err
}

// mapping lets the last of two equal keys count, as JSON does.
func (t *yamlTree) mapping(n *yaml.Node) (object, error) {
	for i := 0; i < len(n.Content); i += 2 {
		n.Content[i].Tag = "!!str"
	}
	pairs, err := t.list(n)
	if err != nil {
		return nil, err
	}

	fields := make(object, len(pairs)/2)
	for pair := range slices.Chunk(pairs, 2) {
		fields[asText(pair[0])] = pair[1]
	}

	merged := fields["<<"]
	delete(fields, "<<")
	for _, source := range oneOrMore(merged) {
		for key, value := range asObject(source) {
			if _, has := fields[key]; !has {
				fields[key] = value
			}
		}
	}

	return fields, nil
}

// scalarOf leaves dates, and all else that JSON has no type for, as they are written.
func scalarOf(n *yaml.Node) any {
	switch n.ShortTag() {
	case "!!null":
		return nil
	case "!!bool":
		return isTrue(n.Value)
	case "!!int", "!!float":
		if _, err := strconv.ParseFloat(n.Value, 64); err == nil {
			return numeral(n.Value)
		}
		if number, err := strconv.ParseInt(n.Value, 0, 64); err == nil { // such as 0x1F
			return float64(number)
		}
	}

	return n.Value
}

func tooDeep(value any, depth int) bool {
	inner := children(value)
	return len(inner) > 0 && depth > maxNesting || slices.ContainsFunc(inner, func(v any) bool { return tooDeep(v, depth+1) })
}

func children(value any) []any {
	if o, ok := value.(object); ok {
		return slices.Collect(maps.Values(o))
	}
	return asList(value)
}
