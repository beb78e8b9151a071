package e2e_test

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// waitingScript is fleettest.EffectScript for mail that stays in its turn until somebody
// makes the file GO beside the effects.
const waitingScript = `read -r turn || exit 1
printf '%s\n' "$turn" >>"$1"
case $turn in *'"waits":true'*) until [ -e "$1.go" ]; do sleep 0.05; done ;; esac
echo '{"type":"done"}'
`

// doneBy lists what the seat's turns were given, in the order in which they began.
func doneBy(w fleettest.Effects, handle string) (ids []string) {
	for _, e := range w.InOrder() {
		if e.Seat == handle {
			ids = append(ids, e.Events[0].ID)
		}
	}
	return ids
}

// TestCase23ProcessExits: a process that has worked on one of five messages, and is in
// the turn on the next, is killed, told to stop, and told to stop at once. After each
// the broker has no consumer of mail, whatever was not worked on is there, and the
// next process works on it in order, and on nothing else again than the turn that was
// cut off (case 23, U2, H4).
func TestCase23ProcessExits(t *testing.T) {
	t.Parallel()
	for name, way := range map[string]struct {
		leave func(p *running, goOn func())
		again int           // turns on the second message
		ttl   time.Duration // short only where the next process waits for it
	}{
		"killed": {func(p *running, _ func()) { p.Kill() }, 2, nodeconfig.MinTTLSeconds * time.Second},
		"told to stop": {func(p *running, goOn func()) {
			p.Signal(syscall.SIGTERM)
			p.await(30*time.Second, `msg=node_stopping( |$)`)
			goOn() // the turn in flight ends
			<-p.Done()
		}, 1, nodeconfig.Default().TTL()},
		"told to stop at once": {func(p *running, _ func()) {
			p.Signal(syscall.SIGTERM)
			p.await(30*time.Second, `msg=node_stopping( |$)`)
			p.signalAgain()
			<-p.Done()
		}, 2, nodeconfig.Default().TTL()},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			processExits(t, way.leave, way.again, way.ttl)
		})
	}
}

// processExits lets one process leave in that way, and judges it and the next.
func processExits(t *testing.T, leave func(p *running, goOn func()), again int, ttl time.Duration) {
	t.Helper()
	brokers := natstest.R1(t)
	settings := brokers.Config()
	settings.LeaseTTL = ttl // the fleet's is that of whoever makes the streams
	store, url, handle := brokers.StoreWith(0, settings), brokers.Server(0).NodeURL(), fleettest.SeatName(0)
	shell, work := fleettest.Outsider(store), fleettest.NewEffects(t, waitingScript)
	company := work.Company(1)
	goOn := func() { work.Write("effects.go", "") }
	p := startProgram(t, releasedBuild(t), fleetNode(t, "a", url, company)...)
	var ids []string
	for n, data := range []string{`{}`, `{"waits":true}`, `{}`, `{}`, `{}`} {
		ids = append(ids, fmt.Sprintf("e%d", n+1))
		if err := sendTold(t.Context(), shell, handle, ids[n], data); err != nil {
			t.Fatal(err)
		}
	}
	fleettest.Eventually(t, 30*time.Second, "it is in the second turn", func() bool { return slices.Equal(doneBy(work, handle), ids[:2]) })
	leave(p, goOn)

	if n := brokers.Consumers(t, broker.Config{Prefix: natstest.Prefix}, events.StreamMail); n > 0 {
		t.Errorf("MAIL has %d consumers", n)
	}
	subject := store.Subjects().Mail(handle, events.Inbox)
	kept, err := store.Stream(events.StreamMail).Subjects(t.Context(), subject)
	// Told to stop, the node may begin another turn until the seat is given up.
	began := doneBy(work, handle)
	settled := len(began) + 1 - again
	if err != nil || int(kept[subject]) < len(ids)-settled || !slices.Equal(began, ids[:len(began)]) {
		t.Errorf("%d of 5 messages are kept, turns began on %q: %v", kept[subject], began, err)
	}
	goOn()
	next := startProgram(t, releasedBuild(t), fleetNode(t, "a", url, company)...)
	fleettest.Eventually(t, 30*time.Second, "all five are worked on", func() bool {
		return !slices.ContainsFunc(ids, func(id string) bool {
			_, ok, err := shell.Completed(t.Context(), handle, id)
			return err != nil || !ok
		})
	})
	want := slices.Concat(ids[:1], slices.Repeat(ids[1:2], again), ids[2:])
	if got := doneBy(work, handle); !slices.Equal(got, want) {
		t.Errorf("turns began on %q, want %q", got, want)
	}
	if code := next.stop(); code != exitcode.Fine {
		t.Errorf("the next process stopped with exit code %d", code)
	}
}
