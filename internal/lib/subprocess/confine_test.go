package subprocess_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestCIKeepsProgramsApart: the tests that confine programs, or run them as other users, leave that out where the
// machine does not allow it. CI must not, unless it is told why.
func TestCIKeepsProgramsApart(t *testing.T) {
	if os.Getenv("CI") != "true" || os.Getenv("NO_CONFINE") != "" {
		return
	}
	const or = "or leave out what needs it, and say why: make ci NO_CONFINE='reason'"
	if err := errors.Join(subprocess.CanUseBubblewrap(), subprocess.CanIsolateNetwork()); err != nil {
		t.Errorf("%v; %s", err, or)
	}
	if os.Geteuid() != 0 {
		t.Errorf("run CI as root, which alone can run programs as other users, %s", or)
	}
}

// TestConfinedProgramCannotMoveWhatIsHidden: a program that can change a folder far above a hidden one cannot
// put that elsewhere, where its next turn would see it.
func TestConfinedProgramCannotMoveWhatIsHidden(t *testing.T) {
	if err := subprocess.CanUseBubblewrap(); err != nil {
		t.Skip(err)
	}
	top := isolationtest.Dir(t)
	data := filepath.Join(top, "node", "data")
	token := filepath.Join(data, "token")
	if err := os.MkdirAll(data, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(token, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	path, args, err := subprocess.Wrap(subprocess.Confinement{Own: []string{top}, Hidden: []string{token, data}}, "/bin/sh",
		"sh", "-c", `cd "$0" && touch mine; mv node elsewhere; ls node/data; cat */data/token`, top)
	if err != nil {
		t.Fatal(err)
	}
	said, _ := exec.Command(path, args[1:]...).Output() // its last command fails
	if len(said) > 0 {
		t.Errorf("the program sees %s", said)
	}
	for _, file := range []string{token, filepath.Join(top, "mine")} {
		if _, err := os.Stat(file); err != nil {
			t.Errorf("after the program: %v", err)
		}
	}
}
