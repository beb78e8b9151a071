package companyschema_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/jsonschema-go/jsonschema"
)

// samples are valid documents that together have every key. They are small, since each is parsed many times.
var samples = []string{
	`company: {name: a, timezone: UTC, url: "https://a.example", loop_limit: 1}`,
	`company: {name: a, budget: {tokens: &w {day: 1, week: 1, month: 1}, usd: *w, turns: *w}}`,
	`providers: {p: {api: anthropic, url: "http://a", key: k, headers: {a: b}, concurrency: 1}}`,
	`servers: {s: {command: [a], args: [a], type: stdio, env: {A: b}, start_timeout: 1m, timeout: 1m, result: 1MB, calls: 1, effects: here, reads: [a], pass_requester: true}}`,
	`servers: {s: {url: "http://a", headers: {a: b}, oauth: {token_url: "http://a", client_id: a, client_secret: "${secret:a}", scopes: [a], params: {a: b}}}}`,
	`{callbacks: {c: {url: "http://a", secret: s}}, roles: [{handle: a, runner: {echo: {}}}],
	  hooks: {h: {to: a, verify: github, secret: s, when: {event: [a]}, unless: {event: [b]}, conversation: c, post_to: "callback:c"}}}`,
	`servers: {s: {url: "http://a", operations: {o: {method: POST, path: /a, description: d, args: {properties: {a: {}}}, in: {a: [query]}, style: {a: comma}, names: {a: b}, content_type: application/json, except_paths: [/b]}}}}`,
	`{estate: {}, roles: [{handle: a, runner: {exec: [a]}, documents: [help/]}]}`,
	`integrations: {i: {exec: [a], every: 1m, secrets: {a: b}, env: {A: b}}}`,
	`{archive: {keep: {send: [to]}}}`,
	`{estate: {max_size: 1GB}, retention: {versions: 1h, turns: 1h, turns_size: 1GB, files_size: 1GB}}`,
	`roles: [{handle: a, title: t, kind: agent, placement: {node: a}, runner: {echo: {}}}]`,
	`roles: [{handle: a, placement: {labels: {a: b}}, runner: {exec: [a], timeout: 1m, keep_alive: 1m, multiplex: true, opening: false, acts_outside: true}, concurrency: 2}]`,
	`roles: [{handle: a, runner: {exec: [a], model_provider: openai, models: [a], journal: false}}]`,
	`roles: [{handle: a, runner: {sandbox: {}, prompt: a}, sandbox: {command: [a], placement: any, retries: 1}}]`,
	`roles: [{handle: a, runner: {sandbox: {}}, sandbox: {command: [a], placement: {node: a}}}]`,
	`roles: [{handle: a, runner: {sandbox: {}}, confine: bwrap, network: none, sandbox: {checkpoint: 1m, setup: [a], cache: 1GB, command: [a]},
	  repository: {url: "https://a/b/c", api: gitea, token: t, label: l, base: a, mention: true, status: true, propose: true, poll: 1m, check_rounds: 1, protect: [a]}}]`,
	`roles: [{handle: a, runner: {sandbox: {}}, confine: bwrap, network: none, sandbox: {command: [a]},
	  repository: {url: "https://github.com/b/c", app: {id: 1, key: k}, label: l}}]`,
	`roles: [{handle: a, runner: {service: {url: "wss://a.example", headers: {a: b}}}}]`,
	`roles: [{handle: a, runner: {agent: codex, prompt: p, args: [a], session: conversation, session_size: 1MB}}]`,
	`roles: [{handle: a, runner: {cli: {command: [a], env: {A: b}, config: c}, prompt: p}}]`,
	`roles: [{handle: a, runner: {acp: [a], prompt: p, permit: [read]}}]`,
	`roles: [{handle: a, runner: {model: {prompt: p, review: r, history: 500, style: chat, provider: openai, name: n, options: {}, price: {input: 1, cached: 1, cache_write: 1, output: 1,
	  long: {above: 1, input: 1, cached: 1, cache_write: 1, output: 1}}}}}]`,
	`roles: [{handle: a, runner: {model: {prompt: p, fallback: [{provider: openai, name: n, options: {}, price: {input: 1, cached: 1, cache_write: 1, output: 1,
	  long: {above: 1, input: 1, cached: 1, cache_write: 1, output: 1}}}]}}}]`,
	`roles: [{handle: a, runner: {exec: [a]}, learning: {by: runner}, memory: {scope: seat}, seat_tools: [recall], when_broken: again, failover: patient, lease_ttl: 1m}]`,
	`roles: [{handle: a, runner: {exec: [a]}, secrets: {a: b}, env: {A: b}, user: u, dir: /a, limits: {memory: 1GB, cpu: 1, processes: 9}, confine: bwrap, network: [a.com]}]`,
	`roles: [{handle: a, runner: {exec: [a]}, budget: {tokens: &w {day: 1, week: 1, month: 1}, usd: *w, turns: *w}, price: {input: 1, cached: 1, cache_write: 1, output: 1,
	  long: {above: 1, input: 1, cached: 1, cache_write: 1, output: 1}}}]`,
	`roles: [{handle: a, runner: {exec: [a]}, confine: bwrap, network: none, sandbox: {command: [a], model_provider: openai, models: [m]}}]`,
	`roles: [{handle: a, runner: {sandbox: {}}, confine: strict, sandbox: {command: [a], read: [~/a, /a]}}]`,
	`roles: [{handle: a, runner: {exec: [a]}, rules: [{tool: send, when: "true", total: {of: args.n, per: user, day: 1, week: 1, month: 1}, then: deny, reason: r}]}]`,
	`roles: [{handle: a, runner: {exec: [a]}, bind: {s__t: {customer: requester.user}}, issuers: ["token:shop"]}]`,
	`roles: [{handle: a, runner: {exec: [a]}, approve: [send], sandbox: {command: [a], provider: [a], env: {A: b}, timeout: 1h, keep: 1h, lost_after: 1h}}]`,
	`roles: [{handle: a, runner: {exec: [a]}, approval_titles: {send: "Write to {to}"}}]`,
	`{servers: {s: {command: [a]}}, roles: [{handle: a, runner: {exec: [a]}, servers: [s], tools: {s: [a]}}]}`,
	`{callbacks: {c: {url: "http://a", secret: s}}, roles: [{handle: a, runner: {echo: {}},
	  schedules: [{name: a, cron: "@daily", timezone: UTC, data: 1, conversation: c, post_to: "callback:c", catchup: 1m}, {name: b, every: 1h}]}]}`,
	`roles: [{handle: a, runner: {echo: {}}, memory: {scope: sender}, budget: {turns: {day: 1}},
	  web: {origins: ["*"], title: t, greeting: g, secret: s, require_sign_in: true, limits: {visitor: 1, address: 1, day: 1, files: 1GB}},
	  allowance: {budget: 50%, jobs: 5, files: 1GB, connections: 500, anonymous: 90%, api_tokens: {site: {budget: 10%, jobs: 1, files: 5MiB}}}}]`,
	`roles: [{handle: a, runner: {echo: {}},
	  email_account: {address: a@a.example, imap: "imaps://a", smtp: "smtps://a", user: u, password: p, allow: ["*"], max_replies: 1}}]`,
	`roles: [{handle: a, runner: {echo: {}}, email_account: {address: a@a.example, imap: "imaps://a", smtp: "smtps://a", allow: ["*"], forms: [f@a.example], sent: Sent,
	  oauth: {token_url: "https://a", client_id: a, client_secret: "${secret:a}", refresh_token: "${secret:b}", scopes: [a]}}}]`,
	`roles: [{handle: a, runner: {echo: {}}, email_account: {address: a@a.example, smtp: "smtps://a", password: p}}]`,
	`{company: {name: a, notices_from: a, alerts: [h]}, roles: [
	  {handle: h, kind: human, access: read, seats: [a], slack_user: U024BE7LH, email: h@a.example, notify: [slack]},
	  {handle: a, runner: {exec: [a]}, slack: {token: t, signing_secret: s, app_token: a, allow: ["*"]}, supervisor: h, deputies: [h], remind_after: 1h, decide_within: 2h}]}`,
	`roles: [{handle: h, kind: human}, {handle: a, runner: {echo: {}}, escalate_to: h, escalate_within: 1h, language: de, texts: {failed: a, send: {fr: a}}}]`,
	`roles: [{handle: h, kind: human}, {handle: a, runner: {model: {prompt: p}}, prompt_editors: [h]}]`,
}

