package restart_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/restart"
)

// TestStart follows one directory through crashes, clean stops and a reboot.
func TestStart(t *testing.T) {
	var r restart.Record
	var previous events.Incarnation
	for i, s := range []struct {
		what, digest            string
		minute                  int64
		clean, leftover, atOnce bool
	}{
		{what: "first start", digest: "a"},
		{what: "first crash", digest: "a", minute: 1, atOnce: true},
		{what: "a program survives", digest: "a", minute: 2, leftover: true},
		{what: "a clean stop is no crash", digest: "a", minute: 2, clean: true, atOnce: true},
		{what: "third crash", digest: "a", minute: 3, atOnce: true},
		{what: "fourth crash", digest: "a", minute: 10},
		{what: "two crashes have aged out", digest: "a", minute: 12, atOnce: true},
		{what: "reboot", digest: "b", minute: 13},
		{what: "crash after the reboot", digest: "b", minute: 13, atOnce: true},
	} {
		r.Running = r.Running && !s.clean
		next, dead, whyNot := r.Start(s.digest, time.Unix(60*s.minute, 0), !s.leftover)
		if slices.Contains(dead, previous) != s.atOnce || (whyNot == "") != (s.atOnce || i == 0) {
			t.Errorf("%s: got %v, %q; want at once: %v", s.what, dead, whyNot, s.atOnce)
		}
		previous = events.Incarnation(fmt.Sprintf("n:%08x", i))
		r = next.With(previous)
	}
	if len(r.Owners) != 2 {
		t.Errorf("got %v, want only the owners since the reboot", r.Owners)
	}
	for range 100 {
		r, _, _ = r.With(previous).Start("b", time.Unix(0, 0), true)
	}
	if len(r.Owners) > 8 || len(r.Crashes) > 4 {
		t.Errorf("the record grows in a crash loop: %+v", r)
	}
}
