package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestRunnerModelProvider(t *testing.T) {
	const document = `company: {name: Acme}
providers: {own: {api: openai-chat, url: "http://localhost:1", key: own-key}}
%s
roles: [{handle: dev, secrets: {a: own-key, b: git}, %s runner: {%s}}]`
	const proxied = "exec: [sh], model_provider: own"
	for _, c := range []struct{ top, role, runner, want string }{
		{"", "", "exec: [sh]", " [] journal=false again=false"},
		{"", "", proxied, "own [] journal=true again=true"},
		{"", "", proxied + ", models: [a, b], keep_alive: 1m", "own [a b] journal=true again=true"},
		{"", "when_broken: settle,", proxied, "journal=true again=false"},
		{"", "", proxied + ", journal: false", "journal=false again=false"},
		{"", "", proxied + ", acts_outside: true", "journal=false again=false"},
		{"", "", proxied + ", session: conversation", "journal=false again=false"},
		{"", "", proxied + ", acts_outside: true, journal: true", "does not work with acts_outside or session"},
		{"", "", proxied + ", keep_alive: 1m, multiplex: true", "does not work with multiplex"},
		{"", "", "exec: [sh], journal: true", "needs model_provider"},
		{"", "", "exec: [sh], models: [a]", "needs model_provider"},
		{"", "", "echo: {}, model_provider: own", "only for exec runners"},
		{"", `env: {GIT: "${secret:b}"},`, proxied, "journal=true"},
		{"", `env: {K: "${secret:a}"},`, proxied, "K would give the command a secret"},
		{"", "env: {OPENAI_API_KEY: x},", proxied, "set by the node, because the runner has model_provider"},
		{"", "budget: {usd: {day: 1}},", proxied, "has no price"},
		{"retention: {turns: 0s}", "", proxied, "needs the record of turns"},
		{"retention: {turns: 0s}", "", proxied + ", journal: false", "journal=false"},
	} {
		read, err := company.Parse("f", fmt.Appendf(nil, document, c.top, c.role, c.runner))
		got := fmt.Sprint(err)
		if err == nil {
			r := read.Roles[0]
			got = fmt.Sprintf("%s %v journal=%t again=%t", r.Runner.Exec.Provider.Name, r.Runner.Exec.Models, r.Runner.Exec.Journal, r.Again)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s %s %s: got %s, want %s", c.top, c.role, c.runner, got, c.want)
		}
	}
}
