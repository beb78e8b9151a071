package compat_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/broker/natstest"
)

var relays = []string{"s1", "s2", "s3", "s4", "s5"}

// relaySite has seats that pass each mail on to a sixth. newer.yaml is the same company with a key of level 2.
func relaySite(t *testing.T) site {
	company := "roles:\n  - {handle: sink, runner: $note}\n"
	for _, seat := range relays {
		company += "  - {handle: " + seat + ", runner: $relay}\n"
	}
	s := newSite(t, company)
	s.write("newer.yaml", strings.Replace(strings.Join(s.lines("company.yaml"), "\n"), "Acme", "Acme, timezone: UTC", 1))
	return s
}

// sendMail sends mail through all nodes in turn, repeating each until it is accepted. stop returns the ids.
func sendMail(t *testing.T, nodes []*node) (stop func() []string) {
	var sent []string
	var sender sync.WaitGroup
	sending, cancel := context.WithCancel(t.Context())
	sender.Go(func() {
		for try := 0; t.Context().Err() == nil; try++ {
			id := fmt.Sprintf("m%05d", len(sent))
			if _, err := nodes[try%len(nodes)].try(t.Context(), current, "send "+relays[len(sent)%len(relays)]+" --id "+id); err == nil {
				if sent = append(sent, id); sending.Err() != nil {
					return
				}
			}
			<-time.After(100 * time.Millisecond)
		}
	})
	t.Cleanup(sender.Wait)
	return func() []string { cancel(); sender.Wait(); return sent }
}

// awaitWork waits until the node has completed another turn.
func (n *node) awaitWork() {
	n.t.Helper()
	before := len(n.logged("msg=turn_completed "))
	eventually(n.t, n.name+" works", func() bool { return len(n.logged("msg=turn_completed ")) > before })
}

// Three nodes that host the log go to this build one at a time, back, and forward again. Then the level rises.
func TestRollingUpgrade(t *testing.T) {
	needBuilds(t)
	s, ports := relaySite(t), natstest.FreePorts(t, 3)
	var nodes []*node
	for i, port := range ports {
		nodes = append(nodes, s.node(fmt.Sprint("n", i), "--stream-replicas", "3", "--coordination-type", "embedded-kv",
			"--stream-cluster-name", "acme", "--stream-cluster-listen", port,
			"--stream-cluster-routes", "nats-route://node:secret@"+strings.Join(ports, ",nats-route://node:secret@")).start(previous))
	}
	for _, n := range nodes {
		n.ready()
	}
	stop := sendMail(t, nodes)
	for _, b := range []build{current, previous, current} {
		for i, n := range nodes {
			n.stop(syscall.SIGTERM).start(b).ready().awaitWork()
			if b == current && i < len(nodes)-1 {
				n.refuses("fleet upgrade", "OLDER_NODE")
				n.refuses("company apply newer.yaml --reason r", "NEEDS_UPGRADE")
				n.do("fleet", "still to upgrade")
			}
		}
	}
	nodes[0].do("fleet upgrade")
	nodes[1].do("company apply newer.yaml --reason r")
	for _, n := range nodes {
		n.awaitWork()
	}

	sent := stop()
	var worked []string
	for _, seat := range append(relays, "sink") {
		eventually(t, "no mail waits for "+seat, func() bool { return nodes[0].do("inbox ls "+seat+" -o jsonl") == "" })
	}
	for _, seat := range relays {
		worked = append(worked, s.lines(seat)...)
	}
	if slices.Sort(worked); !slices.Equal(worked, sent) {
		t.Errorf("%d mails were sent and %d worked on; lost: %q", len(sent), len(worked), missing(sent, worked))
	}
	if relayed := s.lines("sink"); len(relayed) != len(sent) || len(missing(relayed, nil)) != len(sent) {
		t.Errorf("%d mails were sent and %d relayed", len(sent), len(relayed))
	}
	nodes[2].do("audit")
	for _, n := range nodes {
		n.wantNoAlarm("the broker did not answer") // true of a request to a replica that is stopping
	}
	t.Logf("%d mails", len(sent))
}

// An old node keeps no seat, whether it sleeps through the upgrade, starts during it, or starts after it.
func TestOldNodesKeepNoSeat(t *testing.T) {
	needBuilds(t)
	t.Parallel()
	s := relaySite(t)
	flags := []string{"--stream-type", "external", "--stream-urls", natstest.R1(t).Server(0).NodeURL(),
		"--coordination-type", "embedded-kv", "--coordination-lease-ttl-seconds", "6"}
	sleeper := s.node("sleeper", flags...).start(previous).ready()
	sleeper.do("send s1 --wait")
	a := s.node("a", append(flags, "--company", "newer.yaml")...).start(current).ready()
	if len(a.logged("company_file_needs_upgrade.*tenure fleet upgrade")) != 1 || strings.Contains(a.do("company show"), "timezone") {
		t.Error("a start with a file of level 2 must keep the stored revision, and say what to run")
	}
	// While b has its node id, the starter has read the company and cannot claim its presence.
	b := s.node("b", flags...).start(current).ready()
	starter := s.node("starter", append(flags, "--node-id", "b")...).start(previous)
	eventually(t, "the starter waits", func() bool { return len(starter.logged("node_id_in_use")) > 0 })

	a.refuses("fleet upgrade", "by sleeper:")
	sleeper.cmd.Process.Signal(syscall.SIGSTOP)
	a.await("fleet upgrade", "accepted")
	b.stop(syscall.SIGTERM)
	sleeper.cmd.Process.Signal(syscall.SIGCONT)
	for _, id := range []string{"sleeper", "b"} {
		eventually(t, id+" is fenced", func() bool { return len(a.logged("older_node_fenced lease=node:"+id+" ")) > 0 })
	}
	// Both still run, and must not be left a share.
	eventually(t, "a has every seat", func() bool { return strings.Count(a.do("seat ls --node a --state HELD -o jsonl"), "\n") == 6 })
	turns := len(sleeper.logged("turn_started"))
	a.stop(syscall.SIGTERM).start(current).ready().do("company show", "timezone")
	for _, seat := range relays {
		a.do("send " + seat + " --wait")
	}
	if len(sleeper.logged("turn_started")) != turns || len(starter.logged("turn_started")) != 0 {
		t.Error("an old node ran a turn after the upgrade")
	}
	if _, err := sleeper.try(t.Context(), previous, "company apply company.yaml --reason r"); err == nil {
		t.Error("an old node applied a revision")
	}
	late := s.node("late", flags...).start(previous)
	eventually(t, "an old build refuses to start", late.exited)
	if len(late.logged(`"company-applied" version "2" is not known`)) == 0 {
		t.Error("the old build did not say why it does not start")
	}
	a.do("audit")
}
