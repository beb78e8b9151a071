package vitals_test

import (
	"maps"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/vitals"
)

func TestRollKeepsTheLaterWord(t *testing.T) {
	noon := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	joined := func(after time.Duration) vitals.Roll { return vitals.Roll{"d": {At: noon.Add(after)}} }
	removed := joined(-time.Hour).Remove("d", noon)

	for name, c := range map[string]struct {
		a, b    vitals.Roll
		removed bool
	}{
		"its old files":                     {removed, joined(-time.Hour), true},
		"files that are older than a roll":  {removed, vitals.Roll{"d": {}}, true},
		"a server that has heard nothing":   {removed, nil, true},
		"an empty directory":                {removed, joined(time.Second), false},
		"a dismissal while it joins anew":   {removed.Remove("d", noon.Add(time.Minute)), joined(time.Second), false},
		"a second removal":                  {removed.Merge(joined(time.Second)).Remove("d", noon.Add(time.Minute)), joined(time.Second), true},
		"a server whose clock is far ahead": {joined(time.Hour).Remove("d", noon), joined(time.Hour), true},
	} {
		got := c.a.Merge(c.b)
		if got["d"].Removed != c.removed || !maps.Equal(got, c.b.Merge(c.a)) {
			t.Errorf("%s: got %v, and %v the other way round", name, got, c.b.Merge(c.a))
		}
	}
}
