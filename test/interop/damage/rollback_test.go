package damage_test

import (
	"flag"
	"os"
	"path/filepath"
	"testing"
)

var release = flag.String("release", "", "absolute path of the program of the previous release")

// The previous release and this build each open a store that the other has changed and sealed.
func TestGoingBackRaisesNoAlarm(t *testing.T) {
	needProgram(t)
	if *release == "" {
		t.Skip("this needs -release")
	}

	t.Run("one server", func(t *testing.T) { goBackAndForward(t, 1) })
	t.Run("three servers", func(t *testing.T) { goBackAndForward(t, 3) })
}

func goBackAndForward(t *testing.T, servers int) {
	t.Helper()
	installed := filepath.Join(t.TempDir(), "tenure")
	if err := os.Symlink(*release, installed); err != nil {
		t.Fatal(err)
	}

	// The release founds the fleet, which so stays at its feature level.
	a := &auditor{fleet: startFleet(t, installed, servers)}
	a.keepApproving()

	for _, next := range []string{*program, *release, *program} {
		a.Check(os.Remove(installed))
		a.Check(os.Symlink(next, installed))
		for _, s := range a.servers {
			a.stop(s)
			if _, err := os.Stat(a.store(s, "jetstream/.snap-staging/SEALED")); err != nil {
				t.Errorf("a server that stops must leave a seal; before %s starts, the seal of %s gives: %v", next, s.ID, err)
			}

			a.start(s)
			a.awaitCurrent()
		}

		a.orderOfEachKind("kim", "Please hurry.")
		a.awaitBooks(a.servers[0], nothing)
	}

	a.finish()
	a.inspect()
	for _, s := range a.servers {
		a.checkAsLeader(s)
		a.expectNoAlarm(s)
	}
}