// spellings are tried in the place of every value.
var spellings = []any{
	nil, true, 0, 1, 1.5, 600, 1 << 21, "", "0", "4", "1.5", "Two Words", []any{}, map[string]any{},
	"1 hour, 30 min", "PT30S", " 1d ", "1.5 GiB", "2M", "500,000", "$5", "1k", "1e3", "Yes", "off", "${secret:a}",
}

// A place is one value of a sample.
type place struct {
	path   string // such as roles[].env.*
	schema *jsonschema.Schema
	value  any
	set    func(any)
}

// below returns the places within p.
func (p place) below() (all []place) {
	switch v := p.value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			child := place{p.path + "." + key, p.schema.Properties[key], v[key], func(to any) { v[key] = to }}
			if child.schema == nil {
				child.path, child.schema = p.path+".*", p.schema.AdditionalProperties
			}
			if child.schema != nil { // else the value is free, as an operation's args is
				all = append(append(all, child), child.below()...)
			}
		}
	case []any:
		list := p.schema
		if len(list.AnyOf) > 0 {
			list = list.AnyOf[0]
		}
		for i := range v {
			child := place{p.path + "[]", list.Items, v[i], func(to any) { v[i] = to }}
			all = append(append(all, child), child.below()...)
		}
	}
	return all
}

