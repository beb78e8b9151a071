package graph_test

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const mixedCompany = `company: {name: Acme}
roles:
  - {handle: echo, runner: {echo: {}}}
  - handle: dev
    runner: {sandbox: {}, prompt: Run the tests.}
    confine: bwrap
    network: none
    sandbox: {command: ["true"]}
    repository: {url: "https://git.example/team/shop", api: gitea, token: forge, label: agent}
`

func TestFeaturesAreThoseOfTheCallersSeats(t *testing.T) {
	const features = `{features{estate sandboxes repositories sandboxRunners}}`
	for _, tc := range []struct{ rights, want string }{
		{"read", `{"features":{"estate":false,"sandboxes":true,"repositories":true,"sandboxRunners":["dev"]}}`},
		{"read seats=echo", `{"features":{"estate":false,"sandboxes":false,"repositories":false,"sandboxRunners":[]}}`},
		{"decide", `{"features":null}`},
		{"send", `{"features":null}`},
	} {
		c, err := company.Parse("", []byte(mixedCompany))
		if err != nil {
			t.Fatal(err)
		}
		w := newWorld()
		w.company = &c
		deps := w.deps(t)
		deps.Tokens = tokens(t, "ann:"+annsToken+" "+tc.rights)

		r := request(features, nil)
		r.Header.Set("Authorization", "Bearer "+annsToken)
		got := httptest.NewRecorder()
		graph.New(deps).ServeHTTP(got, r)

		if body := got.Body.String(); !strings.Contains(body, tc.want) || strings.Contains(body, "errors") {
			t.Errorf("%s: got %s, want %s", tc.rights, body, tc.want)
		}
	}
}
