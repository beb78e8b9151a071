package company_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestEveryKeyDeclaresItsLevel(t *testing.T) {
	keys := append(allKeys(t, "", "%"), retiredKey)
	for _, key := range keys {
		if _, declared := level.Declared(level.Key, key); !declared {
			t.Errorf("declare `key %s` in the next release's level: see go doc ./events/level", key)
		}
	}
	for _, key := range keys {
		parent := key[:strings.LastIndex(key, "*")+1]
		_, declared := level.Declared(level.Key, key)
		if _, ok := level.Declared(level.Key, parent); declared && parent != "" && !ok {
			t.Errorf("declare `key %s`, without which %s matches nothing", parent, key)
		}
	}

	var declared []string
	for l := level.Base; l <= level.Max; l++ {
		declared = append(declared, level.Names(level.Key, l)...)
	}
	for _, key := range declared {
		if !strings.HasSuffix(key, "*") && !slices.Contains(keys, key) {
			t.Errorf("the declared key %s is gone", key)
		}
	}
}

func TestCheckLevel(t *testing.T) {
	// Names that users choose are no keys, even where they look like new ones.
	const released = `company: {name: Acme}
servers:
  sandbox: {url: "http://127.0.0.1:1/mcp", headers: {approve: x}, reads: [a]}
  hooks: {command: [x], env: {memory: x}}
roles:
  - {handle: ada, kind: human}
  - handle: dev
    runner: {cli: {command: [x, "{url}"], env: {budget: "{token}"}}, prompt: p}
    placement: {labels: {slack: x}}
    secrets: {schedules: x}
    env: {sandbox: x}
    servers: [sandbox]
`
	const newer = released + "    supervisor: ada\n"
	if _, err := company.Parse("", []byte(newer)); err != nil {
		t.Fatal(err)
	}
	if err := company.CheckLevel([]byte(released), level.Base); err != nil {
		t.Error(err)
	}
	// A key of level 2 covers what lies below it, also the names that users choose.
	const nested = newer + "    schedules: [{name: s, every: 1h, data: {any: {key: 1}}}]\n"
	if _, err := company.Parse("", []byte(nested)); err != nil {
		t.Fatal(err)
	}
	if err := company.CheckLevel([]byte(nested), level.Two); err != nil {
		t.Error(err)
	}
	err := company.CheckLevel([]byte(newer), level.Base)
	if !errcode.Is(err, errcode.NeedsUpgrade) || !strings.Contains(err.Error(), "for roles[1].supervisor (line 13), and the fleet") {
		t.Errorf("got %v, want a refusal that names the key", err)
	}
}

// A node of level 6 refuses a revision that has network without confine, sandbox.read without confine: strict, or web
// beside a shared memory.
func TestKeysWithoutTheirCompanionsNeedLevelSeven(t *testing.T) {
	const (
		program = "runner: {exec: [a]}, "
		reader  = "sandbox: {command: [a], read: [/a]}, "
		coder   = "runner: {sandbox: {}}, " + reader
		chat    = program + "budget: {turns: {day: 9}}, web: {}, "
	)
	for keys, want := range map[string]string{
		program + "network: none":                     "roles[0].network (line 2; until then, it works with confine: bwrap on the role)",
		program + "user: a, network: []":              "roles[0].network (line 2; until",
		program + "<<: {network: none}":               "roles[0].network (line 2; until",
		coder + "network: none":                       "roles[0].sandbox.read (line 2; until then, it works with confine: strict on the role), and",
		coder + "confine: bwrap":                      "with confine: strict on the role",
		program + reader + "confine: bwrap":           "roles[0].sandbox.read (line 2), and",
		program + "seat_tools: [ask, wait]":           "roles[0].seat_tools[1] (line 2)",
		program + "seat_tools: [ask]":                 "",
		chat + "title: a":                             "roles[0].web (line 2; until then, it works with memory: {scope: sender} on the role)",
		chat + "memory: {}":                           "roles[0].web (line 2; until",
		chat + "memory: {scope: Seat}":                "roles[0].web (line 2; until",
		chat + "memory: {scope: sender}":              "",
		chat + "<<: {memory: {scope: conversation}}":  "",
		program + "memory: {scope: seat}":             "",
		program + "title: a":                          "",
		program + "confine: bwrap, network: none":     "",
		program + "<<: {confine: bwrap}, network: []": "",
		coder + "confine: Strict, network: none":      "",
	} {
		doc := oneRoleWith(keys)
		if _, err := company.Parse("", doc); err != nil {
			t.Errorf("%s: %v", keys, err)
		}
		if err := company.CheckLevel(doc, level.Seven); err != nil {
			t.Errorf("%s at level 7: %v", keys, err)
		}

		err := company.CheckLevel(doc, level.Six)
		if errcode.Is(err, errcode.NeedsUpgrade) != (want != "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s at level 6: got %v, want %q", keys, err, want)
		}
	}
}
