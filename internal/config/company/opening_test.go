package company_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestOpening(t *testing.T) {
	for role, want := range map[string]any{
		"runner: {exec: [run]}":                                      false,
		"runner: {exec: [run], opening: true}":                       false,
		"runner: {exec: [run], opening: false}":                      true,
		`runner: {service: {url: "ws://localhost"}, opening: false}`: true,
		"runner: {exec: [run], opening: little}":                     "opening",
		"runner: {exec: [run]}, opening: false":                      "move it into runner",
		"runner: {exec: [run]}, memory: {opening: false}":            "move it into runner",
		`runner: {service: {url: "ws://localhost", opening: false}}`: "into runner",
		"runner: {model: {prompt: p}, opening: false}":               "is only for exec and service runners",
		"runner: {agent: codex, prompt: p, opening: false}":          "is only for exec and service runners",
	} {
		c, err := company.Parse("company.yaml", []byte("company: {name: Acme}\nroles: [{handle: dev, "+role+"}]\n"))
		switch want := want.(type) {
		case bool:
			if err != nil || c.Roles[0].Runner.NoOpening != want {
				t.Errorf("%s: %+v, %v", role, c.Roles, err)
			}
		case string:
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", role, err, want)
			}
		}
	}
}
