package sim_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/backup"
)

// TestSeedsRepeatNoCallWithoutTheArchive plays fleets that are lost twice, and restored from their backup alone. No call is made
// twice, and all mail that the backup has is either done or parked.
func TestSeedsRepeatNoCallWithoutTheArchive(t *testing.T) {
	parked := 0
	for n := *seed; n < *seed+uint64(max(*seeds, 4)); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { parked += playParkingRestores(t, n) })
		})
	}

	if !t.Failed() && parked == 0 {
		t.Error("these seeds prove little: no backup had open mail")
	}
}

// playParkingRestores returns how much mail was parked in the end.
func playParkingRestores(t *testing.T, seed uint64) int {
	w := &restoring{t: t, seed: seed, draw: drawFor(seed, "parking"), f: seattest.New(t, 15*time.Second)}
	defer w.stop()
	w.start()

	w.work(4 + w.draw.IntN(10))
	file := w.backup()
	accepted := slices.Clone(w.sent)
	w.work(6)
	w.restoreAlone(file)

	w.f.Advance(time.Duration(w.draw.IntN(3000)) * time.Millisecond)
	if seed%2 == 0 {
		file = w.backup()
	}
	w.f.Advance(time.Minute)
	w.restoreAlone(file)

	w.orderAnew("last")
	for range 12 { // its conversation may have an interrupted call, and then a person decides
		w.pass(10 * time.Second)
	}
	w.backup() // for its audit
	if !w.judge.WasMade("shop__order", "last") {
		t.Error("the restored fleet made no new order")
	}
	for _, fault := range w.judge.Faults() {
		t.Error(fault)
	}

	parked := map[string]bool{}
	for _, r := range w.f.History(events.StreamDead) {
		if p, is := r.Event.(events.MailParked); is {
			parked[p.EventID] = true
		}
	}
	for _, m := range accepted {
		if _, done, err := w.f.Op.Completed(t.Context(), m.Handle, m.ID); err != nil || done == parked[m.ID] {
			t.Errorf("%s is done: %t, and parked: %t (%v)", m.ID, done, parked[m.ID], err)
		}
	}

	return len(parked)
}

// restoreAlone kills the fleet, and restores the backup without an archive.
func (w *restoring) restoreAlone(file []byte) {
	w.stop()
	w.f.Advance(time.Second)

	f, err := backup.Verify(bytes.NewReader(file))
	w.check(err)
	plan, err := f.Plan(seattest.Prefix, "sim", 0, time.Now())
	w.check(err)

	w.f = seattest.New(w.t, w.f.TTL)
	w.check(plan.Load(w.t.Context(), bytes.NewReader(file), w.f.Conn, ""))
	w.start()
}
