package strictyaml

import (
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// Place is one in a document. Every reading method reports what it cannot
// take and then answers false.
type Place struct {
	v      *value
	path   string
	report *ProblemReport

	retired string // see Retiring
}

// Line is the node's line, 1-based.
func (n Place) Line() int { return n.v.line }

// Column is the node's column, 1-based.
func (n Place) Column() int { return n.v.column }

// Path is where in the document the node is, such as roles[2].handle.
func (n Place) Path() string { return n.path }

// Refuse reports what is wrong with the node, and what to write instead.
func (n Place) Refuse(message, fix string) { n.report.Add(n.problem(message, fix)) }

// Warn reports something that is allowed, but probably a mistake.
func (n Place) Warn(message, fix string) { n.report.warn(n.problem(message, fix)) }

func (n Place) problem(message, fix string) Problem {
	return Problem{Path: n.path, Line: n.v.line, Column: n.v.column, Message: message, Fix: fix}
}

func (n Place) wrongType(want, fix string) {
	if n.v.kind == kindRefused {
		return
	}
	n.Refuse(fmt.Sprintf("is %s, not %s", n.v.kind, want), fix)
}

// Text reads text. A number or true or false is refused: what somebody wrote
// unquoted as 010 or no is seldom what arrives.
func (n Place) Text() (string, bool) {
	switch n.v.kind {
	case kindText:
		return n.v.text, true
	case kindInteger, kindBool, kindOther:
		n.wrongType("text", "write it in quotes: "+Quote(n.v.text))
	case kindNull:
		fix := "write the text, or remove the key"
		if n.v.severed {
			fix = severedFix
		}
		n.wrongType("text", fix)
	case kindMap:
		n.wrongType("text", n.v.unquotedFix())
	default:
		n.wrongType("text", "write one text")
	}
	return "", false
}

// unquotedFix is for host:port and {name}, which the parser takes for maps of one.
func (v *value) unquotedFix() string {
	if len(v.entries) != 1 {
		return "write one text"
	}
	e := v.entries[0]
	text := e.key
	switch {
	case e.value.missing && !v.braces:
		text += ":"
	case e.value.missing:
	case e.value.text == "":
		return "write one text"
	case e.value.line == e.line && e.value.column == e.column+utf8.RuneCountInString(e.key)+1:
		text += ":" + e.value.text
	default:
		text += ": " + e.value.text
	}
	if v.braces {
		text = "{" + text + "}"
	}
	return "write it in quotes: " + Quote(text)
}

var decimal = lazy.Regexp(`^-?\d+(\.\d+)?$`)

// quotedNumber reports whether n is a number in quotes, as templates write them.
func (n Place) quotedNumber() bool {
	return n.v.kind == kindText && decimal.MatchString(n.v.text)
}

// Number reads a number such as 2 or 1.5.
func (n Place) Number() (float64, bool) {
	const fix = "write one such as 2 or 1.5"
	if n.v.kind != kindInteger && n.v.kind != kindOther && !n.quotedNumber() {
		n.wrongType("a number", fix)
		return 0, false
	}
	number, err := strconv.ParseFloat(n.v.text, 64)
	if err != nil {
		n.Refuse(n.v.text+" is not a plain number", fix)
	}
	return number, err == nil
}

// Duration reads text such as 10m, 1m30s or 1d.
func (n Place) Duration() (time.Duration, bool) {
	if n.v.kind != kindText {
		n.wrongType("a duration", "write a number and a unit, such as 500ms, 30s or 10m")
		return 0, false
	}
	d, err := units.Duration(n.v.text)
	if bad, ok := errors.AsType[*units.ParseError](err); ok {
		n.Refuse(Quote(n.v.text)+" is not a duration", bad.Fix)
		return 0, false
	}
	return d, true
}

// Scalar reads text, a number, true or false, exactly as it is written.
func (n Place) Scalar() (string, bool) {
	if k := n.v.kind; k == kindInteger || k == kindBool || k == kindOther {
		return n.v.text, true
	}
	return n.Text()
}

// Empty reports whether the value is null, or nothing is written.
func (n Place) Empty() bool { return n.v.kind == kindNull }

// List reads a list of at most limit values.
func (n Place) List(limit int) ([]Place, bool) {
	if n.v.kind != kindList {
		n.wrongType("a list", "write [a, b], or one '- a' a line")
		return nil, false
	}
	if len(n.v.list) > limit {
		n.Refuse(fmt.Sprintf("has %d values, and at most %d are read", len(n.v.list), limit), "shorten the list")
		return nil, false
	}
	out := make([]Place, len(n.v.list))
	for i := range n.v.list {
		out[i] = n.item(i)
	}
	return out, true
}

// item is one value of a list.
func (n Place) item(i int) Place {
	return Place{v: n.v.list[i], path: fmt.Sprintf("%s[%d]", n.path, i), report: n.report}
}

// Texts reads a list of texts, as Values does.
func (n Place) Texts(limit int) ([]string, bool) {
	list, ok := n.Values(limit)
	out := make([]string, 0, len(list))
	for _, one := range list {
		s, good := one.Scalar()
		ok = ok && good
		out = append(out, s)
	}
	return out, ok
}

// EachText calls f with every text below the node. It reports nothing.
func (n Place) EachText(f func(at Place, text string)) {
	switch n.v.kind {
	case kindText:
		f(n, n.v.text)
	case kindList:
		for i := range n.v.list {
			n.item(i).EachText(f)
		}
	case kindMap:
		for _, e := range n.v.entries {
			n.child(e).EachText(f)
		}
	default: // has no text
	}
}

// ShortDuration writes d as people do: 10m, not 10m0s.
func ShortDuration(d time.Duration) string {
	s := d.String()
	if d != 0 && strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

// child is the value of one key of a map.
func (n Place) child(e entry) Place {
	path := shorten.FitBytes(e.key, 80)
	if quoted := strconv.Quote(path); strings.ContainsAny(path, " .[") || len(quoted) != len(path)+2 {
		path = quoted
	}
	if n.path != "" {
		path = n.path + "." + path
	}
	return Place{v: e.value, path: path, report: n.report}
}

// IsText reports whether the value is text.
func (n Place) IsText() bool { return n.v.kind == kindText }

// Children yields the values of a map with their keys, or those of a list with "". It reports nothing.
func (n Place) Children() iter.Seq2[string, Place] {
	return func(yield func(string, Place) bool) {
		for i := range n.v.list {
			if !yield("", n.item(i)) {
				return
			}
		}
		for _, e := range n.v.entries {
			if !yield(e.key, n.child(e)) {
				return
			}
		}
	}
}
