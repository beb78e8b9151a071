package subprocess

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	cgroupRoot = "/sys/fs/cgroup"
	// A control group that shares out resources may have no processes of its own. So below the group in which it was
	// started, the node moves into nodeGroup, and its programs get groups in programsGroup.
	nodeGroup     = "tenure-node"
	programsGroup = "tenure"
	// moveAttempts allows for processes that are forked while the others are moved.
	moveAttempts = 5
)

var controllers = []string{"memory", "cpu", "pids"}

// cgroup is the directory of a control group of version 2.
type cgroup string

func (g cgroup) path(name string) string { return filepath.Join(string(g), name) }

func (g cgroup) read(name string) ([]string, error) {
	text, err := os.ReadFile(g.path(name))
	return strings.Fields(string(text)), err
}

func (g cgroup) write(name, value string) error {
	return os.WriteFile(g.path(name), []byte(value), 0o600)
}

func (g cgroup) child(name string) (cgroup, error) {
	return cgroup(g.path(name)), os.MkdirAll(g.path(name), 0o755)
}

// ownCgroup returns the group below which this process may limit programs. It changes nothing.
func ownCgroup() (cgroup, error) {
	membership, _ := os.ReadFile("/proc/self/cgroup") // without it only the root is tried
	return chooseCgroup(cgroupRoot, string(membership))
}

// chooseCgroup prefers the process's own group, so that the limits of its service cover its programs. Where that has not
// been delegated the controllers, as in a login shell, a privileged node uses the root.
func chooseCgroup(root cgroup, membership string) (cgroup, error) {
	own := root
	for line := range strings.Lines(membership) {
		if path, ok := strings.CutPrefix(strings.TrimSpace(line), "0::/"); ok && filepath.IsLocal(path) {
			own = cgroup(strings.TrimSuffix(root.path(path), "/"+nodeGroup))
		}
	}
	err := own.check()
	if err != nil && root.check() == nil {
		return root, nil
	}
	return own, err
}

func (g cgroup) check() error {
	have, err := g.read("cgroup.controllers")
	if err != nil {
		return fmt.Errorf("there is no cgroup v2 at %s", g)
	}
	for _, name := range controllers {
		if !slices.Contains(have, name) {
			return fmt.Errorf("control group %s lacks the controller %s", g, name)
		}
	}
	if err := unix.Access(g.path("cgroup.subtree_control"), unix.W_OK); err != nil {
		return fmt.Errorf("control group %s: %w", g, err)
	}
	return nil
}

// prepare returns the parent of the programs' groups, with the controllers enabled. write is cgroup.write.
func (g cgroup) prepare(write func(g cgroup, name, value string) error) (cgroup, error) {
	enable := func(g cgroup) error { return write(g, "cgroup.subtree_control", "+"+strings.Join(controllers, " +")) }
	err := enable(g)
	for i := 0; i < moveAttempts && errors.Is(err, unix.EBUSY); i++ {
		leaf, mkdirErr := g.child(nodeGroup)
		pids, readErr := g.read("cgroup.procs")
		if err := errors.Join(mkdirErr, readErr); err != nil {
			return "", err
		}
		for _, pid := range pids {
			_ = write(leaf, "cgroup.procs", pid) // it may have ended; if it stays, enable fails
		}
		err = enable(g)
	}
	if err != nil {
		return "", err
	}
	programs, err := g.child(programsGroup)
	if err != nil {
		return "", err
	}
	return programs, enable(programs)
}
