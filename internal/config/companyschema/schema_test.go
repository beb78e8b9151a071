package companyschema_test

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/google/jsonschema-go/jsonschema"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/companyschema"
)

var resolved = sync.OnceValues(func() (*jsonschema.Resolved, error) {
	var s jsonschema.Schema
	if err := json.Unmarshal([]byte(companyschema.JSON()), &s); err != nil {
		return nil, err
	}
	return s.Resolve(&jsonschema.ResolveOptions{ValidateDefaults: true})
})

func schema(t *testing.T) *jsonschema.Resolved {
	t.Helper()
	s, err := resolved()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// decode reads a document as an editor does: as plain YAML, with JSON's types.
func decode(t *testing.T, doc string) (value any) {
	t.Helper()
	err := yaml.UnmarshalWithOptions([]byte(strings.TrimPrefix(doc, "\ufeff")), &value, yaml.AllowDuplicateMapKey())
	if err == nil {
		err = json.Unmarshal(encode(t, value), &value)
	}
	if err != nil {
		t.Fatalf("%v in:\n%s", err, doc)
	}
	return value
}

func encode(t *testing.T, value any) []byte {
	t.Helper()
	b, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func parse(doc string) error {
	_, err := company.Parse("company.yaml", []byte(doc))
	return err
}

func TestCommittedCopyIsCurrent(t *testing.T) {
	const file = "../../../company.schema.json"
	if os.Getenv("TENURE_GOLDEN") == "rewrite" {
		if err := os.WriteFile(file, []byte(companyschema.JSON()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != companyschema.JSON() {
		t.Errorf("company.schema.json is stale (%v); run make golden", err)
	}
}

var (
	fenced  = regexp.MustCompile("(?s)```(?:yaml|json)[^\n]*\n(.*?)```")
	heredoc = regexp.MustCompile(`(?s)<<'?EOF'?[^\n]*\n(.*?)\nEOF\n`)
)

// candidates returns what may be company files in a file of the repository. The manual often shows only a part of one.
func candidates(path, text string) (docs []string) {
	if filepath.Ext(path) != ".md" {
		return []string{text}
	}
	const head = "company: {name: Acme}\n"
	for _, m := range append(fenced.FindAllStringSubmatch(text, -1), heredoc.FindAllStringSubmatch(text, -1)...) {
		docs = append(docs, m[1], head+m[1], head+"roles:\n"+m[1], head+"roles: []\n"+m[1], "roles: []\n"+m[1])
	}
	return docs
}

func TestEveryCompanyFileOfTheRepositoryIsValid(t *testing.T) {
	found := map[string]int{}
	err := filepath.WalkDir("../../..", func(path string, d fs.DirEntry, err error) error {
		switch ext := filepath.Ext(path); {
		case err != nil:
			return err
		case d.IsDir() && path != "../../.." && (d.Name()[0] == '.' || d.Name() == "node_modules" || d.Name() == "data"):
			return fs.SkipDir
		case ext != ".yaml" && ext != ".yml" && ext != ".md":
			return nil
		}
		text, err := os.ReadFile(path)
		for _, doc := range candidates(path, string(text)) {
			if parse(doc) != nil {
				continue
			}
			found[filepath.Ext(path)]++
			if err := schema(t).Validate(decode(t, doc)); err != nil {
				t.Errorf("%s: %v in:\n%s", path, err, doc)
			}
		}
		return err
	})
	t.Logf("company files: %v", found)
	if err != nil || found[".yaml"] < 4 || found[".md"] < 15 {
		t.Errorf("too few company files were found: %v", err)
	}
}

func TestYAMLAsPeopleWriteItIsValid(t *testing.T) {
	const doc = "\ufeff" + `# yaml-language-server: $schema=company.schema.json
company:
  name: Acme
  timezone: europe/berlin
  budget:
    tokens: {day: 500_000, week: "1,500,000", month: 1.5M}
    usd: {day: $5, month: 100 USD}
estate:
retention: {turns: 0, versions: 2 weeks, files_size: 1.5 GiB}
servers:
  shop: {command: npx, args: [-y, shop, 8080], type: STDIO, env: {DEBUG: true, VERSION: 1.10}}
roles:
  - &base
    handle: one
    concurrency: "4"
    runner: &runner {exec: [agent], timeout: 1h 30m}
    memory:
  - {handle: two, runner: *runner}
  - <<: *base
    handle: three
`
	if err := parse(doc); err != nil {
		t.Fatal(err)
	}
	if err := schema(t).Validate(decode(t, doc)); err != nil {
		t.Error(err)
	}
}

func TestTypicalMistakesAreRefused(t *testing.T) {
	const head = "company: {name: Acme}\n"
	docs := []string{
		"roles: []", head, "company: Acme\nroles: []", head + "roles:", head + "roles: {a: {}}", head + "role: []\nroles: []",
		head + "x-defaults: {}\nroles: []",
		head + "roles: []\nservers: {shop: {command: [a], url: 'http://a'}}",
		head + "roles: []\nservers: {Shop: {command: [a]}}",
		head + "roles: []\nservers: {shop: {url: 'http://a', type: sse}}",
		head + "roles: []\nproviders: {local: {api: openai, url: 'http://a'}}",
		head + "roles: [{handle: Team Lead, runner: {echo: {}}}]",
		head + "roles: [{runner: {echo: {}}}]",
	}
	for _, role := range []string{
		"title: No runner", "kind: person", "kind: human, access: write",
		"runner: echo", "runner: {}", "runner: {exec: python agent.py}", "runner: {exec: []}", "runner: {exec: [a], echo: {}}",
		"runner: {agent: claude, prompt: p}", "runner: {agent: codex}", "runner: {model: {promt: p}}", "runner: {model: {prompt: p, provider: openai}}",
		"runner: {exec: [a], timeout: 30}", `runner: {exec: [a], timeout: "30"}`, "runner: {exec: [a], acts_outside: maybe}", "runner: {exec: [a], concurrency: 2}",
	} {
		docs = append(docs, head+"roles: [{handle: a, "+role+"}]")
	}
	for _, more := range []string{
		"concurrency: 0", "concurrency: many", "budget: {usd: 5}", "budget: {usd: {daily: 5}}", "budget: {usd: {day: -1}}", "memory: sender",
		"memory: {scope: user}", "env: [A=b]", "schedules: [{name: a}]", "seat_tools: [remembr]", "dir: work", "placement: {zone: a}",
	} {
		docs = append(docs, head+"roles: [{handle: a, runner: {exec: [a]}, "+more+"}]")
	}
	for _, doc := range docs {
		if parse(doc) == nil {
			t.Errorf("this is no mistake:\n%s", doc)
		}
		if schema(t).Validate(decode(t, doc)) == nil {
			t.Errorf("the schema accepts:\n%s", doc)
		}
	}
}
