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
	}{
		{"int", "45", "45"},
		{"int", `"45"`, "45"},
		{"int", "2,000", "2000"},
		{"int", "010", "plain decimal"},
		{"int", "1.000", "write 1000 or 1"},
		{"int", "[1]", "is a list, not a whole number"},
		{"bool", "True", "true"},
		{"bool", "Off", "false"},
		{"bool", "1", "not true or false"},
		{"word", "seat", "seat"},
		{"word", "Seat", "seat"},
		{"word", "Other", "Other"},
		{"values", "[a, b]", "[a b]"},
		{"values", "a", "[a]"},
		{"values", "5", "not a list"},
		{"values", `""`, "not a list"},
		{"values", "a,b", "not a list"},
		{"values", "a b", "not a list"},
	} {
		n, report, _ := strictyaml.Parse("", []byte(c.text), 100)
		value, ok := readers[c.reader](n)
		right := fmt.Sprint(value) == c.want && report.Err() == nil
		if !ok {
			right = strings.Contains(fmt.Sprint(report.Err()), c.want)
		}
		if !right {
			t.Errorf("%+v: got %v, %v", c, value, report.Err())
		}
	}
}
