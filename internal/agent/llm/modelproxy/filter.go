package modelproxy

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// These bound the memory and the time that a request takes, which the role's limits do not cover.
const (
	maxMembers = 256 // of an object
	maxDepth   = 8   // of objects that have rules
	maxNotes   = 16
)

// errRemoved is a rule's verdict that the request goes on without the value.
var errRemoved = errors.New("removed")

// A filter writes a request anew from the parts that pass. So the provider gets no member twice or in another spelling,
// and cannot read the request in another way than the proxy did.
type filter struct {
	out   []byte
	notes []string // what it has changed
	depth int

	history *history // is told of each part; nil if nothing is recorded
	// refers lets the request name earlier responses and their items by id. Frameworks do that unasked, and the program of a Turn
	// is the operator's own code.
	refers bool

	choosesShell, offersShell bool // a choice of the shell does not say where it runs, so it needs a local one among the tools
}

// A rule writes what passes of a valid JSON value. Any error but errRemoved refuses the request.
type rule func(f *filter, value []byte) error

// A shape has the rules for an object's members. Other members are removed.
type shape map[string]rule

// An object has the last value of each member.
type object map[string][]byte

func readObject(value []byte) (object, error) {
	if value[0] != '{' {
		return nil, errors.New("write an object")
	}

	o := object{}
	n := 0
	for name, member := range plainjson.Parts(value) {
		if n++; n > maxMembers {
			return nil, fmt.Errorf("an object may have %d members at most", maxMembers)
		}
		o[name] = member
	}

	return o, nil
}

// has reports whether a member is there and says something.
func (o object) has(name string) bool {
	value := o[name]
	return len(value) > len("false") || !slices.Contains([]string{"", "null", "false", "[]", `""`}, string(value))
}

// textOf returns the content of a string, and any other value as it is written.
func textOf(value []byte) (text string) {
	if json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return text
}

func (f *filter) note(format string, args ...any) {
	if len(f.notes) < maxNotes {
		f.notes = append(f.notes, fmt.Sprintf(format, args...))
	}
}

// add writes an item or a member of the list or object that is open, unless its rule removes it.
func (f *filter) add(prefix string, r rule, value []byte) error {
	before := len(f.out)
	if last := f.out[before-1]; last != '{' && last != '[' {
		f.out = append(f.out, ',')
	}
	f.out = append(f.out, prefix...)
	if string(value) == "null" {
		return keep(f, value)
	}

	err := r(f, value)
	if errors.Is(err, errRemoved) {
		f.out = f.out[:before]
		return nil
	}

	return err
}

// write writes the members of o that pass.
func (f *filter) write(o object, s shape) error {
	if f.depth == maxDepth {
		return errors.New("it is nested too deeply")
	}
	f.depth++
	defer func() { f.depth-- }()

	f.out = append(f.out, '{')
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if s[name] == nil {
			f.note("removed %.60q", name)
		} else if err := f.add(`"`+name+`":`, s[name], o[name]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	f.out = append(f.out, '}')

	return nil
}

// keep is for a value that only the model reads, or that cannot ask for anything but tokens.
func keep(f *filter, value []byte) error {
	f.out = append(f.out, value...)
	return nil
}

// plus returns s with further members, which are kept.
func (s shape) plus(names string) shape { return s.with(keep, names) }

// with returns s with further members, which share a rule.
func (s shape) with(r rule, names string) shape {
	for name := range strings.FieldsSeq(names) {
		s[name] = r
	}
	return s
}

// apply is the rule for an object of that shape.
func (s shape) apply(f *filter, value []byte) error {
	o, err := readObject(value)
	if err != nil {
		return err
	}
	return f.write(o, s)
}

// only keeps the named members of an object.
func only(names string) rule { return shape{}.plus(names).apply }

// listOf applies a rule to each item of a list.
func listOf(item rule) rule {
	return func(f *filter, value []byte) error {
		if value[0] != '[' {
			return errors.New("write a list")
		}

		f.out = append(f.out, '[')
		for _, one := range plainjson.Parts(value) {
			if err := f.add("", item, one); err != nil {
				return err
			}
		}
		f.out = append(f.out, ']')

		return nil
	}
}

// textOr applies one rule to a string, and another to any other value.
func textOr(text, other rule) rule {
	return func(f *filter, value []byte) error {
		if value[0] == '"' {
			return text(f, value)
		}
		return other(f, value)
	}
}

// oneOf matches the whole of a text against patterns that white space separates.
func oneOf(patterns string) func(string) bool {
	return lazy.Regexp("^(" + strings.Join(strings.Fields(patterns), "|") + ")$").MatchString
}

// keepIf keeps a value that is oneOf the patterns, and leaves any other to a rule.
func keepIf(patterns string, other rule) rule {
	passes := oneOf(patterns)
	return func(f *filter, value []byte) error {
		if passes(textOf(value)) {
			return keep(f, value)
		}
		return other(f, value)
	}
}

// remove is for a value that the request can do without. what names it in the log.
func remove(what string) rule {
	return func(f *filter, value []byte) error {
		f.note("removed the %s %.60q", what, textOf(value))
		return errRemoved
	}
}

// refuse is for a value without which the request would mean something else.
func refuse(why string) rule {
	return func(_ *filter, value []byte) error {
		if string(value) == "false" {
			return errRemoved
		}
		return fmt.Errorf("%.30q does not pass; %s", textOf(value), why)
	}
}
