package cases_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
)

func oneCase(keys string) string { return "cases: [{name: a, say: b, " + keys + "}]" }

func problemsOf(doc string) strictyaml.Problems {
	_, err := cases.Parse("f", []byte(doc))
	problems, _ := errors.AsType[strictyaml.Problems](err)
	return problems
}

func TestEachMistakeIsOneProblem(t *testing.T) {
	list := func(entries int) string { return "[" + strings.Repeat("a, ", entries) + "]" }
	var tools strings.Builder
	for i := range 1001 {
		fmt.Fprintf(&tools, "\n  a__b%d: {}", i)
	}
	long := "notes: &a " + strings.Repeat("x", 10_000) + "\n"
	for doc, want := range map[string]string{
		"cases: [":                        "f:1:",
		"cases: [1]":                      "not a map",
		"cases: [{say: b}]":               "has no name",
		"cases: [{name: a, turns: [[]]}]": "not a map",

		oneCase("approval: {deny: a, b: c}"):         "b",
		oneCase("results: [1]"):                      "not a map",
		oneCase("expect: 1"):                         "not a map",
		oneCase("expect: {calls: [1]}"):              "not a map",
		oneCase("") + "\ntools: {a__b: 1}":           "not a map",
		oneCase("") + "\ntools: {a__b: {args: 0x1}}": "not a JSON number",

		"1":                             "not a map",
		oneCase("earlier: [1]"):         "not a map",
		oneCase("documents: [1]"):       "not a map",
		oneCase("approval: 1"):          "not text",
		oneCase("time: []"):             "not text",
		oneCase("user: []"):             "not text",
		oneCase("results: {result: 1}"): "has no tool",

		oneCase("expect: {calls: {tool: a, verdict: 1}}"):                    "not text",
		oneCase("expect: {calls: {tool: a, verdict: allowed, made: maybe}}"): "not true or false",
		oneCase("expect: {calls: {tool: a, times: []}}"):                     "not a whole number",

		strings.Repeat("#", cases.MaxFile+1):                 "bytes",
		"cases: " + list(1001):                               "at most 1000 ",
		"cases: [{name: a, turns: " + list(101) + "}]":       "at most 100 ",
		oneCase("earlier: " + list(101)):                     "at most 100 ",
		oneCase("") + "\ntools:" + tools.String():            "at most 1000 ",
		oneCase("documents: " + list(1001)):                  "at most 1000 ",
		oneCase("results: " + list(1001)):                    "at most 1000 ",
		oneCase("expect: {no_calls: " + list(1001) + "}"):    "at most 1000 ",
		oneCase("expect: {calls: " + list(1001) + "}"):       "at most 1000 ",
		oneCase("expect: {reply_has: " + list(1001) + "}"):   "at most 1000 ",
		oneCase("expect: {reply_lacks: " + list(1001) + "}"): "at most 1000 ",
		oneCase("expect: {calls: 'a, b'}"):                   "not a list",

		oneCase("expect: {reply_has: " + strings.Repeat("x", 2001) + "}"): "at most 2000 ",
		oneCase("expect: {reply_has: [&a {pattern: '('}, *a]}"):           "not a pattern",
		long + oneCase("notes: ["+strings.Repeat("*a, ", 105)+"]"):        "over 1048576 bytes",
	} {
		if problems := problemsOf(doc); len(problems) != 1 || !strings.Contains(problems.Error(), want) {
			t.Errorf("%.100s\ngot %.500v, want only %q", doc, problems, want)
		}
	}
}

func TestCasesWithoutNamesDoNotHaveTheSameName(t *testing.T) {
	if problems := problemsOf("cases: [{say: a}, {say: b}]"); len(problems) != 2 {
		t.Errorf("got %v, want two missing names", problems)
	}
}

// Through aliases, a small file could have a value read that fails only after a megabyte, a thousand times.
func TestBadValuesAreNotReadWithoutEnd(t *testing.T) {
	problems := problemsOf(oneCase("results: [" + strings.Repeat("{tool: a, result: 0x1}, ", 30) + "]"))
	if len(problems) > 18 || strings.Count(problems.Error(), "split the file") != 1 {
		t.Errorf("got %d problems, want the reading to stop after 17 values:\n%v", len(problems), problems)
	}
}

func TestAToolReadsOnlyIfTheFileSaysSo(t *testing.T) {
	file, err := cases.Parse("f", []byte("tools: {a__get: {reads: true}, a__pay: {}}\n"+oneCase("")))
	if err != nil || !file.Tools[0].Reads || file.Tools[1].Reads {
		t.Errorf("got %+v, %v", file, err)
	}
}

func TestAKeyWithoutAValueIsAnEmptyList(t *testing.T) {
	parseCase(t, oneCase("results: null"))
}
