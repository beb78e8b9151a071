package company_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const providersDoc = `company: {name: Acme, budget: {usd: {day: 5}}}
providers:
  local: {api: openai-chat, url: http://127.0.0.1:11434/v1}
  router: {api: openai-chat, url: https://router.example/v1, key: router-key, headers: {X-Title: Shop}, concurrency: 50}
roles:
  - handle: support
    seat_tools: [remember]
    runner:
      model:
        provider: anthropic
        name: big
        options: {max_tokens: 4096, thinking: {type: enabled}}
        price: {input: 3, output: 15}
        fallback: [{provider: router, name: small, price: {input: 0, output: 0}}]
        prompt: Answer our customers.
`

func TestProviders(t *testing.T) {
	c := mustParse(t, providersDoc)
	var got []string
	for _, m := range c.Roles[0].Runner.Models() {
		got = append(got, fmt.Sprintf("%v %s %s %v", m.Provider, m.Name, string(m.Options), m.Price.Output))
	}
	want := []string{
		`{anthropic anthropic   map[] 0} big {"max_tokens":4096,"thinking":{"type":"enabled"}} 15`,
		`{router openai-chat https://router.example/v1 router-key map[X-Title:Shop] 50} small  0`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if warnings := company.Warnings("", []byte(providersDoc)); len(warnings) > 0 {
		t.Errorf("warnings: %v", warnings)
	}
	// Nodes check the keys of changed seats again.
	for old, changed := range map[string]int{"router-key": 1, "11434": 0} {
		if d := company.Diff(c, mustParse(t, strings.Replace(providersDoc, old, "1"+old[1:3], 1))); len(d.Changed) != changed {
			t.Errorf("another %s changes %q", old, d.Changed)
		}
	}
}

// withModel returns a document with these providers, keys of a model, and further keys of its role.
func withModel(providers, model, role string) []byte {
	if providers != "" {
		providers = "providers: " + providers
	}
	return fmt.Appendf(nil, "company: {name: Acme}\n%s\nroles: [{handle: a, runner: {model: {prompt: p, %s}}, %s}]", providers, model, role)
}

func TestProviderProblems(t *testing.T) {
	const key = "sk-or-v1-0a1B2c3D4e5F6g7H8i9J" // made up
	p := func(keys string) string { return "{p: {api: openai-chat, url: 'http://127.0.0.1:1/v1', " + keys + "}}" }
	url := func(url string) string { return "{p: {api: openai-chat, url: '" + url + "'}}" }
	for _, c := range []struct{ providers, model, role, want string }{
		{"{p: {url: 'http://h'}}", "", "", "has no api"},
		{"{p: {api: anthropic}}", "", "", "has no url"},
		{"{p: {api: openai, url: 'http://h'}}", "", "", "write openai-chat, which most servers speak"},
		{"{p: {api: Responses, url: 'http://h'}}", "", "", "write openai-responses"},
		{"{p: {api: openai-compatible, url: 'http://h'}}", "", "", "write openai-chat"},
		{"{p: {api: anthropic, base_url: 'http://h'}}", "", "", "write url"},
		{"{a b: {api: anthropic, url: 'http://h'}}", "", "", "cannot name a provider"},
		{url("localhost:11434/v1"), "", "", "has no scheme"},
		{url("ftp://h"), "", "", "is not a provider's address"},
		{url("${BASE}/v1"), "", "", "not filled in"},
		{url("https://u:" + key + "@h/v1"), "", "", "has a credential"},
		{url("https://h/v1?api-key=" + key), "", "", "has a credential"},
		{p("apiKey: " + key), "", "", "write key: and the name of a secret"},
		{p("key: " + key), "", "", "looks like the key itself"},
		{p("key: 'Bearer " + key + "'"), "", "", "cannot name a secret"},
		{p("key: $ROUTER_KEY"), "", "", "names a variable"},
		{p("key: ''"), "", "", "cannot name a secret"},
		{p("concurrency: 0"), "", "", "is outside 1 to"},
		{p("headers: {'X Title': a}"), "", "", "is not a header's name"},
		{p(`headers: {X: "a\nb"}`), "", "", "line break"},
		{p("headers: {Authorization: 'Bearer ${OPENAI_API_KEY}'}"), "", "", "names a variable"},
		{p("headers: {X-A: a, x-a: b}"), "", "", "is set twice"},
		{p("headers: {X: '${secret:../a}'}"), "", "", "does not name a secret"},
		{"", "provider: Anthropic, name: m", "", "write anthropic"},
		{"", "provider: ollama, name: m", "", "declare it under providers"},
		{"", "provider: openai", "", "has no name"},
		{"", "provider: openai, name: ''", "", "is empty"},
		{"", "model: m", "", "write name"},
		{"", "temperature: 0", "", "write it into options"},
		{"", "options: {model: m}", "", "is set by the node"},
		{"", "options: {messages: []}", "", "is set by the node"},
		{"", "options: {tools: []}", "", "is set by the node"},
		{"", "options: {stream: false}", "", "is set by the node"},
		{"", "options: {user: '${secret:a}'}", "", "not filled in"},
		{"", "options: [a]", "", "options"},
		{"", "fallback: local", "", "write fallback: [{provider"},
		{"", "fallback: [local]", "", "write fallback: [{provider"},
		{"", "fallback: [{provider: openai}]", "", "has no name"},
		{"", "fallback: [{name: m, fallback: []}]", "", "is not a known key"},
		{"", "price: {input: 1, output: 1}, fallback: [{name: m}]", "budget: {usd: {day: 1}}", "one of its models has no price"},
		{"", "", "seat_tools: [remeber]", "write remember"},
		{"", "", "seat_tools: [memory]", "write some of add_task"},
		{"", "", "seat_tools: [submit]", "is not a built-in tool"},
		{"", "", "seat_tools: [shop__refund]", "the role's key tools"},
		{"", "", "seat_tools: none", "[] for none"},
		{"", "", "seat_tools: ", "[] for none"},
	} {
		_, err := company.Parse("", withModel(c.providers, c.model, c.role))
		if got := fmt.Sprint(err); err == nil || !strings.Contains(got, c.want) || strings.Contains(got, key[9:]) {
			t.Errorf("%v: got %s", c, got)
		}
	}
}

func TestProviderWarnings(t *testing.T) {
	for _, c := range []struct{ providers, model, role, want string }{
		{"{openai: {url: 'http://h/v1'}}", "", "", "gets no key from the node's environment"},
		{"{openai: {headers: {api-key: abc}}}", "", "", "is written out"},
		{"", "provider: openai, name: m, fallback: [{name: n}]", "", "write provider: openai"},
		{"", "provider: openai, name: m, fallback: [{provider: openai, name: m}]", "", "repeats an earlier model"},
		{"", "options: {max_tokens: '4096', user: '7'}", "", "remove the quotes"},
		{"", "", "seat_tools: [send]", "needs another agent"},
		{"{openai: {key: '${secret:a}', headers: {api-key: '${secret:b}'}}}", "fallback: [{name: n}]", "price: {input: 1, output: 1}, budget: {usd: {day: 1}}", ""},
	} {
		doc := withModel(c.providers, c.model, c.role)
		mustParse(t, string(doc))
		if got := company.Warnings("", doc); len(got) != min(len(c.want), 1) || !strings.Contains(got.Error(), c.want) {
			t.Errorf("%v: got %v", c, got)
		}
	}
}

func TestOffers(t *testing.T) {
	const model, human, agent = "runner: {model: {prompt: p}}", "{handle: b, kind: human}", "{handle: b, runner: {echo: {}}}"
	for _, c := range []struct{ role, other, want string }{
		{model, "", "recall"},
		{"runner: {agent: codex, prompt: p}", "", "recall"},
		{model, human, "ask recall"},
		{model, agent, "ask recall seat_status send"},
		{model + ", seat_tools: [send, recall]", human, "recall"},
		{model + ", seat_tools: []", agent, ""},
		{"runner: {exec: [a]}", "", "ask recall seat_status send"}, // a program may write to its own seat
		{"runner: {exec: [a]}, seat_tools: [send]", "", "send"},
	} {
		acme := mustParse(t, "company: {name: Acme}\nroles: [{handle: a, "+c.role+"}, "+c.other+"]")
		got := slices.DeleteFunc([]string{"ask", "recall", "seat_status", "send"}, func(tool string) bool { return !acme.Offers(acme.Roles[0], tool) })
		if strings.Join(got, " ") != c.want {
			t.Errorf("%v: got %q", c, got)
		}
	}
}

func FuzzProviders(f *testing.F) {
	f.Add("{p: {api: anthropic, url: 'http://h', key: k, headers: {A: '${secret:b}'}}}", "provider: p, name: m, options: {a: [1]}, fallback: [{name: n}]", "seat_tools: [ask]")
	f.Fuzz(func(t *testing.T, providers, model, role string) {
		c, _ := company.Parse("", withModel(providers, model, role))
		for _, r := range c.Roles {
			for _, m := range r.Runner.Models() {
				if p := m.Provider; p.Name != "" && (p.API == "" || m.Name == "") || p.Key != "" && !company.ValidSecret(p.Key) {
					t.Errorf("accepted %+v", m)
				}
			}
		}
	})
}
