package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// expectProblem checks what is refused of a role's keys, or else warned of; "" for nothing.
func expectProblem(t *testing.T, keys, want string) {
	t.Helper()
	doc := []byte("company: {name: Acme}\nroles:\n  - {handle: dev, " + keys + "}\n")
	got := ""
	if _, err := company.Parse("", doc); err != nil {
		got = err.Error()
	} else if warnings := company.Warnings("", doc); len(warnings) > 0 {
		got = fmt.Sprint(warnings) + " (warning)"
	}

	if !strings.Contains(got, want) || want == "" && got != "" || strings.Contains(got, "hunter2") {
		t.Errorf("%s: got %q, want %q", keys, got, want)
	}
}

func TestService(t *testing.T) {
	const url = `url: "wss://agents.example/support"`
	for service, want := range map[string]string{
		`{` + url + `, headers: {Authorization: "Bearer ${secret:agent}"}}, keep_alive: 5m, acts_outside: true`: "",

		`{url: " WSS://agents.example "}`:                  "",
		`{url: "ws://127.0.0.1:8000"}`:                     "",
		`{url: "ws://[::1]:8000"}`:                         "",
		`{url: "ws://10.0.0.1"}`:                           "encrypts (warning)",
		`{url: "https://agents.example"}`:                  "write wss://",
		`{url: "agents.example:8000"}`:                     "is not the address",
		`{url: "wss://me:hunter2@agents.example"}`:         "has a secret",
		`{url: "wss://a.example/?t=${secret:agent}"}`:      "has a secret",
		`"wss://agents.example"`:                           "write {url:",
		`{}`:                                               "write {url:",
		`{` + url + `, keep_alive: 5m}`:                    "move it out",
		`{` + url + `, headers: {A: "${secret:x}"}}`:       "has no secret",
		`{` + url + `, headers: {Upgrade: h2c}}`:           "handshake",
		`{` + url + `, headers: {"a/b": c}}`:               "is not a header's name",
		`{url: "wss://a.example/?token=hunter2"}`:          "has a secret",
		`{` + url + `, headers: {Authorization: hunter2}}`: "is written out",
		`{` + url + `, headers: {X-Key: a, x-key: b}}`:     "twice",
		`{` + url + `}, multiplex: true`:                   "only for exec",
		`{` + url + `}, session: conversation`:             "only for exec, cli",
	} {
		expectProblem(t, "secrets: {agent: token}, runner: {service: "+service+"}", want)
	}
}

func TestFoldersOfCustomers(t *testing.T) {
	const scoped = "memory: {scope: sender}, "
	for keys, want := range map[string]string{
		"runner: {exec: [a]}":                                                          "",
		"memory: {scope: seat}, runner: {exec: [a]}":                                   "",
		scoped + "runner: {exec: [a], session: conversation}":                          "",
		scoped + `runner: {service: {url: "wss://a.example"}}`:                         "",
		scoped + "runner: {exec: [a]}":                                                 "",
		scoped + "runner: {cli: {command: [a]}, prompt: p}":                            "",
		scoped + "runner: {exec: [a], keep_alive: 5m}":                                 "",
		scoped + "dir: /srv, runner: {agent: codex, prompt: p, session: conversation}": "remove dir (warning)",
		"dir: /srv, runner: {exec: [a], session: conversation}":                        "remove dir or session",
		"runner: {exec: [a], session: conversation, keep_alive: 5m}":                   "cannot be combined with keep_alive",
	} {
		expectProblem(t, keys, want)
	}
}
