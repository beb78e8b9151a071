package company_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestConcurrency(t *testing.T) {
	const kept = "runner: {exec: [run], keep_alive: 1m"
	for role, want := range map[string]any{
		kept + "}":                 1,
		kept + "}, concurrency: 1": 1,
		kept + ", multiplex: true}, concurrency: 1000": 1000,
		"runner: {exec: [run], multiplex: false}":      1,
		kept + "}, concurrency: 0":                     "is outside 1 to 1000",
		kept + "}, concurrency: 1001":                  "is outside 1 to 1000",
		kept + "}, concurrency: many":                  "concurrency",
		"kind: human, concurrency: 2":                  "a human has no turns",
		"runner: {exec: [run], multiplex: true}":       "add keep_alive",
		kept + ", concurrency: 2}":                     "move it out of runner",
		kept + "}, multiplex: true":                    "move it into runner",
		"runner: {echo: {}, multiplex: true}":          "is only for exec runners",
	} {
		c, err := company.Parse("company.yaml", []byte("company: {name: Acme}\nroles: [{handle: dev, "+role+"}]\n"))
		switch want := want.(type) {
		case int:
			if err != nil || c.Roles[0].MaxTurns() != want || c.Roles[0].Runner.Exec.Multiplex != strings.Contains(role, "multiplex: true") {
				t.Errorf("%s: %+v, %v", role, c.Roles, err)
			}
		case string:
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", role, err, want)
			}
		}
	}
}

func TestASharedDirIsWarnedOf(t *testing.T) {
	const role = "company: {name: Acme}\nroles: [{handle: dev, runner: {exec: [run]}, dir: /srv/work, concurrency: "
	expectWarning(t, []byte(role+"2}]\n"), "the same dir")
	expectWarning(t, []byte(role+"1}]\n"), "")
}
