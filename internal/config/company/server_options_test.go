package company_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestServerOptions(t *testing.T) {
	const url, login = "https://kb.example/mcp", "token_url: https://login.example/token, client_id: 7"
	for _, c := range []struct {
		server, tools string
		want          company.ToolServer
		problem       string
	}{
		{server: `"type": "stdio", "command": "npx", "args": ["-y", "@a/b"], "env": {}`, want: company.ToolServer{Command: []string{"npx", "-y", "@a/b"}, Env: map[string]string{}}},
		{server: `command: [a, b], args: ["${seat:dir}"]`, want: company.ToolServer{Command: []string{"a", "b", company.SeatDir}, Here: true}},
		{server: `command: kb, start_timeout: 2m`, tools: `kb: [a, "b*"]`, want: company.ToolServer{Command: []string{"kb"}, StartTimeout: 2 * time.Minute, Tools: []string{"a", "b*"}}},
		{server: `type: streamableHttp, url: ` + url + `, oauth: {` + login + `, client_secret: "${secret:s}", scopes: a b}`,
			want: company.ToolServer{URL: url, OAuth: &company.OAuth{TokenURL: "https://login.example/token", ClientID: "7", ClientSecret: "${secret:s}", Scopes: []string{"a", "b"}}}},
		{server: `url: ` + url + `, oauth: {` + login + `, client_secret: "${secret:s}", params: {resource: ""}}`,
			want: company.ToolServer{URL: url, OAuth: &company.OAuth{TokenURL: "https://login.example/token", ClientID: "7", ClientSecret: "${secret:s}", Params: map[string]string{"resource": ""}}}},
		{server: `url: ` + url + `, oauth: {` + login + `, client_secret: "${secret:s}", params: {a: "${secret:s}"}}`, problem: "not filled in here"},
		{server: `url: ` + url + `, oauth: {` + login + `, client_secret: "${secret:s}", params: {password: tulip}}`, problem: "is a credential"},
		{server: `url: ` + url + `, oauth: {` + login + `, client_secret: "${secret:s}", params: {client_secret: tulip}}`, problem: "has a key of its own"},
		{server: `command: npx -y kb`, problem: `write ["npx", "-y", "kb"]`},
		{server: `command: kb, args: ["${secret:s}"]`, problem: "args: has a secret"},
		{server: `command: kb, type: http`, problem: "write stdio"},
		{server: `command: kb, start_timeout: 1h`, problem: "at most 10m"},
		{server: `type: sse, url: ` + url, problem: "legacy SSE"},
		{server: `url: ` + url + `, oauth: {` + login + `, client_secret: hunter2}`, problem: "is written out"},
		{server: `url: ` + url + `, oauth: {` + login + `, client_secret: "${secret:other}"}`, problem: `no secret "other"`},
		{server: `command: kb`, tools: `other: [a]`, problem: `no server "other"`},
		{server: `command: kb`, tools: `kb: []`, problem: "chooses no tool"},
	} {
		const role = "servers: [kb], secrets: {s: s}, runner: {exec: [cat]}"
		got, err := company.Parse("company.yaml", fmt.Appendf(nil, "company: {name: Acme}\nservers: {kb: {%s}}\nroles: [{handle: a, %s, tools: {%s}}, {handle: b, %[2]s}]\n", c.server, role, c.tools))
		if err != nil || c.problem != "" {
			if c.problem == "" || !strings.Contains(fmt.Sprint(err), c.problem) {
				t.Errorf("%s: got %v, want %q", c.server, err, c.problem)
			}
			continue
		}
		c.want.Name = "kb"
		if diff := cmp.Diff(c.want, got.Roles[0].Servers[0]); diff != "" || got.Roles[1].Servers[0].Tools != nil {
			t.Errorf("%s: the other role has %q (-want +got):\n%s", c.server, got.Roles[1].Servers[0].Tools, diff)
		}
	}
}
