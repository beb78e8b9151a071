package cli

import (
	"testing"
	"time"
)

// TestMomentAgo: a moment can be how long ago it was, as lists show it.
func TestMomentAgo(t *testing.T) {
	var m moment
	before := time.Now()
	if err := m.Set("5m"); err != nil {
		t.Fatal(err)
	}
	got, err := time.Parse(time.RFC3339Nano, m.String())
	if err != nil || got.Before(before.Add(-5*time.Minute)) || got.After(time.Now().Add(-5*time.Minute)) {
		t.Errorf("5m at %s: got %s, %v", before, m.String(), err)
	}
	for _, wrong := range []string{"0s", "0", "soon", ""} {
		if err := m.Set(wrong); err == nil {
			t.Errorf("%q: got no error", wrong)
		}
	}
}
