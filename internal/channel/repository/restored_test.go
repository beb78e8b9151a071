package repository_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/repository"
)

// A run that has ended with NO_REPLY leaves nothing on the forge, so only its time shows that an event may have had one.
func TestEventsFromBeforeARestoreAreInDoubt(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.stop()
		r.stop = func() {}
		issue := r.labelled("ada", "ada")
		r.Comment(issue, "ada", "before")
		r.pass(time.Minute)

		restored := time.Now()
		r.wire = func(p *repository.Pollers) { p.LostUntil = restored }
		r.pass(time.Minute)
		r.Comment(issue, "ada", "after")
		r.restart()

		for i, m := range r.expect("Greet", "before", "after") {
			if m.Restored != (i < 2) {
				t.Errorf("%q is in doubt: %t", textOf(m), m.Restored)
			}
		}
	})
}
