package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestCacheIsRead(t *testing.T) {
	const advice = "write one such as 20GB, or remove cache"

	for keys, want := range map[string]string{
		"cache: 20GB":                       "20000000000 bytes",
		"cache: 20 gb":                      "20000000000 bytes",
		"cache: 1.5GiB":                     "1610612736 bytes",
		"cache: 20":                         advice,
		"cache: 0":                          advice,
		"cache: -1GB":                       advice,
		"cache: true":                       advice,
		"cache: false":                      advice,
		"cache: /var/cache":                 advice,
		"cache: 1GB, provider: local":       "1000000000 bytes",
		"cache: 1GB, provider: [host]":      "let the provider keep one",
		"cache: 1GB, env: {GOCACHE: /a}":    "1000000000 bytes",
		"cache: 1GB, env: {JOB_CACHE: /a}":  "remove JOB_CACHE",
		"timeout: 1h, env: {JOB_CACHE: /a}": "has 0 bytes",
	} {
		read, err := company.Parse("f", []byte("company: {name: A}\nroles: [{handle: dev, runner: {sandbox: {}}, sandbox: {command: [a], "+keys+"}}]"))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("has %d bytes", read.Roles[0].Sandbox.Cache)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", keys, got, want)
		}
	}
}
