package company_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func withAPI(server, role string) []byte {
	return fmt.Appendf(nil, "company: {name: A}\nestate: {}\nservers: {s: {%s}}\nroles: [{handle: a, runner: {exec: [a]}, servers: [s], %s}]\n", server, role)
}

const (
	apiAt   = `url: "https://s.example?v=1", `
	withOne = apiAt + `operations: {get: {method: get, path: "/o/{id}", args: {properties: {id: {}, headers: {description: $HOME}}}}}`
)

func TestOperationsAreRefused(t *testing.T) {
	one := func(keys string) string { return "operations: {o: {method: GET, path: /o, " + keys + "}}" }
	for server, want := range map[string]string{
		"command: [a], " + one(""):                                                                       "only for servers with a URL",
		apiAt + "operations: {}":                                                                         "has no operation",
		apiAt + "operations: {a.b: {method: GET, path: /}}":                                              "cannot name a tool",
		apiAt + "operations: {o: {method: GET}}":                                                         "write path:",
		apiAt + "operations: {o: {method: GET, path: orders}}":                                           "operations.o.path: \"orders\" does not begin with one slash",
		apiAt + "pass_requester: true, " + one(""):                                                       "only for MCP servers",
		apiAt + "reads: [p], " + one(""):                                                                 `has no operation "p"`,
		apiAt + "headers: {idempotency-key: k}, " + one(""):                                              "each call gets its own",
		apiAt + one("args: {properties: {a: {}}}, in: {a: cookie}"):                                      "is not a place",
		apiAt + one("args: {properties: {a: {}}}, style: {a: tab}"):                                      "is not a style",
		apiAt + one("args: {properties: {V: {}}}"):                                                       "sets that in the query",
		apiAt + "headers: {X-Shop: a}, " + one("args: {properties: {x_shop: {}}}, in: {x_shop: header}"): "sets that in the header",
	} {
		if _, err := company.Parse("f", withAPI(server, "")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", server, err, want)
		}
	}
}

func TestSchemasCannotBeRepeatedWithoutEnd(t *testing.T) {
	server := apiAt + "operations: {o: &o {method: GET, path: /o, args: {type: object, description: " + strings.Repeat("x", 200_000) + "}}"
	for i := range 30 {
		server += fmt.Sprintf(", o%d: *o", i)
	}
	if _, err := company.Parse("f", withAPI(server+"}", "")); err == nil || !strings.Contains(err.Error(), "schemas of all operations") {
		t.Errorf("got %v", err)
	}
}

func TestAnApprovalOfNoOperationIsReported(t *testing.T) {
	for entry, want := range map[string]int{"s__get": 0, "s__*": 0, "s__got": 1} {
		warnings := slices.DeleteFunc(company.Warnings("f", withAPI(withOne, "user: u, approve: ['"+entry+"']")), func(p company.Problem) bool {
			return !strings.Contains(p.Message, "can match no tool") && !strings.Contains(p.Message, "is not replaced")
		})
		if len(warnings) != want {
			t.Errorf("%s: got %v", entry, warnings)
		}
	}
}

func TestDocumentsChooseTheToolsOfTheEstate(t *testing.T) {
	for role, want := range map[string]string{
		"documents: [help/]":                           "search read_page remember",
		"documents: [help/], seat_tools: [add_task]":   "search read_page add_task",
		"documents: [help/], seat_tools: [write_page]": "search read_page write_page",
		"documents: [help/], seat_tools: []":           "",
		"seat_tools: [list_paths, remember]":           "list_paths remember",
	} {
		c, err := company.Parse("f", withAPI(apiAt, role))
		if err != nil {
			t.Fatal(err)
		}
		tools := strings.Fields("search read_page list_paths get_file get_task add_task write_page put_file remember")
		if got := strings.Join(slices.DeleteFunc(tools, func(name string) bool { return !c.Offers(c.Roles[0], name) }), " "); got != want {
			t.Errorf("%s: is offered %q, want %q", role, got, want)
		}
	}
}

func TestDocumentsAreRead(t *testing.T) {
	c, err := company.Parse("f", withAPI(apiAt, `documents: [help, /faq/, "./terms/**", a.md]`))
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"help/a": "a", "faq/a": "a", "terms/a/b": "a", "a.md": "a", "helpdesk/a": "", "a.mdx": "", "x/help/a": ""} {
		if got := c.ReaderOf(path); got != want {
			t.Errorf("the reader of %s is %q, want %q", path, got, want)
		}
	}
	for doc, want := range map[string]string{
		string(withAPI(apiAt, "documents: []")):                                                      "names no pages",
		string(withAPI(apiAt, "documents: [/]")):                                                     "is not the path",
		string(withAPI(apiAt, "documents: [../help]")):                                               "is not the path",
		strings.Replace(string(withAPI(apiAt, "documents: [a]")), "estate: {}\n", "", 1):             "write estate: {}",
		"{company: {name: A}, estate: {}, roles: [{handle: a, runner: {echo: {}}, documents: [a]}]}": "an echo reads no documents",
	} {
		if _, err := company.Parse("f", []byte(doc)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", doc, err, want)
		}
	}
}
