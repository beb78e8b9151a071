package subprocess

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Limits bound what a program and all that it starts may use together; 0: as much as there is.
type Limits struct {
	Memory    int64   // bytes
	CPU       float64 // processors
	Processes int     // with their threads
}

// CanLimit returns why this process cannot hold programs to all limits, nil if it can. It changes nothing.
func CanLimit() error {
	_, err := ownCgroup()
	return err
}

// together reports whether this machine can hold all processes of a program to the limits together. If it cannot,
// memory is limited for each process by itself, and other limits are an error.
func (l Limits) together() (bool, error) {
	if l == (Limits{}) {
		return false, nil
	}
	err := CanLimit()
	if err != nil && (l.CPU > 0 || l.Processes > 0) {
		return false, fmt.Errorf("this node cannot limit cpu and processes: %w; run the node as root on a machine with cgroup v2 or in a systemd unit with Delegate=yes, or remove these limits from the role", err)
	}
	return err == nil, nil
}

// bound adds to t what holds the program to its limits: a control group or, for memory alone, a limit of
// each process.
func (p Program) bound(mark string, t *terms) error {
	l := p.Limits
	if together, err := l.together(); err != nil || !together {
		t.Memory = uint64(l.Memory)
		return err
	}
	parent, err := ownCgroup()
	if err == nil {
		parent, err = parent.prepare(cgroup.write)
	}
	if err != nil {
		return fmt.Errorf("prepare a control group: %w", err)
	}
	t.Group = parent.path(strings.ReplaceAll(strings.Trim(mark, "/"), "/", "."))
	if err := os.Mkdir(t.Group, 0o755); err != nil {
		return err
	}
	settings := map[string]string{}
	if l.Memory > 0 {
		settings["memory.max"], settings["memory.oom.group"] = strconv.FormatInt(l.Memory, 10), "1"
		if _, err := os.Stat(filepath.Join(t.Group, "memory.swap.max")); err == nil { // the kernel can swap
			settings["memory.swap.max"] = "0"
		}
	}
	if l.CPU > 0 {
		settings["cpu.max"] = fmt.Sprintf("%.0f 100000", l.CPU*100_000)
	}
	if l.Processes > 0 {
		if t.Wrapped {
			l.Processes += ownProcesses
		}
		settings["pids.max"] = strconv.Itoa(l.Processes)
	}
	for name, value := range settings {
		if err := os.WriteFile(filepath.Join(t.Group, name), []byte(value), 0); err != nil {
			return errors.Join(err, os.Remove(t.Group))
		}
	}
	return nil
}

// outOfMemory reports whether the kernel has ended a program because it reached its limit.
func outOfMemory(group string) bool {
	events, _ := os.ReadFile(filepath.Join(group, "memory.events"))
	_, kills, found := bytes.Cut(events, []byte("\noom_kill "))
	return found && !bytes.HasPrefix(kills, []byte("0"))
}

// removeGroups removes what a node that was killed left of its groups. Those with a process stay.
func removeGroups(dataDirID string) {
	own, err := ownCgroup()
	if err != nil {
		return
	}
	parent := own.path(programsGroup)
	left, _ := fs.Glob(os.DirFS(parent), dataDirID+".*") // a unit's name may have backslashes
	for _, group := range left {
		_ = os.Remove(filepath.Join(parent, group))
	}
}
