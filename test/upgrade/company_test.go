package upgrade_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// documents returns company files that give many keys, of each level, many kinds of value.
func documents() (all []string) {
	const program = "runner: {exec: [x]}, "
	var docs []string
	for _, keys := range []string{
		"runner: {echo: %}", "runner: {exec: [x, %]}", "runner: {exec: %}", "runner: {exec: [x], timeout: %}", "runner: {model: {prompt: p, name: %}}",
		"runner: {agent: codex, prompt: p, args: [%]}", "runner: {model: {prompt: p}}, env: %", "runner: {echo: {}}, limits: %",
		program + "title: %", program + "user: %", program + "dir: %", program + "env: {A: %}", program + "env: %", program + "<<: %",
		program + "secrets: {a: %}", program + "servers: %", program + "limits: {memory: %}", program + "limits: {cpu: %}",
		program + "placement: {labels: {a: %}}", program + "placement: {node: %}", program + "placement: %", program + "learning: %",
	} {
		docs = append(docs, "roles: [{handle: a, "+keys+"}]")
	}
	for _, keys := range []string{"command: [x, %]", "command: [x], timeout: %", "command: [x], result: %", "command: [x], reads: [%]", "url: 'http://localhost/', headers: {A: %}"} {
		docs = append(docs, "roles: []\nservers: {s: {"+keys+"}}")
	}
	for _, keys := range []string{
		"runner: {exec: [x], keep_alive: %}", program + "approve: [%]", program + "memory: {scope: %}", program + "tools: %",
		program + "sandbox: {command: [x, %]}", program + "sandbox: {command: [x], env: {A: %}}", program + "sandbox: {command: [x], timeout: %}",
		program + "budget: {tokens: {day: %}}", program + "budget: {usd: %}", program + "price: {input: 1, output: %}",
		program + "schedules: [{name: s, every: %}]", program + "schedules: [{name: s, cron: '0 9 * * *', data: %}]",
		program + "slack: {token: t, signing_secret: s, allow: %}",
		program + "concurrency: %", program + "seat_tools: %", "runner: {agent: codex, prompt: p, session: conversation, session_size: %}",
		program + "memory: {scope: sender}, budget: {turns: {day: 9}}, web: {limits: {visitor: %}}",
		program + "email_account: {address: a@b.example, imap: 'imaps://b.example', smtp: 'smtps://b.example', password: p, allow: [%]}",
		program + "lease_ttl: %", program + "allowance: {jobs: %}", program + "language: %", program + "confine: bwrap, network: %",
		program + "network: %", program + "sandbox: {command: [x], read: %}", "runner: {sandbox: {}}, sandbox: {command: [x], read: [%]}",
		"runner: {sandbox: {}}, confine: bwrap, sandbox: {command: [x], read: %}", "runner: {sandbox: {}}, confine: strict, sandbox: {command: [x], read: %}",
		program + "rules: [{tool: send, when: %, then: deny}]", program + "rules: [{tool: send, total: {per: seat, day: %}, then: deny}]",
	} {
		docs = append(docs, "roles: [{handle: a, "+keys+"}]")
	}
	for _, keys := range []string{
		"estate: %", "estate: {max_size: %}", "estate: {}\nretention: {versions: %}", "integrations: {i: {exec: [x], env: %}}",
		"hooks: {h: {to: a, verify: bearer, secret: s, when: {body.x: %}}}", "servers: {s: {command: [x], args: %}}",
		"retention: {turns: %}", "retention: {files_size: %}", "providers: {p: {url: 'http://localhost/', headers: {A: %}}}",
	} {
		docs = append(docs, "roles: [{handle: a, runner: {echo: {}}}]\n"+keys)
	}
	docs = append(docs, "estate: {}\nroles: [{handle: a, "+program+"documents: %}]")
	for _, doc := range append(docs, "roles: %", "roles: []\nservers: %") {
		for _, value := range []string{"x", "8", "1.5", "true", "null", "{}", "[]", "{A: b}", "90s", "1d", "2 minutes", "100KB", "1.5 GiB", "2G", "'~/x'"} {
			all = append(all, "company: {name: Acme}\n"+strings.Replace(doc, "%", value, 1)+"\n")
		}
	}
	return all
}

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// publishedDocuments returns the company files in a release's examples and pages.
func publishedDocuments(t *testing.T, release build) (all []string) {
	tree := os.DirFS(release.dir())
	err := fs.WalkDir(tree, ".", func(name string, _ fs.DirEntry, err error) error {
		if ext := path.Ext(name); err != nil || ext != ".md" && ext != ".yaml" {
			return err
		}
		text, err := fs.ReadFile(tree, name)
		if path.Ext(name) == ".yaml" {
			all = append(all, string(text))
		}
		for _, block := range yamlBlock.FindAllSubmatch(text, -1) {
			all = append(all, string(block[1]))
		}
		return err
	})
	all = slices.DeleteFunc(all, func(text string) bool { return !strings.Contains("\n"+text, "\ncompany:") })
	if err != nil || len(all) < 5 {
		t.Fatalf("found %d company files: %v", len(all), err)
	}
	return all
}

