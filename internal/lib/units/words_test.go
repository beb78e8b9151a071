package units_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/units"
)

// Anybody could sign with an empty key.
func TestABlankLineIsNoKey(t *testing.T) {
	if got := units.Keys(" new \r\n\n \t\nold"); !slices.Equal(got, []string{"new", "old"}) {
		t.Errorf("got %q", got)
	}
}

func TestBool(t *testing.T) {
	for text, want := range map[string][2]bool{"Yes": {true, true}, "on": {true, true}, "NO": {false, true}, "off": {false, true}, "1": {}, "": {}} {
		if value, ok := units.Bool(text); [2]bool{value, ok} != want {
			t.Errorf("%q: got %v, %v", text, value, ok)
		}
	}
}
