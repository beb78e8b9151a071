package level_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
)

// released has a digest of the features of each level that a release has.
var released = map[int]string{
	level.Base:  "8bfb62d7fcbbcc0a",
	level.Two:   "d76debac39189df5",
	level.Three: "4fccd5cce2a4b47c",
	level.Four:  "b453dd1757d00f29",
	level.Five:  "06b59da0e45e42e5",
	level.Six:   "ffcca8f638c39c58",
}

// whereToDeclare tells a contributor where a new feature belongs.
func whereToDeclare() string {
	if _, frozen := released[level.Max]; !frozen {
		return fmt.Sprintf("Declare new features in events/level/features.txt, under level %d.", level.Max)
	}

	return fmt.Sprintf("Level %d is released, and the first change that needs a new format opens level %d: add its constant to "+
		"events/level/level.go, make that Max, check each use of level.Max, and declare the feature in events/level/features.txt, under a line `level %[2]d`.",
		level.Max, level.Max+1)
}

func TestEveryEventDeclaresItsLevel(t *testing.T) {
	for _, name := range events.Names() {
		if _, ok := level.Declared(level.Event, name); !ok {
			t.Errorf("no level has the line `event %s`. %s", name, whereToDeclare())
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
	for l := level.Base; l <= level.Max; l++ {
		want, frozen := released[l]
		if !frozen && l == level.Max {
			continue // it is still open
		}

		var all []string
		for _, kind := range []level.FeatureKind{level.Event, level.Mail, level.Tool, level.Key} {
			all = append(all, level.Names(kind, l)...)
		}
		if got := events.DigestAll(all...)[:16]; got != want {
			t.Errorf("the features of level %d must not change (digest %s). %s", l, got, whereToDeclare())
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
