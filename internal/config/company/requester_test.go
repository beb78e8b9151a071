package company_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestAServerThatIsToldUsesTheRequester(t *testing.T) {
	const doc = `{company: {name: Acme}, servers: {s: {command: [s]%s}}, roles: [{handle: a, runner: {exec: [a]}, servers: [s]}]}`
	for keys, want := range map[string]bool{"": false, ", pass_requester: false": false, ", pass_requester: true": true} {
		c, err := company.Parse("company.yaml", fmt.Appendf(nil, doc, keys))
		if err != nil || c.UsesRequester() != want {
			t.Errorf("with %q: got %t, %v", keys, c.UsesRequester(), err)
		}
	}
}
