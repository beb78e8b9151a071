package strictyaml

import (
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

type kind int

const (
	kindNull kind = iota
	kindText
	kindInteger
	kindBool
	kindOther // a float, an infinity, not-a-number
	kindList
	kindMap
	kindRefused // reported already, and not again by its readers
)

func (k kind) String() string {
	return [...]string{"empty", "text", "a number", "true or false", "a number", "a list", "a map", "refused"}[k]
}

// value is a document without its spelling. An alias is a second pointer to its
// target: what aliases repeat is never copied, only counted (size).
type value struct {
	kind    kind
	text    string // a scalar as it is meant; for numbers and booleans as written
	line    int
	column  int
	list    []*value
	entries []entry
	size    int // values below and with this one, aliases expanded

	braces  bool // a map within {}
	missing bool // null because nothing is written
	severed bool // and its key may be the rest of a text, which a comma ends within {}
}

type entry struct {
	key    string
	line   int
	column int
	value  *value
}

// builder turns the parser's nodes into values.
type builder struct {
	report  *ProblemReport
	anchors map[string]*value
	copied  int // by merge keys
}

func (b *builder) refuse(n ast.Node, message, fix string) *value {
	line, column := position(n)
	b.report.Add(Problem{Line: line, Column: column, Message: message, Fix: fix})
	return &value{kind: kindRefused, line: line, column: column, size: 1}
}

func (b *builder) build(n ast.Node, depth int) *value {
	if depth > maxDepth {
		return b.refuse(n, fmt.Sprintf("nested deeper than %d levels", maxDepth), "write it flatter")
	}
	v := b.convert(n, depth)
	if v.size > maxExpanded {
		return b.refuse(n, fmt.Sprintf("its aliases expand to more than %d values", maxExpanded), "use fewer aliases, or none")
	}
	return v
}

func (b *builder) convert(n ast.Node, depth int) *value {
	switch n := n.(type) {
	case *ast.MappingNode:
		return b.mapping(n, n.Values, depth)
	case *ast.MappingValueNode:
		return b.mapping(n, []*ast.MappingValueNode{n}, depth)
	case *ast.SequenceNode:
		v := b.leaf(n, kindList, "")
		for _, one := range n.Values {
			child := b.build(one, depth+1)
			v.list = append(v.list, child)
			v.size += child.size
		}
		return v
	case *ast.AnchorNode:
		v := b.build(n.Value, depth+1)
		b.anchors[n.Name.String()] = v
		return v
	case *ast.AliasNode:
		name := n.Value.String()
		target, ok := b.anchors[name]
		if !ok {
			return b.refuse(n, "alias *"+shorten.FitBytes(name, 80)+" has no anchor before it", "define &"+shorten.FitBytes(name, 80)+" first, or write the value out")
		}
		return target
	case *ast.TagNode:
		return b.refuse(n, "tags are not read", "put a value that begins with ! in quotes")
	}
	return b.scalar(n)
}

func (b *builder) mapping(n ast.Node, pairs []*ast.MappingValueNode, depth int) *value {
	v := b.leaf(n, kindMap, "")
	v.braces = n.GetToken().Type == token.MappingStartType
	var merged []*value
	for _, pair := range pairs {
		line, column := position(pair.Key)
		key, ok := pair.Key.(ast.ScalarNode)
		if !ok {
			return b.refuse(pair.Key, "only plain keys are read here", "write the keys out")
		}
		child := b.build(pair.Value, depth+1)
		if _, merge := pair.Key.(*ast.MergeKeyNode); merge {
			merged = append(merged, b.mergeSources(pair.Key, child)...)
			v.size += child.size
			continue
		}
		if last := len(v.entries) - 1; last >= 0 && v.braces && child.missing {
			before := v.entries[last].value.kind
			child.severed = before != kindMap && before != kindList
		}
		v.entries = append(v.entries, entry{keyText(key), line, column, child})
		v.size += child.size
	}
	if len(v.entries) > 0 {
		if first := v.entries[0]; v.line == 0 || first.line < v.line || first.line == v.line && first.column < v.column {
			v.line, v.column = first.line, first.column // a block map's own token is its first colon
		}
	}
	if len(merged) > 0 && !b.merge(v, merged) {
		return b.refuse(n, fmt.Sprintf("<< copies more than %d keys", maxExpanded), "use fewer aliases, or none")
	}
	return v
}

// mergeSources returns the maps that the value of a merge key names.
func (b *builder) mergeSources(key ast.Node, v *value) []*value {
	sources := []*value{v}
	if v.kind == kindList {
		sources = v.list
	}
	if b.copied += len(sources); b.copied > maxExpanded {
		return []*value{v} // merge refuses
	}
	if slices.ContainsFunc(sources, func(s *value) bool { return s.kind != kindMap && s.kind != kindRefused }) {
		b.refuse(key, "<< takes a map or a list of maps", "write <<: *name, with &name in front of a map")
	}
	return sources
}

// merge gives v the keys that it lacks, each from the first source that has it.
// It reports false once the document has copied too much.
func (b *builder) merge(v *value, sources []*value) bool {
	has := map[string]bool{}
	for _, e := range v.entries {
		has[e.key] = true
	}
	for _, source := range sources {
		if b.copied += len(source.entries); b.copied > maxExpanded {
			return false
		}
		for _, e := range source.entries {
			if !has[e.key] {
				v.entries = append(v.entries, e)
			}
		}
		for _, e := range source.entries { // only now, so that a key that it has twice is reported
			has[e.key] = true
		}
	}
	return true
}

func keyText(key ast.ScalarNode) string {
	if s, ok := key.(*ast.StringNode); ok {
		return s.Value
	}
	if tk := key.GetToken(); tk != nil {
		return tk.Value
	}
	return ""
}

func (b *builder) scalar(n ast.Node) *value {
	switch n := n.(type) {
	case nil:
		return &value{kind: kindNull, size: 1}
	case *ast.StringNode:
		return b.leaf(n, kindText, n.Value)
	case *ast.LiteralNode:
		return b.leaf(n, kindText, n.Value.Value)
	case *ast.IntegerNode:
		return b.leaf(n, kindInteger, raw(n))
	case *ast.BoolNode:
		return b.leaf(n, kindBool, raw(n))
	case *ast.NullNode:
		v := b.leaf(n, kindNull, raw(n))
		v.missing = n.GetToken().Type == token.ImplicitNullType
		return v
	case *ast.FloatNode, *ast.InfinityNode, *ast.NanNode:
		return b.leaf(n, kindOther, raw(n))
	}
	return b.refuse(n, "this kind of YAML is not read", "write text, a number, true or false, a list or a map")
}

func (b *builder) leaf(n ast.Node, k kind, text string) *value {
	line, column := position(n)
	return &value{kind: k, text: text, line: line, column: column, size: 1}
}

func raw(n ast.Node) string {
	if tk := n.GetToken(); tk != nil {
		return strings.TrimSpace(tk.Value)
	}
	return ""
}

func position(n ast.Node) (line, column int) {
	if n == nil {
		return 0, 0
	}
	if tk := n.GetToken(); tk != nil && tk.Position != nil {
		return tk.Position.Line, tk.Position.Column
	}
	return 0, 0
}
