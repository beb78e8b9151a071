package strictyaml_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

func TestSpellings(t *testing.T) {
	readers := map[string]func(strictyaml.Place) (any, bool){
		"int":    func(n strictyaml.Place) (any, bool) { return n.Int() },
		"bool":   func(n strictyaml.Place) (any, bool) { return n.Bool() },
		"word":   func(n strictyaml.Place) (any, bool) { return n.Word("seat") },
		"values": func(n strictyaml.Place) (any, bool) { return n.Texts(9) },
	}
	for _, c := range []struct {
		reader, text string
		want         string // the value, or a part of the problem
		level        int
		older        string
	}{
		{"int", "45", "45", 0, ""},
		{"int", `"45"`, "45", 2, ""},
		{"int", "2,000", "2000", 4, "2000"},
		{"int", "010", "plain decimal", 0, ""},
		{"int", "1.000", "write 1000 or 1", 0, ""},
		{"int", "[1]", "is a list, not a whole number", 0, ""},
		{"bool", "True", "true", 0, ""},
		{"bool", "Off", "false", 4, "false"},
		{"bool", "1", "not true or false", 0, ""},
		{"word", "seat", "seat", 0, ""},
		{"word", "Seat", "seat", 4, "seat"},
		{"word", "Other", "Other", 0, ""},
		{"values", "[a, b]", "[a b]", 0, ""},
		{"values", "a", "[a]", 4, `["a"]`},
		{"values", "5", "not a list", 0, ""},
		{"values", `""`, "not a list", 0, ""},
		{"values", "a,b", "not a list", 0, ""},
		{"values", "a b", "not a list", 0, ""},
	} {
		n, report, _ := strictyaml.Parse("", []byte(c.text), 100)
		value, ok := readers[c.reader](n)
		right := fmt.Sprint(value) == c.want && report.Err() == nil
		if !ok {
			right = strings.Contains(fmt.Sprint(report.Err()), c.want)
		}
		if !right || n.Level() != c.level || n.OlderSpelling() != c.older {
			t.Errorf("%+v: got %v, %v at level %d, formerly %q", c, value, report.Err(), n.Level(), n.OlderSpelling())
		}
	}
}
