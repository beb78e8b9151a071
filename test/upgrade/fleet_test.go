package upgrade_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

var relays = []string{"s1", "s2", "s3", "s4", "s5"}

// relaySite has seats that pass each mail on to a sixth, and further roles. newer.yaml is the same company with one
// more key.
func relaySite(t *testing.T, roles string) site {
	company := "servers: {shop: $shop}\nroles:\n  - {handle: sink, runner: $note}\n"
	for _, seat := range relays {
		company += "  - {handle: " + seat + ", runner: $relay}\n"
	}
	s := newSite(t, company+roles)
	s.write("newer.yaml", strings.Replace(strings.Join(s.lines("company.yaml"), "\n"), "Acme", "Acme, timezone: UTC", 1))
	return s
}

// cluster is three nodes that host the log.
type cluster struct {
	site
	nodes []*node
	asked atomic.Uint32
}

func (s site) cluster(b build, flags ...string) *cluster {
	c, ports := &cluster{site: s}, natstest.FreePorts(s.t, 3)
	for i, port := range ports {
		n := s.node(fmt.Sprint("n", i), "--stream-replicas", "3", "--coordination-type", "embedded-kv",
			"--stream-cluster-name", "acme", "--stream-cluster-listen", port,
			"--stream-cluster-routes", "nats-route://node:secret@"+strings.Join(ports, ",nats-route://node:secret@"))
		if levels[b] >= level.Three {
			n.withHooks()
		}
		n.flags = append(n.flags, flags...)
		c.nodes = append(c.nodes, n.start(b))
	}
	for _, n := range c.nodes {
		n.ready()
	}
	return c
}

// insist tries a command on one node after another until it succeeds. Any goroutine may call it.
func (c *cluster) insist(command string) (out string) {
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	err := poll.For(ctx, patience, 100*time.Millisecond, func() (err error) {
		out, err = c.nodes[int(c.asked.Add(1))%len(c.nodes)].try(ctx, current, command)
		return err
	})
	if err != nil {
		c.t.Errorf("no node accepts the command: %v", err)
		return ""
	}
	return out
}

// meanwhile calls step with 0, 1 and so on, until stop is called or the test has failed.
func (c *cluster) meanwhile(every time.Duration, step func(int)) (stop func()) {
	var worker sync.WaitGroup
	ctx, cancel := context.WithCancel(c.t.Context())
	worker.Go(func() {
		for i := 0; ctx.Err() == nil && !c.t.Failed(); i++ {
			step(i)
			<-time.After(every)
		}
	})
	c.t.Cleanup(worker.Wait)
	return func() { cancel(); worker.Wait() }
}

// sendMail sends mail to the relays until finish is called, which checks that each was worked on and relayed once.
func (c *cluster) sendMail() (finish func()) {
	var sent []string
	stop := c.meanwhile(100*time.Millisecond, func(i int) {
		sent = append(sent, fmt.Sprintf("m%05d", i))
		c.insist("send " + relays[i%len(relays)] + " --id " + sent[i])
	})
	return func() {
		stop()
		for _, seat := range append(relays, "sink") {
			eventually(c.t, "no mail waits for "+seat, func() bool { return c.nodes[0].do("inbox ls "+seat+" -o jsonl") == "" })
		}
		var worked []string
		for _, seat := range relays {
			worked = append(worked, c.lines(seat)...)
		}
		wantOnce(c.t, "mail", worked, sent)
		if relayed := c.lines("sink"); len(relayed) != len(sent) || len(missing(relayed, nil)) != len(sent) {
			c.t.Errorf("%d mails were sent and %d relayed", len(sent), len(relayed))
		}
		c.t.Logf("%d mails", len(sent))
	}
}

// roll takes one node after another to a build. While the builds differ, it calls mixed with a node of this one.
func (c *cluster) roll(to build, mixed func(*node)) {
	levelsDiffer := to.belowCurrent() || c.nodes[0].build.belowCurrent()

	for i, n := range c.nodes {
		n.stop(syscall.SIGTERM).start(to).ready().awaitWork()
		if i == len(c.nodes)-1 {
			break
		}
		if to != current {
			n = c.nodes[i+1]
		}
		if levelsDiffer {
			n.refuses("fleet upgrade", "OLDER_NODE")
			n.do("fleet", "still to upgrade")
		}
		mixed(n)
	}
}

// upgrade raises the level, applies a file that needs that, and waits until every node has worked since.
func (c *cluster) upgrade(file string) {
	c.nodes[0].do("fleet upgrade")
	c.nodes[1].do("company apply " + file + " --reason r")
	for _, n := range c.nodes {
		n.awaitWork()
		n.do("fleet -o json", fmt.Sprint("\n  \"level\": ", levels[current]))
	}
}

func (c *cluster) wantLegalHistory() {
	c.nodes[2].do("audit")
	for _, n := range c.nodes {
		// The first is true of a request to a replica that is stopping. 630c4d3c may log the second when a
		// handoff ends while its target starts the seat's server.
		n.wantNoAlarm("the broker did not answer", "could not be started: context canceled")
	}
}

// awaitWork waits until the node has completed another turn. A test that has failed sends no more work, so it ends here
// without blaming the node.
func (n *node) awaitWork() {
	n.t.Helper()
	before := len(n.logged("msg=turn_completed "))
	eventually(n.t, n.name+" works", func() bool { return n.t.Failed() || len(n.logged("msg=turn_completed ")) > before })

	if n.t.Failed() {
		n.t.FailNow()
	}
}

// Three nodes go to this build one at a time under mail, back, and forward again. They have come to the newest release from the one
// before, and nobody has run `tenure fleet upgrade`. So the first node of this build raises the level beside the two others.
func TestRollingUpgradeUnderMail(t *testing.T) {
	needBuilds(t)

	c := relaySite(t, "").cluster(sixth)
	for _, n := range c.nodes {
		n.stop(syscall.SIGTERM).start(newestRelease).ready()
	}
	c.nodes[0].do("fleet -o json", fmt.Sprint("\n  \"level\": ", levels[sixth]))

	finishMail := c.sendMail()
	for _, b := range []build{current, newestRelease, current} {
		c.roll(b, func(*node) { c.nodes[2].await("fleet -o json", fmt.Sprint("\n  \"level\": ", level.Floor)) })
	}
	c.upgrade("newer.yaml")
	finishMail()
	c.wantWitnessAtWork()
	c.wantLegalHistory()
}

// wantWitnessAtWork kills a node that has run since before the level was raised. Its leases are claimed on its witness's word.
func (c *cluster) wantWitnessAtWork() {
	killed := c.nodes[0].stop(syscall.SIGKILL)
	for _, seat := range relays {
		c.insist("send " + seat + " --id witnessed --wait=2m")
	}

	eventually(c.t, "a claim rests on the end of "+killed.name, func() bool {
		history, _ := c.nodes[1].try(c.t.Context(), current, "event export")
		return claimAfterEnd.MatchString(history)
	})
	killed.start(current).ready()
}

var claimAfterEnd = regexp.MustCompile(`"over":\{[^}]*"ended":`)