const valid = "valid"

// validate returns why a build refuses a company file, or valid.
func (s site) validate(b build, text string) string {
	s.write("company.yaml", text)
	_, err := run(s.t.Context(), s.dir, b.program(), "company", "validate", "company.yaml")
	if err == nil {
		return valid
	}

	// A program that crashed or could not start has said nothing about the file.
	const refused = 78
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ExitCode() != refused {
		s.t.Fatal(err)
	}

	return err.Error()
}

// This build reads every document that a release reads. At the level of a release that may run beside it, it accepts no other.
// Declared keys do not show that: an old key may have gained a new spelling.
func TestDocumentsOfEachLevel(t *testing.T) {
	eachRelease(t, func(t *testing.T, release build) {
		s := site{t, t.TempDir()}
		for _, text := range append(publishedDocuments(t, release), documents()...) {
			before := release.answer(t, "company validate\n"+text, func() string { return s.validate(release, text) })
			_, now := company.Parse("company.yaml", []byte(text))
			if now == nil {
				now = company.CheckLevel([]byte(text), levels[release])
			}

			lost := before == valid && now != nil
			unreadable := before != valid && now == nil && slices.Contains(rollable, release)
			if lost || unreadable {
				t.Errorf("%sthe release: %v\nthis build: %v", text, before, now)
			}
		}
	})
}

// levelFiveKeys has every key that level 5 declares, also those that no example or page of its release uses.
const levelFiveKeys = `company: {name: Acme}
archive: {keep: {shop__order: [id]}}
providers: {p: {api: anthropic, url: "https://model.example/v1", key: model-key}}
servers:
  shop:
    url: https://shop.example/api
    oauth: {token_url: "https://shop.example/token", client_id: a, client_secret: "${secret:shop}", params: {audience: shop}}
    operations:
      order:
        method: POST
        path: /orders
        description: Orders a poster.
        args: {type: object, properties: {id: {type: string}}}
        names: {id: "order[id]"}
roles:
  - {handle: desk, servers: [shop], secrets: {shop: shop}, runner: {service: {url: "wss://desk.example", headers: {A: b}}}}
  - handle: writer
    price: &price {input: 1, output: 2, long: {above: 200000, input: 2, cached: 1, cache_write: 3, output: 4}}
    runner: {model: {prompt: p, provider: p, name: a, price: *price, fallback: [{provider: p, name: b, price: *price}]}}
  - handle: dev
    runner: {sandbox: {}}
    confine: bwrap
    network: none
    sandbox: {command: [x], placement: {node: n}, retries: 1, model_provider: p, models: [a]}
    repository: {url: "https://git.example/a/b", api: gitea, token: forge, label: agent, poll: 1m, check_rounds: 1, protect: [ci]}
  - handle: fixer
    runner: {sandbox: {}}
    confine: bwrap
    network: none
    sandbox: {command: [x], placement: {labels: {pool: build}}}
    repository: {url: "https://github.com/a/b", app: {id: "7", key: app}, label: agent}
`

func TestCompanyKeysOfTheSixthRelease(t *testing.T) {
	needBuilds(t)
	t.Parallel()

	for _, key := range level.Names(level.Key, level.Five) {
		if name := key[strings.LastIndex(key, ".")+1:]; !strings.Contains(levelFiveKeys, name+":") {
			t.Errorf("levelFiveKeys lacks %s", key)
		}
	}

	s := site{t, t.TempDir()}
	for _, b := range []build{sixth, current} {
		if problem := s.validate(b, levelFiveKeys); problem != valid {
			t.Errorf("%s refuses the keys of level 5: %s", b, problem)
		}
	}
}
