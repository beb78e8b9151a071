package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestSandboxModelProvider(t *testing.T) {
	const document = `company: {name: Acme}
providers: {own: {api: openai-chat, url: "http://localhost:1", key: own-key, headers: {X-Pass: "${secret:pass}"}}}
roles: [{handle: dev, runner: {exec: [sh]}, confine: bwrap, secrets: {a: own-key, b: pass, c: git}, %s sandbox: {command: [sh], model_provider: %s}}]`
	const closed = "network: none,"
	for _, c := range []struct{ role, sandbox, want string }{
		{closed, "anthropic", "&{anthropic anthropic   map[] []}"},
		{closed, `own, env: {GIT: "${secret:c}"}`, "&{own openai-chat http://localhost:1 own-key map[X-Pass:${secret:pass}] []}"},
		{"", "own", "needs the role's network"},
		{"", "own, provider: [ssh.py]", "only in a local sandbox"},
		{closed, "antropic", "write anthropic"},
		{closed, "own, env: {OPENAI_BASE_URL: x}", "OPENAI_BASE_URL is set by the node"},
		{closed, "anthropic, env: {ANTHROPIC_API_KEY: x}", "ANTHROPIC_API_KEY is set by the node"},
		{closed, `own, env: {K: "${secret:a}"}`, "K would give the command a secret"},
		{closed, `own, env: {K: "x ${secret:b}"}`, "K would give the command a secret"},
		{closed + "budget: {usd: {day: 1}},", "own", "has no price"},
		{closed + "budget: {usd: {day: 1}}, price: {input: 1, output: 1},", "own, models: [a, b]", "[a b]}"},
		{closed + "price: {input: 1, output: 1},", "own", "&{own"},
		{closed, "own, models: []", "lacks a model's name"},
	} {
		read, err := company.Parse("f", fmt.Appendf(nil, document, c.role, c.sandbox))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(read.Roles[0].Sandbox.Model)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s %s: got %s, want %s", c.role, c.sandbox, got, c.want)
		}
	}
}
