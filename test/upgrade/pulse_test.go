package upgrade_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

// shortLeased are seats with a lease_ttl. A busy machine can make their turns run twice, so only their completions are counted.
var shortLeased = []string{"q1", "q2", "q3", "program"}

const shortLeasedRoles = `  - {handle: q1, runner: {echo: {}}, lease_ttl: 6s}
  - {handle: q2, runner: {echo: {}}, lease_ttl: 6s}
  - {handle: q3, runner: {echo: {}}, lease_ttl: 10s}
  - {handle: program, runner: $note, lease_ttl: 6s}
`

var completedShort = regexp.MustCompile(`"event_id":"(short-\d+)","event_ids":[^}]*"outcome":"done"`)

// A fleet of 0.6.0 with short leases rolls to this build under mail. Once the level is raised, those seats become quick by
// themselves, and the others stay patient.
func TestShortLeasesBecomeQuick(t *testing.T) {
	needBuilds(t)

	c := relaySite(t, shortLeasedRoles).cluster(seventh)
	c.insist("send q1 --wait")
	c.nodes[0].await("event export", `"ttl_ms":6000,`)

	finishMail := c.sendMail()
	var sent []string
	stop := c.meanwhile(100*time.Millisecond, func(i int) {
		sent = append(sent, fmt.Sprint("short-", i))
		c.insist("send " + shortLeased[i%len(shortLeased)] + " --id " + sent[i])
	})
	c.roll(current, func(*node) {
		for _, seat := range shortLeased {
			c.insist("send " + seat + " --wait")
		}
	})
	if history := c.insist("event export"); strings.Contains(history, `"pulse-`) {
		t.Error("a node has a pulse before the level is raised")
	}

	const quick = "its tenure is quick"
	c.nodes[0].do("fleet upgrade")
	for _, seat := range shortLeased {
		c.nodes[0].await("seat explain "+seat, quick)
	}
	for _, n := range c.nodes {
		n.awaitWork()
	}
	for _, seat := range relays {
		if why := c.insist("seat explain " + seat); strings.Contains(why, quick) {
			t.Errorf("a program without lease_ttl is quick:\n%s", why)
		}
	}

	stop()
	finishMail()
	awaitOnce(t, "completions", func() (ids []string) {
		for _, m := range completedShort.FindAllStringSubmatch(c.insist("event export"), -1) {
			ids = append(ids, m[1])
		}
		return ids
	}, sent)
	c.nodes[2].do("audit")
}
