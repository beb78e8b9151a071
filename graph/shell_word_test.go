package graph_test

import (
	"testing"

	"github.com/seat-tenure/tenure/graph"
)

func TestShellWord(t *testing.T) {
	for name, want := range map[string]string{
		"ticket-7":          `'ticket-7'`,
		`$(id)"`:            `'$(id)"'`,
		"a'$(id)' \\\u00a0": `$'a\047$(id)\047\040\134\302\240'`,
	} {
		if got := graph.ShellWord(name); got != want {
			t.Errorf("%q is quoted as %s, want %s", name, got, want)
		}
	}
}
