package company_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// crowds are companies of many similar roles. NN stands for a role's number.
var crowds = map[string]struct{ server, role string }{
	"rules":        {role: "MODEL, servers: [shop], rules: [{tool: shop__refund, when: 'args.eur > NN', then: deny}]"},
	"approvals":    {role: "MODEL, servers: [shop], approve: [shop__refund]"},
	"bindings":     {role: "MODEL, servers: [shop], bind: {shop__refund: {who: requester.user}}"},
	"own tool":     {role: "MODEL, servers: [shop], tools: {shop: [tNN]}, approve: [shop__tNN]"},
	"own pattern":  {role: "MODEL, servers: [shop], tools: {shop: ['tNN_*']}, rules: [{tool: 'shop__tNN_*', then: deny}]"},
	"all and one":  {role: "MODEL, servers: [shop], rules: [{tool: 'shop__*', then: deny}, {tool: shop__tNN, then: deny}]"},
	"own server":   {`sNN: {url: "https://sNN.example"}`, "AGENT, confine: bwrap, network: [sNN.example], servers: [sNN], approve: [sNN__refund]"},
	"one host":     {`sNN: {url: "https://shop.example/NN"}`, "AGENT, confine: bwrap, network: [shop.example], servers: [sNN], approve: [sNN__refund]"},
	"dirs":         {role: "runner: {exec: [/srv/NN/run]}, confine: bwrap, dir: /srv/NN, servers: [shop], approve: [shop__refund]"},
	"users":        {role: "MODEL, user: uNN, secrets: {key: key}, servers: [pay]"},
	"repositories": {role: `runner: {sandbox: {}}, confine: bwrap, network: none, sandbox: {command: [sh]}, repository: {url: "https://github.com/a/NN", token: t, label: l}`},
}

func crowd(name string, roles int) []byte {
	var servers, list strings.Builder
	for i := range roles {
		fill := strings.NewReplacer("NN", strconv.Itoa(i), "AGENT", "runner: {exec: [agent]}", "MODEL", "runner: {model: {prompt: Work.}}")
		servers.WriteString(fill.Replace("  " + crowds[name].server + "\n"))
		list.WriteString(fill.Replace("  - {handle: rNN, " + crowds[name].role + "}\n"))
	}

	return []byte(`company: {name: Acme}
servers:
  shop: {url: "https://shop.example"}
  pay: {command: [pay], env: {KEY: "${secret:key}"}}
` + servers.String() + "roles:\n" + list.String())
}

func TestRisksCostInProportionToTheRoles(t *testing.T) {
	for name := range crowds {
		allocations := func(roles int) float64 {
			c, err := company.Parse("", crowd(name, roles))
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}

			return testing.AllocsPerRun(1, func() { c.Risks() })
		}

		if few, many := allocations(50), allocations(200); many > 5*few {
			t.Errorf("%s: %v allocations for 50 roles, and %v for 200", name, few, many)
		}
	}
}

// BenchmarkValidate does what `tenure company validate` does, for 3,000 roles.
func BenchmarkValidate(b *testing.B) {
	for name := range crowds {
		b.Run(name, func(b *testing.B) {
			doc := crowd(name, 3000)
			for b.Loop() {
				if _, err := company.Parse("", doc); err != nil {
					b.Fatal(err)
				}
				company.Warnings("", doc)
			}
		})
	}
}
