package e2e_test

import (
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestCase7StoppedAndResumed: a process stopped for one and a half TTLs, or for three, does the same
// each time it is resumed: it is not ended by its watchdog, admits nothing under
// the old tenure, and goes on with a new one (case 7, X1, X3).
func TestCase7StoppedAndResumed(t *testing.T) {
	t.Parallel()
	const ttl = nodeconfig.MinTTLSeconds * time.Second
	dir, url := fleettest.AgentDir(t), externalBroker(t)
	p := startFleetNode(t, "a", url, fleettest.Gated(t, "gate", dir), shortLease...)
	p.awaitHeld(0, 2, 30*time.Second)
	for i := range fleettest.Depth(1, 2, 10) {
		mark := p.mark()
		p.Signal(syscall.SIGSTOP)
		<-time.After([]time.Duration{ttl * 3 / 2, 3 * ttl}[i%2])
		p.Signal(syscall.SIGCONT)
		p.awaitHeld(mark, 2, 30*time.Second)
		fresh, _ := p.Log.From(mark)
		text := strings.Join(fresh, "\n")
		for _, seat := range []string{"worker", "sink"} {
			gone := regexp.MustCompile(`msg=seat_detached .*seat=` + seat + ` .*reason=(ttl_grace|renew_refused|pulse_lost)`).FindStringIndex(text)
			again := regexp.MustCompile(`msg=seat_attached .*seat=` + seat + ` `).FindStringIndex(text)
			if gone == nil || again == nil || gone[0] > again[0] {
				t.Errorf("resumed, it did not give %s up before it took it again:\n%s", seat, text)
			}
		}
	}
	p.must(nil, "audit")
}

// TestCase7ShortOfProcessors: 64 busy threads beside a node for two TTLs do not
// make its watchdog end it (case 7, X1, X2).
func TestCase7ShortOfProcessors(t *testing.T) {
	if testing.Short() {
		t.Skip("takes the processors from every other test for two TTLs; make ci-full ONLY=e2e runs it")
	}
	p := startFleetNode(t, "a", externalBroker(t), fleettest.Gated(t, "gate", fleettest.AgentDir(t)), shortLease...)
	p.awaitHeld(0, 2, 30*time.Second)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(64)) // else the loops share as many threads as there are processors
	var stop atomic.Bool
	var loops sync.WaitGroup
	for range 64 {
		loops.Go(func() {
			for !stop.Load() {
				runtime.KeepAlive(&stop) // nothing, as fast as it goes
			}
		})
	}
	<-time.After(2 * nodeconfig.MinTTLSeconds * time.Second)
	stop.Store(true)
	loops.Wait()
	var done completionJSON
	p.must(&done, "send", "sink", "--wait", "-o", "json")
	if p.Ended() {
		t.Errorf("the process ended: %v", p.Cmd.ProcessState)
	}
	p.must(nil, "audit")
}
