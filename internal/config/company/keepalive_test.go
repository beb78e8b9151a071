package company_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestKeepAlive(t *testing.T) {
	for runner, want := range map[string]string{
		"exec: [a], keep_alive: 5m":   "5m0s",
		"exec: [a], keep_alive: 0s":   "0s",
		"exec: [a], keep_alive: -1s":  "between 0s and 24h",
		"exec: [a], keep_alive: 25h":  "between 0s and 24h",
		"exec: [a], keep_alive: true": "not a duration",
		"echo: {}, keep_alive: 5m":    "only for exec",
	} {
		c, err := company.Parse("company.yaml", []byte("company: {name: Acme}\nroles: [{handle: a, runner: {"+runner+"}}]"))
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && c.Roles[0].Runner.Exec.KeepAlive.String() != want {
			t.Errorf("%s: got %+v, %v; want %s", runner, c.Roles, err, want)
		}
	}
}
