package company_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestCallsAtOnce(t *testing.T) {
	const url, program = `url: "http://127.0.0.1:1/mcp"`, "command: [shop]"
	document := func(server, role string) []byte {
		return fmt.Appendf(nil, "company: {name: Acme}\nservers: {shop: {%s}}\nroles: [{handle: dev, runner: {exec: [sh]}, servers: [shop]%s}]", server, role)
	}
	for _, c := range []struct {
		server, role string
		want         int // 0: refused
	}{
		{url, "", 8}, {url, ", concurrency: 3", 8}, {url, ", concurrency: 40", 40}, {url, ", concurrency: 1000", 256},
		{program, ", concurrency: 40", 8}, {url + ", calls: 2", ", concurrency: 40", 2}, {program + ", calls: 256", "", 256},
		{url + ", calls: 257", "", 0}, {url + ", calls: 0", "", 0},
	} {
		got := 0
		if parsed, err := company.Parse("", document(c.server, c.role)); err == nil {
			got = parsed.Roles[0].Servers[0].CallsAtOnce(parsed.Roles[0])
		}
		if got != c.want {
			t.Errorf("%s%s: got %d, want %d", c.server, c.role, got, c.want)
		}
	}
}
