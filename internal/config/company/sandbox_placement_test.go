package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestKeysOfPlacedSandboxes(t *testing.T) {
	const role = "runner: {sandbox: {}}, sandbox: {command: [a], "
	for keys, want := range map[string]string{
		role + "placement: Any, retries: 10}":    "<nil>",
		role + "placement: {labels: {zone: a}}}": "<nil>",
		role + "placement: all}":                 "is neither any nor a map",
		role + "placement: any, provider: [p]}":  "remove placement or provider",
		role + "retries: -1}":                    "from 0 to 10",
		role + "}, concurrency: 501":             "500 jobs",
		role + "}, approve: [send]":              "a sandbox runner calls no tools",

		"runner: {sandbox: {}}":                                       "beside runner",
		"runner: {sandbox: {command: [a]}}":                           "move this key",
		"runner: {sandbox: {}, timeout: 1h}, sandbox: {command: [a]}": "move it into the role's sandbox",
	} {
		_, err := company.Parse("company.yaml", []byte("company: {name: A}\nroles: [{handle: dev, "+keys+"}]"))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", keys, err, want)
		}
	}
}
