package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func TestTwoEmptiedServersStayOut(t *testing.T) {
	t.Parallel()
	servers, file := newLogServers(t, 3), filepath.Join(t.TempDir(), "backup")
	nodes := servers.start(t, "--company", echoFile(t, 1))
	survivor, emptied := nodes[2], servers[:2]
	survivor.awaitReady()
	survivor.must(nil, "backup", "create", "--file", file)
	killEach(nodes[:2])
	for _, flags := range emptied {
		if err := os.RemoveAll(flags[1]); err != nil {
			t.Fatal(err)
		}
	}
	wantExits(t, emptied.restore(t, file), 1, `still on server n2; stop its node.*do not start the nodes of the emptied servers \(NOT_EMPTY\)`)

	// The first waits, since the silent server may have the log.
	started := emptied[:1].launch(t, "run")
	fleettest.Eventually(t, time.Minute, "server ls shows that the first is empty", func() bool {
		out, _, _ := survivor.tenure("server", "ls")
		return regexp.MustCompile(`n0 +yes +no\b`).MatchString(out) && !regexp.MustCompile(`n2 +yes +no\b`).MatchString(out)
	})
	started = append(started, emptied[1:].launch(t, "run")...)
	fleettest.Eventually(t, time.Minute, "an emptied server refuses to start", func() bool {
		return slices.ContainsFunc(started, func(p *running) bool {
			return p.Log.Count("it is on n2, and the data directories of n0, n1 are empty") > 0
		})
	})
}

func TestRestoredFleetSaysThatItWaits(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "backup")
	p := newLogServers(t, 1).start(t, "--company", fileOf(t, "company.yaml", string(fleettest.Echoes(1, ""))))[0]
	p.must(nil, "send", "s000", "--wait")
	p.must(nil, "backup", "create", "--file", file)
	p.Kill()

	target := logServers{append(newLogServers(t, 1)[0], "--coordination-lease-ttl-seconds", "300")}
	restores := target.restore(t, file)
	wantExits(t, restores, 0, "seats wait about 5m0s")
	wantExits(t, restores, 0, "may not be ready")
	p = target.start(t)[0]
	p.await(time.Minute, "msg=restored_seats_waiting .*wait=5m0s")
	fleettest.Eventually(t, time.Minute, "seat explain names the wait", func() bool {
		out, _, _ := p.tenure("seat", "explain", "s000")
		return strings.Contains(out, "waits for that lease to lapse, about 5m0s")
	})
	// As the restore's note says, the node accepts mail while it is not ready.
	fleettest.Eventually(t, time.Minute, "the node is not ready", func() bool { return !p.ready() })
	p.must(nil, "send", "s000")
}
