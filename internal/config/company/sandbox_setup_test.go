package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestSetupIsRead(t *testing.T) {
	for keys, want := range map[string]string{
		`setup: [make, deps]`:               `["make" "deps"]`,
		`setup: ./scripts/setup.sh`:         `["./scripts/setup.sh"]`,
		`setup: [sh, -c, "npm ci && make"]`: `["sh" "-c" "npm ci && make"]`,
		`setup: ["/opt/our tools/setup"]`:   `["/opt/our tools/setup"]`,
		`setup: npm ci`:                     `write [npm, ci]`,
		`setup: [npm ci]`:                   `write [npm, ci]`,
		`setup: [npm ci, npm run build]`:    `write [sh, -c, "the command line"]`,
		`setup: npm ci && make`:             `write [sh, -c, "the command line"]`,
		`setup: "npm ci\nmake"`:             `write [sh, -c, "the command line"]`,
		`setup: []`:                         `names no program`,
		`setup: [make], provider: [cloud]`:  `is only for local sandboxes`,
	} {
		read, err := company.Parse("f", []byte("company: {name: A}\nroles: [{handle: dev, runner: {sandbox: {}}, sandbox: {command: [a], "+keys+"}}]"))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%q", read.Roles[0].Sandbox.Setup)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", keys, got, want)
		}
	}
}
