package seat_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/fleet/seat"
)

// TestPhases proves what may become of a seat and what may not, and that it is
// established exactly when its parts are up (H2, H4, H6).
func TestPhases(t *testing.T) {
	for life, want := range map[string]string{
		"acquiring, held, leaving, let go, absent":          "established",
		"acquiring, held, leaving, flushed, absent":         "established",
		"acquiring, held, leaving, flushed, let go, absent": "established", // the handoff came to nothing
		"acquiring, held, leaving, undead, let go, absent":  "established",
		"acquiring, leaving, let go, absent, acquiring":     "", // one that cannot be established
		"held":                                "refused", // not claimed
		"acquiring, flushed":                  "refused", // a handoff of a seat that is not up
		"acquiring, held, acquiring":          "refused", // acquired twice
		"acquiring, held, let go":             "refused", // given back with its parts up
		"acquiring, held, absent":             "refused",
		"acquiring, held, leaving, held":      "refused", // resumed after its teardown began
		"acquiring, leaving, undead, held":    "refused",
		"acquiring, leaving, undead, flushed": "refused", // handed over undead
		"acquiring, leaving, undead, absent":  "refused",
		"acquiring, leaving, flushed, held":   "refused",
	} {
		if got := seat.Live(strings.Split(life, ", ")); got != want {
			t.Errorf("%s: %q, want %q", life, got, want)
		}
	}
}
