package company_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func withAccess(keys string) []byte {
	return []byte("company: {name: Acme}\nroles:\n  - {handle: ada, " + keys + "}\n  - {handle: support, runner: {echo: {}}}\n")
}

func TestAccess(t *testing.T) {
	for keys, want := range map[string]identity.Principal{
		"kind: human":                                    {},
		"runner: {echo: {}}":                             {},
		"kind: human, access: admin":                     identity.OfPerson("ada", identity.Admin),
		"kind: human, access: decide, seats: support":    identity.OfPerson("ada", identity.Decide).LimitedTo("support"),
		"kind: human, access: operate, seats: [support]": identity.OfPerson("ada", identity.Operate).LimitedTo("support"),
	} {
		c, err := company.Parse("", withAccess(keys))
		if got, ok := c.Principal("ada"); err != nil || got != want || ok != want.Authenticated {
			t.Errorf("%s: got %+v, %t, %v", keys, got, ok, err)
		}
		if err := company.CheckLevel(withAccess(keys), 2); (err != nil) != want.Authenticated {
			t.Errorf("%s at level 2: %v", keys, err)
		}
	}
	for keys, want := range map[string]string{
		"kind: human, access: send":                    "write decide, read",
		"kind: human, access: none":                    "write decide, read",
		"kind: human, seats: [support]":                "the role has none",
		"kind: human, access: admin, seats: [support]": "cannot limit an admin",
		"kind: human, access: read, seats: []":         "is empty",
		"kind: human, access: read, seats: ":           "seats",
		"kind: human, access: read, seats: [suport]":   "write support",
		"kind: human, access: read, seats: [ada]":      "has no seat",
		"runner: {echo: {}}, access: read":             "only for humans",
	} {
		if _, err := company.Parse("", withAccess(keys)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", keys, err, want)
		}
	}
}
