package company_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func leaseDoc(ttl string) []byte {
	return []byte("company: {name: Acme}\nroles:\n  - {handle: dev, runner: {echo: {}}, lease_ttl: " + ttl + "}\n")
}

func TestLeaseTTLIsBounded(t *testing.T) {
	for ttl, want := range map[string]string{"0s": "too short", "4999ms": "too short", "-6s": "too short", "61m": "longer than any"} {
		if _, err := company.Parse("", leaseDoc(ttl)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", ttl, err, want)
		}
	}
	c, err := company.Parse("", leaseDoc("5s"))
	if err != nil || c.Roles[0].LeaseTTL != 5*time.Second || c.Roster()[0].LeaseTTL != 5000 {
		t.Fatalf("got %+v, %v", c.Roles, err)
	}
	if problems := c.LongLeases(5 * time.Second); problems != nil {
		t.Errorf("the fleet's own TTL is refused: %v", problems)
	}
	if problems := c.LongLeases(3 * time.Second); len(problems) != 1 || problems[0].Path != "roles[0].lease_ttl" {
		t.Errorf("above the fleet's TTL: %v", problems)
	}
}
