package company_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func failoverDoc(keys string) []byte {
	return []byte("company: {name: Acme}\nroles:\n  - {handle: dev, " + keys + "}\n")
}

func TestWhichRolesAreQuick(t *testing.T) {
	for keys, want := range map[string]bool{
		`runner: {echo: {}}`:                                        true,
		`runner: {model: {prompt: Sell.}}`:                          true,
		`runner: {exec: [agent]}`:                                   false,
		`runner: {acp: [agent], prompt: Code.}`:                     false,
		`runner: {service: {url: "ws://127.0.0.1:9"}}`:              false,
		`kind: human`:                                               false,
		`runner: {exec: [agent]}, failover: quick`:                  true,
		`runner: {exec: [agent]}, lease_ttl: 6s`:                    true,
		`runner: {model: {prompt: Sell.}}, failover: patient`:       false,
		`runner: {exec: [agent]}, lease_ttl: 6s, failover: patient`: false,
	} {
		c, err := company.Parse("", failoverDoc(keys))
		if err != nil {
			t.Errorf("%s: %v", keys, err)
			continue
		}
		if got := c.Roles[0].Quick; got != want {
			t.Errorf("%s: quick = %v, want %v", keys, got, want)
		}
	}
}

func TestBadFailoverIsRefused(t *testing.T) {
	for keys, want := range map[string]string{
		`runner: {echo: {}}, failover: fast`:    "write quick for about two seconds",
		`runner: {echo: {}}, failover: 2s`:      "write quick for about two seconds",
		`runner: {echo: {}}, failover: [quick]`: "roles[0].failover",
		`kind: human, failover: quick`:          "a human holds no seat",
		`runner: {echo: {}}, lease_ttl: 0s`:     "between 5s and 1h",
		`runner: {echo: {}}, lease_ttl: 4999ms`: "between 5s and 1h",
		`runner: {echo: {}}, lease_ttl: -6s`:    "between 5s and 1h",
		`runner: {echo: {}}, lease_ttl: 61m`:    "between 5s and 1h",
	} {
		if _, err := company.Parse("", failoverDoc(keys)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

// Nodes of release 0.6.0 read a role's lease_ttl from the roster.
func TestLeaseTTLReachesTheRoleAndTheRoster(t *testing.T) {
	c, err := company.Parse("", failoverDoc("runner: {echo: {}}, lease_ttl: 5s"))
	if err != nil || c.Roles[0].LeaseTTL != 5*time.Second || c.Roster()[0].LeaseTTL != 5000 {
		t.Errorf("got %+v, %v", c.Roles, err)
	}
}

func TestFailoverNeedsLevelSeven(t *testing.T) {
	doc := failoverDoc("runner: {echo: {}}, failover: patient")
	if err := company.CheckLevel(doc, level.Seven-1); err == nil || !strings.Contains(err.Error(), "failover") {
		t.Errorf("at level 6: %v", err)
	}
	if err := company.CheckLevel(doc, level.Seven); err != nil {
		t.Errorf("at level 7: %v", err)
	}
}
