package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func withKeys(keys string) string {
	return apiAt + `operations: {o: {method: DELETE, path: "/o/{id}", args: {properties: {id: {}, a: {}, b: {}}}, ` + keys + "}}"
}

func TestARenamedArgumentPassesNoCheck(t *testing.T) {
	for _, c := range [][3]string{
		{"names: {a: _method}", "", "may not set"},
		{"names: {a: Host}, in: {a: header}", "", "may not set"},
		{"names: {a: v}", "", "sets that in the query"},
		{"names: {a: B}", "", "another argument has that name"},
		{`names: {a: ""}`, "", "has no name"},
		{"style: {id: json}", "", "which is in the path"},
		{"names: {c: a}", "", "no argument"},
		{"names: {a: id}", "bind: {s__o: {id: requester.user}}", "unchecked"},
		{"names: {a: id}", "bind: {s__o: {id: requester.user, a: requester.user}}", "<nil>"},
		{"names: {a: $all}", `rules: [{tool: "s__*", when: "'$all' in args", then: deny}]`, "unchecked"},
		{"names: {a: eur}", `rules: [{tool: "s__*", total: {of: args.eur, day: 9}, then: deny}]`, "unchecked"},
		{"names: {a: $all}", `rules: [{tool: "s__*", when: "has(args.a)", then: deny}]`, "<nil>"},
	} {
		if _, err := company.Parse("f", withAPI(withKeys(c[0]), c[1])); !strings.Contains(fmt.Sprint(err), c[2]) {
			t.Errorf("%s with %s: got %v, want %q", c[0], c[1], err, c[2])
		}
	}
}

func TestANameThatClaudeRefusesIsOnlyWarnedOf(t *testing.T) {
	doc := withAPI(apiAt+"operations: {o: {method: GET, path: /o, args: {properties: {$top: {}}}}}", "")
	_, err := company.Parse("f", doc)
	if got := fmt.Sprint(company.Warnings("f", doc)); err != nil || !strings.Contains(got, "Claude cannot use") {
		t.Errorf("got %v, and the warnings %s", err, got)
	}
}
