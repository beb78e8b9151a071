package broker_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// TestBusMemoryFaults proves that a bus in memory has its connection's faults: cut off it
// neither asks nor answers, what was under way is unknown at once, and delays count.
func TestBusMemoryFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := inMemory(t)
		far, near := conn.Peer(), conn.Peer()
		over := func(c *broker.Memory) carriers { return func(string) broker.BusCarrier { return c } }
		entered, proceed := make(chan struct{}), make(chan struct{})
		runBus(t, over(far), "n2:00000002", map[string]broker.CommandHandler{
			"echo": echo["echo"],
			"slow": func(context.Context, broker.Request) (json.RawMessage, error) {
				entered <- struct{}{}
				<-proceed
				return json.RawMessage(`"late"`), nil
			},
		})
		asker := runBus(t, over(near), "n1:00000001", nil)
		ask := func(name string, req broker.Request) (string, time.Duration, error) {
			start := time.Now()
			reply, err := asker.Ask(t.Context(), "n2", name, req)
			return string(reply), time.Since(start), err
		}
		for _, c := range []*broker.Memory{near, far} {
			c.Faults.CutOff(true)
			if _, took, err := ask("echo", request("1")); !errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) || took > 0 {
				t.Errorf("cut off: %v after %v", err, took)
			}
			c.Faults.CutOff(false)
			if reply, _, err := ask("echo", request("1")); reply != "1" {
				t.Errorf("healed: %s, %v", reply, err)
			}
		}
		slow, under := request(""), make(chan error)
		go func() {
			_, _, err := ask("slow", slow)
			under <- err
		}()
		<-entered
		near.Faults.CutOff(true)
		wantErr(t, "under way", <-under, events.ErrUnknown)
		near.Faults.CutOff(false)
		close(proceed)
		if reply, _, err := ask("slow", slow); reply != `"late"` {
			t.Errorf("asked again: %s, %v", reply, err)
		}
		far.Faults.Delay(2 * time.Second)
		near.Faults.Delay(time.Second)
		if reply, took, err := ask("echo", request("1")); reply != "1" || took != 3*time.Second {
			t.Errorf("over slow connections: %s, %v after %v", reply, err, took)
		}
	})
}

// TestDeafFollower proves that a follower of FLEET misses nothing by having heard nothing
// for a while.
func TestDeafFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := inMemory(t)
		deaf := conn.Peer()
		heard := make(chan uint64, 10)
		ctx, cancel := context.WithCancelCause(t.Context())
		done := make(chan error)
		go func() {
			done <- deaf.Stream(events.StreamFleet).Follow(ctx, 1, nil, func(batch []events.Message, _ bool) error {
				for _, msg := range batch {
					heard <- msg.Seq
				}
				return nil
			})
		}()
		for _, on := range []bool{false, true, true} {
			deaf.Faults.Deafen(on)
			mustAppend(t, conn.Stream(events.StreamFleet), write("crewlet.fleet.host.ada", "", nil))
			synctest.Wait()
		}
		if len(heard) != 1 {
			t.Errorf("heard %d events, and was deaf from the second on", len(heard))
		}
		deaf.Faults.Deafen(false)
		for want := range uint64(3) {
			if got := <-heard; got != want+1 {
				t.Errorf("heard %d, want %d", got, want+1)
			}
		}
		cancel(errEnough)
		wantErr(t, "Follow", <-done, errEnough)
	})
}
