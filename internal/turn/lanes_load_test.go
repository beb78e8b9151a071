package turn_test

import (
	"testing"
	"testing/synctest"
)

// TestLoadIsUnknownWhileTheSeatIsAboutToMove: the lanes read no mail then, so their count would be too low.
func TestLoadIsUnknownWhileTheSeatIsAboutToMove(t *testing.T) {
	withWide(t, 3, func(w *wide) {
		w.say("a1")
		w.inboxes.Hold("dev", "handoff")
		synctest.Wait()
		w.say("b1", "c1")
		if load := w.load(); load.Counted || load.Running != 1 || load.Concurrency != 3 {
			t.Errorf("got %+v", load)
		}
	})
}
