package compat_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/level"
)

// A document passes at level 1 exactly if the previous release reads it. Declared keys do not show that:
// an old key may have gained a new spelling.
func TestLevelOneDocuments(t *testing.T) {
	needBuilds(t)
	t.Parallel()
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
	s := site{t, t.TempDir()}
	for _, doc := range append(docs, "roles: %", "roles: []\nservers: %") {
		for _, value := range []string{"x", "8", "1.5", "true", "null", "{}", "[]", "{A: b}", "90s", "1d", "2 minutes", "100KB", "1.5 GiB", "2G", "'~/x'"} {
			text := "company: {name: Acme}\n" + strings.Replace(doc, "%", value, 1) + "\n"
			s.write("company.yaml", text)
			_, before := run(t.Context(), s.dir, previous.program(), "company", "validate", "company.yaml")
			_, now := company.Parse("company.yaml", []byte(text))
			if now == nil {
				now = company.CheckLevel([]byte(text), level.Base)
			}
			if (before == nil) != (now == nil) {
				t.Errorf("%sthe release: %v\nthis build: %v", text, before, now)
			}
		}
	}
}
