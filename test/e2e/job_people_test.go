package e2e_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func TestJobNamesItsCustomerAndIsListedForDeputies(t *testing.T) {
	t.Parallel()
	company := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
roles:
  - {handle: ada, kind: human}
  - {handle: bob, kind: human}
  - {handle: eve, kind: human}
  - {handle: clerk, runner: {exec: [sh, -c, %q, agent, %q]}, supervisor: ada, deputies: [bob]}
`, jobAgent, t.TempDir()))
	node := startNode(t, fleetNode(t, "a", externalBroker(t), company)...)
	node.awaitHeld(0, 1, fleetLimit)
	node.must(nil, "send", "clerk", "--id", "ask", "--from", "chat:mia", "--data", `{"text":"It broke.\u001b[2J"}`)
	var list struct{ Jobs []apiJob }
	fleettest.Eventually(t, time.Minute, "the deputy has the job", func() bool {
		node.must(&list, "job", "ls", "--for", "bob", "-o", "json")
		return len(list.Jobs) == 1
	})
	id := list.Jobs[0].ID
	if got := node.must(nil, "job", "ls", "--for", "eve"); strings.Contains(got, id) {
		t.Errorf("eve is no deputy, and has:\n%s", got)
	}
	var got string
	fleettest.Eventually(t, time.Minute, "the turn's record has the message", func() bool {
		got = node.must(nil, "job", "show", id)
		return strings.Contains(got, "It broke")
	})
	if !regexp.MustCompile(`(?s)\nsender +chat:mia\n.*message +"It broke`).MatchString(got) || strings.Contains(got, "\x1b") {
		t.Errorf("job show prints:\n%q", got)
	}
}
