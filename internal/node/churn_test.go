package node_test

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

var turnLine = regexp.MustCompile(`msg=turn_started seat=(\S+) epoch=(\d+) `)

// turnsWithin requires that each turn that was logged as started was started
// while its tenure stood, and returns how many there were.
func turnsWithin(t *testing.T, tenures map[string][]*fleettest.Tenure, logs ...*fleettest.Log) (n int) {
	t.Helper()
	for _, log := range logs {
		lines, _ := log.From(0)
		for _, line := range lines {
			m := turnLine.FindStringSubmatch(line)
			if m == nil {
				continue
			}
			n++
			epoch, _ := strconv.Atoi(m[2])
			known := tenures[m[1]]
			if epoch < 1 || epoch > len(known) {
				t.Errorf("VIOLATION: a turn outside any tenure: %s", line)
				continue
			}
			span, at := known[epoch-1], fleettest.TimeOf(t, line)
			// The log's times are cut to milliseconds.
			if at.Before(span.Claimed.Truncate(time.Millisecond)) || !span.Superseded.IsZero() && at.After(span.Superseded) {
				t.Errorf("VIOLATION: a turn outside its tenure, which was claimed at %v and superseded at %v: %s", span.Claimed, span.Superseded, line)
			}
		}
	}
	return n
}

// TestCase36NodesComeAndGo: a node is started and killed every few seconds, and
// the network of another is cut and healed at random, while mail flows to 60
// seats. Over all events no two tenures of a seat overlap, and no turn was started
// outside its tenure; every mail is answered once; at the end the two that are
// left hold all seats (case 36).
func TestCase36NodesComeAndGo(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const ttl, seats = nodeconfig.MinTTLSeconds * time.Second, 60
		f := seattest.New(t, ttl)
		often := func(g *node.Given) { g.Config.Seat.SweepInterval = time.Second }
		steady, shaky := boot(t, f, "steady", fleettest.Echoes(seats, ""), often), boot(t, f, "shaky", nil, often)
		nodes := []*hosted{steady, shaky}
		fleettest.Eventually(t, time.Minute, "all seats are held", func() bool { return admitting(nodes) == seats })
		flow := steady.flow(t, seats, 50*time.Millisecond)
		logs := []*fleettest.Log{steady.logs, shaky.logs}

		over := time.Now().Add(time.Duration(fleettest.Times(8, 600)) * time.Second)
		for time.Now().Before(over) {
			comet := boot(t, f, "comet", nil, often)
			logs = append(logs, comet.logs)
			f.Advance(time.Duration(1000+rand.IntN(2000)) * time.Millisecond)
			cutOff(nodes[1:], true)
			f.Advance(time.Duration(rand.IntN(4000)) * time.Millisecond)
			comet.twin.Kill()
			cutOff(nodes[1:], false)
			f.Advance(time.Duration(rand.IntN(1000)) * time.Millisecond)
		}
		fleettest.Eventually(t, 3*time.Minute, "the two that are left hold all seats", func() bool { return admitting(nodes) == seats })
		flow.answered(t, steady, time.Minute)
		tenures, overlaps := fleettest.Tenures(f.History(events.StreamFleet), ttl)
		for _, overlap := range overlaps {
			t.Errorf("VIOLATION: %s", overlap)
		}
		claimed := 0
		for _, known := range tenures {
			claimed += len(known)
		}
		n := turnsWithin(t, tenures, logs...)
		t.Logf("%d tenures of %d seats, %d turns on %d mails, %d nodes killed", claimed, len(tenures), n, len(flow.sent), len(logs)-2)
		if n < len(flow.sent) {
			t.Errorf("%d turns were started on %d mails", n, len(flow.sent))
		}
		fleettest.Audit(t, steady.client(t))
	})
}
