package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestNetworkIsRead(t *testing.T) {
	for value, want := range map[string]string{
		`none`:  "&{[]}",
		`None`:  "&{[]}",
		`[]`:    "&{[]}",
		`a.com`: "&{[a.com]}",
		`[A.com., "*.b.com:22", "localhost:8080"]`: "&{[a.com *.b.com:22 localhost:8080]}",
	} {
		c, err := company.Parse("f", riskDocument("", "AGENT, sandbox: {command: [sh]}, network: "+value))
		if err != nil {
			t.Fatal(err)
		}
		if r := c.Roles[0]; fmt.Sprint(r.Network) != want || fmt.Sprint(r.Sandbox.Network) != want {
			t.Errorf("%s is read as %v, and for the sandbox as %v", value, r.Network, r.Sandbox.Network)
		}
	}
}

func TestNetworkIsRefused(t *testing.T) {
	for role, want := range map[string]string{
		"kind: human, network: none":           "a human has no programs",
		"MODEL, servers: [web], network: none": "MCP servers and models keep the node's network",
		"AGENT, network: null":                 "roles[0].network",
		"AGENT, network: [a.com, none]":        "network[1]: none is not a host",
		"AGENT, network: ['https://a.com']":    "has no scheme",
		"AGENT, network: off":                  "off is not a host",
		"AGENT, network: ['*']":                "* stands only for the beginning",
	} {
		if _, err := company.Parse("f", riskDocument("", role)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", role, err, want)
		}
	}
}
