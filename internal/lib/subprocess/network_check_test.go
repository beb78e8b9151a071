package subprocess_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// withoutNetworkNamespaces leaves only a bwrap on the path, which can do anything but make a network namespace.
func withoutNetworkNamespaces(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("/proc/self/exe"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "bwrap"), []byte("#!/bin/sh\ncase $* in *--unshare-net*) exit 1;; esac\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
}

func TestNetworkNeedsANamespace(t *testing.T) {
	withoutNetworkNamespaces(t)
	p := subprocess.Program{Command: []string{"/bin/sh"}, Confined: &subprocess.Confinement{}}
	if err := p.Check(); err != nil {
		t.Fatalf("without a network: %v", err)
	}
	p.Network = &subprocess.Network{}
	if err := p.Check(); !strings.Contains(fmt.Sprint(err), "cannot make a network namespace") {
		t.Errorf("got %v", err)
	}
}

func TestAProgramWithANetworkDoesNotSeeTheResolver(t *testing.T) {
	withoutNetworkNamespaces(t)
	if run, err := filepath.EvalSymlinks("/run"); err != nil || run != "/run" {
		t.Skip("/run is missing or is a link")
	}
	for network, want := range map[*subprocess.Network]bool{nil: true, {}: false} {
		_, args, err := subprocess.WrapIn(subprocess.Confinement{}, "/bin/sh", []string{"sh"}, nil, network)
		if err != nil || slices.Contains(args, "/run/systemd/resolve") != want {
			t.Errorf("with the network %v it is run with %q, %v", network, args, err)
		}
	}
}

// It runs again in a copy of this binary, since other tests depend on the mode of the original.
func TestNetworkNeedsABinaryThatTheUserCanRun(t *testing.T) {
	const inCopy = "CHILD_TEST_COPY"
	self := os.Getenv(inCopy)
	if self == "" {
		withoutNetworkNamespaces(t)
		cmd := exec.CommandContext(t.Context(), copyOfThisBinary(t), "-test.v", "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), inCopy+"="+cmd.Path)
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
			t.Errorf("%v: %s", err, out)
		}
		return
	}
	for _, c := range []struct {
		mode    os.FileMode
		user    *subprocess.User
		refused bool
	}{{0o750, &subprocess.User{Name: "agent"}, true}, {0o701, &subprocess.User{Name: "agent"}, false}, {0o750, nil, false}} {
		if err := os.Chmod(self, c.mode); err != nil {
			t.Fatal(err)
		}
		err := subprocess.Program{Command: []string{"/bin/sh"}, User: c.user, Confined: &subprocess.Confinement{}, Network: &subprocess.Network{}}.Check()
		if strings.Contains(fmt.Sprint(err), "chmod o+x") != c.refused {
			t.Errorf("with %v for %v: got %v", c.mode, c.user, err)
		}
	}
}

func copyOfThisBinary(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "copy")
	data, err := os.ReadFile("/proc/self/exe")
	if err == nil {
		err = os.WriteFile(path, data, 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}
