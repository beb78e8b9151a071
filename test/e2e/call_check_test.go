package e2e_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// rulesCompany has a seat with rules, one that lacks a bound argument, one that has it, and one that no node runs.
const rulesCompany = `company: {name: Acme}
servers:
  shop: {command: [%q, test-shop, %[2]q]}
roles:
  - handle: clerk
    runner: &agent {exec: [sh, -c, %[3]q, agent, %[2]q]}
    servers: [shop]
    rules: &rules
      - {tool: shop__order, when: "args.what.contains('gold')", then: deny, reason: No gold.}
      - {tool: shop__order, when: "args.what.startsWith('buy')", then: require_approval}
      - {tool: shop__order, total: {month: 1000}, then: require_approval}
    approval_titles: {shop__order: "Order {what}"}
  - {handle: lacking, runner: *agent, servers: [shop], bind: {"shop__*": {customer: requester.user}}}
  - {handle: bound, runner: *agent, servers: [shop], approve: [shop__order], bind: {shop__order: {what: requester.sender}}}
  - {handle: away, runner: *agent, servers: [shop], rules: *rules, placement: {node: nowhere}}
`

// TestRulesAtTheCommandLine: people can try the rules, see which one asked, and change a call within them.
func TestRulesAtTheCommandLine(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := startNode(t, fleetNode(t, "a", externalBroker(t), fileOf(t, "company.yaml", fmt.Sprintf(rulesCompany, os.Args[0], dir, jobAgent)))...)
	p.awaitHeld(0, 3, fleetLimit)
	// says runs a command, whose words have no spaces, until it has that output.
	says := func(line, pattern string) {
		t.Helper()
		p.awaitOutput(t, exitcode.Fine, "(?s)"+pattern, strings.Fields(line)...)
	}
	refuses := func(line, pattern string) {
		t.Helper()
		if _, said, code := p.tenure(strings.Fields(line)...); code == exitcode.Fine || !regexp.MustCompile(pattern).MatchString(said) {
			t.Errorf("tenure %s: exit code %d: %s; want %s", line, code, said, pattern)
		}
	}

	says(`call check clerk shop__order --args {"what":"ink"}`, `ALLOW.*0 of 1000 is used`)
	says(`call check clerk shop__order --args {"what":"gold"}`, `DENY.*rules\[0\].*No gold`)
	says(`call check clerk shop__odrer`, `NOT_OFFERED`)
	says(`call check lacking shop__order --user 42`, `NOT_OFFERED.*customer`)
	says(`call check bound shop__order --sender kim --args {"What":"x"}`, `REQUIRE_APPROVAL.*approve.*{"what":"kim"}`)
	says(`call check away shop__order --args {"what":"ink"} -o jsonl`, `"verdict":"UNKNOWN".*"counted":null.*"holderAnswered":false`)
	if _, said, _ := p.tenure("call", "check", "bound", "shop__order"); !strings.Contains(said, "from --user") {
		t.Errorf("without a requester, call check says %q", said)
	}
	refuses(`call check clerk order`, `rules cover only`)
	refuses(`call check clerk shop__order --args [1]`, `JSON object`)
	says(`seat show lacking`, `withheld +shop__order, which lacks the bound argument customer`)
	says(`seat show lacking -o jsonl`, `"withheldTools":\[{"tool":"shop__order","argument":"customer"}\]`)

	id := p.suspend("buyA").ID
	says(`job ls`, `WAITING.*Order buyA`)
	says(`job show `+id, `title +Order buyA.*rule +rules\[1\]`)
	says(`turn show clerk buyA`, `rule +\S* ?rules\[1\]`)
	refuses(`job approve `+id+` --set what=gold`, `No gold.*DENIED`)
	refuses(`job approve `+id+` --set wath=ink`, `no argument "wath"`)
	says(`job approve `+id+` --set what=12`, `accepted`)
	p.jobEnd(id)
	says(`job show `+id, `title +Order 12.*arguments +{"what":"12"}.*requested +{"what":"buyA"}`)
	says(`turn explain clerk buyA`, `changed from .*buyA`)

	p.must(nil, "send", "bound", "--id", "buyB", "--from", "chat:kim", "--wait")
	var list struct{ Jobs []apiJob }
	p.must(&list, "job", "ls", "--seat", "bound", "-o", "json")
	says(`job show `+list.Jobs[0].ID, `requester +not verified.*chat:kim`)
	refuses(`job approve `+list.Jobs[0].ID+` --set what=chat:lee`, `own value may be in what.*DENIED`)
	if got := read(t, dir+"/orders"); got != "12\n" {
		t.Errorf("the shop has the orders %q", got)
	}
}
