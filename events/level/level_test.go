package level_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
)

func TestEveryEventDeclaresItsLevel(t *testing.T) {
	for _, name := range events.Names() {
		if _, ok := level.Declared(level.Event, name); !ok {
			t.Errorf("add `event %s` to a file in events/level/features/%d", name, level.Max)
		}
	}
	for l := level.Base; l <= level.Max; l++ {
		for _, name := range level.Names(level.Event, l) {
			if !slices.Contains(events.Names(), name) {
				t.Errorf("level %d declares the event %s, which does not exist", l, name)
			}
		}
	}
}

// A feature that is added to a released level would reach nodes that cannot read it.
func TestReleasedLevelIsFrozen(t *testing.T) {
	digests := map[int]string{
		level.Base:  "8bfb62d7fcbbcc0a",
		level.Two:   "d76debac39189df5",
		level.Three: "4fccd5cce2a4b47c",
		level.Four:  "b453dd1757d00f29",
		level.Five:  "06b59da0e45e42e5",
	}

	for released := level.Base; released < level.Max; released++ {
		var all []string
		for _, kind := range []level.FeatureKind{level.Event, level.Mail, level.Tool, level.Key} {
			all = append(all, level.Names(kind, released)...)
		}
		if got := events.DigestAll(all...)[:16]; got != digests[released] {
			t.Errorf("the features of level %d changed (digest %s): declare new ones at level %d", released, got, level.Max)
		}
	}
}

func TestUndeclaredFeatures(t *testing.T) {
	for kind, want := range map[level.FeatureKind]int{level.Event: level.Max, level.Tool: level.Max, level.Key: level.Max, level.Mail: level.Base} {
		if got := level.Of(kind, "undeclared"); got != want {
			t.Errorf("an undeclared %s has level %d, want %d", kind, got, want)
		}
	}
}
