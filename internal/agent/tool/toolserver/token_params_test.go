package toolserver_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
)

func TestParamsChangeTheTokenRequest(t *testing.T) {
	for want, params := range map[string]map[string]string{
		"audience=depot&resource=mcp": {"audience": "depot"},
		"resource=depot":              {"resource": "depot"},
		"":                            {"resource": ""},
	} {
		spec := toolserver.Spec{URL: "mcp", OAuth: &toolserver.ClientCredentials{Params: params}}
		if got := toolserver.TokenParams(spec).Encode(); got != want {
			t.Errorf("%v: got %q, want %q", params, got, want)
		}
	}
}
