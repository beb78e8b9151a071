package company_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func riskDocument(settings, roles string) []byte {
	roles = strings.NewReplacer("AGENT", "runner: {exec: [agent]}", "MODEL", "runner: {model: {prompt: Work.}}", "|", "}\n  - {handle: b, ").Replace(roles)
	return []byte(`company: {name: Acme, ` + settings + `}
servers:
  web: {url: "https://shop.example/mcp"}
  files: {command: [python3, /srv/tools/files.py, /srv/data/db, "${seat:dir}"]}
  pay: {command: [pay], env: {KEY: "${secret:key}"}}
  both: {command: [both, "${seat:dir}"], env: {KEY: "${secret:key}"}}
roles:
  - {handle: a, ` + roles + "}\n")
}

func TestRisksAreWarnedOf(t *testing.T) {
	const (
		budget   = "budget: {turns: {day: 5}}"
		approver = "MODEL, servers: [web], approve: [web__refund] | MODEL, servers: [web]"
		secret   = "secrets: {key: key}, "
	)
	for _, c := range []struct{ settings, roles, want string }{
		{"", "AGENT, servers: [files]", ""},
		{"", "AGENT, approve: [send]", ""},
		{"", "MODEL, " + budget + " | AGENT", ""},
		{budget, "MODEL, sandbox: {command: [sh]}", ""},
		{"", "MODEL, servers: [web, files]", ""},

		{"", approver, "roles[1].servers: b can call web__refund without the approval that a needs"},
		{"", approver + ", tools: {web: [re*]}", "b can call web__refund"},
		{"", approver + ", approve: [web__order]", "b can call web__refund"},
		{"", approver + ", approve: [web__refund]", ""},
		{"", approver + ", tools: {web: [order]}", ""},
		{"", "MODEL, servers: [web], approve: [web__*] | MODEL, servers: [web], approve: [web__refund]", "b can call web__*"},
		{"", "MODEL, servers: [web], approve: ['*'] | MODEL, servers: [web], tools: {web: [order]}", "b can call web__order"},
		{"", "MODEL, servers: [web], approve: [send] | MODEL, servers: [web]", ""},

		{"", secret + "AGENT, user: a, servers: [pay, files]", ""},
		{"", secret + "AGENT, servers: [both]", "the server both has a secret and shares ${seat:dir}"},
		{"", secret + "AGENT, user: a, servers: [pay]", ""},
		{"", secret + "MODEL, user: a, servers: [pay] | AGENT, user: a", ""},

		{"", "MODEL, network: none, sandbox: {command: [sh], provider: [host]}", "roles[0].sandbox: network does not apply to a sandbox.provider"},
		{"", "MODEL, network: none, sandbox: {command: [sh]}", ""},

		{"", "AGENT, dir: /srv/ | runner: {exec: [/srv/bin/b]}", `roles[0].dir: dir holds "/srv/bin/b"`},
		{"", "AGENT, user: a, dir: /srv/tools, servers: [files]", "can change what the server files runs"},
		{"", "AGENT, dir: /srv/data, servers: [files]", ""},
		{"", "runner: {exec: [/srv/a/run]}, dir: /srv/a | runner: {exec: [/srv/ab/run]}", ""},
	} {
		doc := riskDocument(c.settings, c.roles)
		if _, err := company.Parse("f", doc); err != nil {
			t.Errorf("%s: %v", c.roles, err)
		}
		got := company.Warnings("f", doc)
		if !strings.Contains(got.Error(), c.want) || c.want == "" && got != nil {
			t.Errorf("%s: got %v, want %q", c.roles, got, c.want)
		}
		if text := got.Error(); c.want != "" && strings.Count(text, c.want) > 1 {
			t.Errorf("%s: the warning is repeated: %s", c.roles, text)
		}
	}
}
