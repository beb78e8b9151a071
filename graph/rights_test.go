package graph_test

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/graph"
)

// TestEveryFieldHasARule: each field that a narrow caller can come to needs a decision on whether it may see it.
func TestEveryFieldHasARule(t *testing.T) {
	schema, rules, seen := load(t, "../schema.graphql"), graph.Rules(), map[string]bool{}
	var visit func(name string)
	visit = func(name string) {
		if seen[name] || strings.HasPrefix(name, "__") {
			return
		}
		seen[name] = true
		for _, member := range schema.Types[name].Types {
			visit(member)
		}
		for _, f := range schema.Types[name].Fields {
			open, ruled := rules[name+"."+f.Name]
			delete(rules, name+"."+f.Name)
			if !ruled {
				t.Errorf("%s.%s has no rule in rights.go or rights_fields.go", name, f.Name)
			} else if open {
				visit(f.Type.Name())
			}
		}
	}
	for _, root := range []string{"Query", "Mutation", "Subscription"} {
		visit(root)
	}
	for name := range rules {
		t.Errorf("%s has a rule, but no narrow caller can come to such a field", name)
	}
}

// rightsOf returns what the API says of the token on a line that ends with rest, or why the line is refused.
func rightsOf(t *testing.T, rest string) string {
	t.Helper()
	parsed, err := graph.ParseTokens("tokens", "web:0123456789abcdef "+rest)
	if err != nil {
		return err.Error()
	}
	deps := history(t).deps(t)
	deps.Tokens = func() *graph.Tokens { return parsed }
	r, got := request("{caller{role seats}}", nil), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer 0123456789abcdef")
	graph.New(deps).ServeHTTP(got, r)
	return got.Body.String()
}

// earlierReleasesTake is how releases up to 630c4d3c read the words after a token.
func earlierReleasesTake(rest string) bool {
	words := strings.Fields(rest)
	if len(words) > 1 && strings.HasPrefix(words[1], "#") {
		words = words[:1]
	}
	return len(words) == 0 || len(words) == 1 && slices.Contains([]string{"read", "operate", "admin"}, strings.ToLower(words[0]))
}

func TestNarrowTokenLines(t *testing.T) {
	for rest, want := range map[string]string{
		"":                            "has no role",
		"admin":                       `"ADMIN","seats":null`,
		"read # seats=a":              `"READ","seats":null`,
		"send":                        `"SEND","seats":null`,
		"Decide #ada":                 `"DECIDE","seats":null`,
		"send seats=b,a,b # the site": `"SEND","seats":["a","b"]`,
		"operate\tSeats = a, b":       `"OPERATE","seats":["a","b"]`,
		"admin seats=a":               "cannot limit an admin",
		"seats=a":                     "expected NAME:TOKEN ROLE",
		"# send":                      "has no role",
		"seats=a read":                "expected NAME:TOKEN ROLE",
		"read seat=a":                 "expected NAME:TOKEN ROLE",
		"send,decide":                 "expected NAME:TOKEN ROLE",
		"read seats":                  "takes handles",
		"read seats=":                 "takes handles",
		"read seats= #a":              "takes handles",
		"read seats=a,":               "takes handles",
		"read seats=*":                "takes handles",
		"read seats=a b":              "takes handles",
		"read seats=a seats=b":        "takes handles",
	} {
		if got := rightsOf(t, rest); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", rest, got, want)
		}
	}
	if graph.RoleRead != 1 || graph.RoleOperate != 2 || graph.RoleAdmin != 3 || graph.RoleSend >= graph.RoleRead || graph.RoleDecide >= graph.RoleRead {
		t.Error("the values of TokenRole have changed")
	}
}

// FuzzTokenRights: a line that an earlier release takes means here what it means there, unless it has no role. So no node widens a narrow token.
func FuzzTokenRights(f *testing.F) {
	for _, rest := range []string{"", "read", "READ #seats=a", "send", "decide", "read seats=a", "operate # x seats=a", "read\u00a0seats=a"} {
		f.Add(rest)
	}
	f.Fuzz(func(t *testing.T, rest string) {
		if strings.ContainsAny(rest, "\r\n\x00") {
			return
		}
		got := rightsOf(t, rest)
		wide := strings.Contains(got, `"seats":null`) && !strings.Contains(got, `"SEND"`) && !strings.Contains(got, `"DECIDE"`)
		if wide != (earlierReleasesTake(rest) && strings.TrimSpace(rest) != "") {
			t.Errorf("%q is %s", rest, got)
		}
	})
}