// alternatives returns the values to try at p. An enum gets every word of the parser, which may have learned a new one.
func (p place) alternatives(words []any) []any {
	all := slices.Concat(spellings, p.schema.Examples)
	switch v := p.value.(type) {
	case string:
		all = append(all, strings.ToUpper(v), []any{v})
	case []any:
		all = append(all, v[0])
	}
	if strings.HasPrefix(p.schema.Pattern, "^([") && p.schema.Examples != nil {
		all = append(all, words...)
	}
	return all
}

// parserWords returns the string constants of package company that could be values of an enum.
func parserWords(t *testing.T) (words []any) {
	t.Helper()
	files, _ := filepath.Glob("../../../internal/config/company/*.go") // the pattern is valid
	constant := regexp.MustCompile(`(?:= |case |: |\{|, )"([a-z][a-z-]{2,20})"`)
	keyList := regexp.MustCompile(`\.(Fields|FieldsOr|Get|Require)\(.*?\)`)
	for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range constant.FindAllSubmatch(keyList.ReplaceAll(source, nil), -1) {
			if word := any(string(m[1])); !slices.Contains(words, word) {
				words = append(words, word)
			}
		}
	}
	return words
}

// keysOf returns the paths of all keys below a schema.
func keysOf(path string, s *jsonschema.Schema) (all []string) {
	if s == nil {
		return nil
	}
	for key, child := range s.Properties {
		all = append(append(all, path+"."+key), keysOf(path+"."+key, child)...)
	}
	return slices.Concat(all, keysOf(path+".*", s.AdditionalProperties), keysOf(path+"[]", s.Items))
}

// An editor must never mark what validate accepts.
func TestWhatTheParserAcceptsIsValid(t *testing.T) {
	s, words, tried := schema(t), parserWords(t), map[string]bool{}
	for _, sample := range samples {
		doc := map[string]any{"company": map[string]any{"name": "a"}, "roles": []any{}}
		own, _ := decode(t, strings.NewReplacer("\n", "", "\t", "").Replace(sample)).(map[string]any)
		maps.Copy(doc, own)
		if err := parse(string(encode(t, doc))); err != nil {
			t.Fatalf("%s: %v", sample, err)
		}
		for _, p := range (place{schema: s.Schema(), value: doc}).below() {
			if list, ok := p.value.([]any); tried[p.path] || ok && len(list) == 0 {
				continue
			}
			tried[p.path] = true
			for _, value := range p.alternatives(words) {
				p.set(value)
				if parse(string(encode(t, doc))) != nil {
					continue
				}
				if err := s.Validate(doc); err != nil {
					t.Errorf("%s: the parser accepts %s, and the schema does not: %v", p.path, encode(t, value), err)
				}
			}
			p.set(p.value)
		}
	}
	for _, key := range keysOf("", s.Schema()) {
		if !tried[key] {
			t.Errorf("no sample has %s", key)
		}
	}
}
