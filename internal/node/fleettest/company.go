package fleettest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Echoes is a company of n seats that echo, named s000 and on; label, unless
// empty, is what a node must have to run them.
func Echoes(n int, label string) []byte {
	var b strings.Builder
	b.WriteString("company: {name: Acme}\nroles:\n")
	for i := range n {
		where := ""
		if label != "" {
			where = fmt.Sprintf(", placement: {labels: {%s}}", label)
		}
		fmt.Fprintf(&b, "  - {handle: s%03d, title: Clerk, kind: agent%s, runner: {echo: {}}}\n", i, where)
	}
	return []byte(b.String())
}

// SeatName is the handle of seat i of Echoes.
func SeatName(i int) string { return fmt.Sprintf("s%03d", i) }

// Gated is a company whose seat "worker" waits at a gate in each turn, beside
// the seat "sink" that echoes.
func Gated(t *testing.T, behaviour, dir string) string {
	t.Helper()
	doc := fmt.Sprintf(`company: {name: Acme}
roles:
  - {handle: worker, title: Worker, runner: {exec: [%q, test-agent, %s, %q]}}
  - {handle: sink, title: Sink, runner: {echo: {}}}
`, os.Args[0], behaviour, dir)
	path := filepath.Join(t.TempDir(), "company.yaml")
	if err := os.WriteFile(path, []byte(doc), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
