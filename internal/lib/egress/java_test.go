package egress_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/egress"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestJavaGetsTheProxyAndKeepsTheRolesOptions(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "http://node:hush@127.0.0.1:1")
	t.Setenv("JAVA_TOOL_OPTIONS", "-Dhttps.proxyPassword=hush")
	const begins = "JAVA_TOOL_OPTIONS=-Dhttp.proxyHost=127.0.0.1 -Dhttp.proxyPort=3129 -Dhttps.proxyHost=127.0.0.1 -Dhttps.proxyPort=3129 "

	for ends, env := range map[string][]string{
		"=true":                  nil,
		"=true -Xmx1g -Da='b c'": {"JAVA_TOOL_OPTIONS=-Xmx2g", "JAVA_TOOL_OPTIONS=-Xmx1g -Da='b c'"},
	} {
		p, _ := egress.New([]string{"localhost:3128"}, nil, nil)
		program := subprocess.Program{Env: env}
		p.Connect(t.Context(), &program)

		got := program.Env[len(program.Env)-1]
		if !strings.HasPrefix(got, begins) || !strings.HasSuffix(got, ends) || strings.Contains(got, "hush") {
			t.Errorf("with %q: got %s", env, got)
		}
	}
}
