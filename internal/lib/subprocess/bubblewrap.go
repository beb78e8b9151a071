package subprocess

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// bubblewrap is a bwrap that works here.
type bubblewrap struct {
	path  string
	flags []string
	as    *User // whose rights it has while it mounts; nil for this process's
}

// ownProcesses is how many processes bwrap keeps beside its program: itself, and the first of the new namespace.
const ownProcesses = 2

var (
	// A session of its own lets the keeper signal the program without bwrap, which would die and take the program along.
	commonFlags = []string{"--die-with-parent", "--new-session", "--unshare-pid", "--unshare-ipc", "--cap-drop", "ALL"}
	// asNobody gives root another number. As user 0 without capabilities, Codex cannot start its sandbox.
	asNobody = []string{"--unshare-user", "--uid", "65534", "--gid", "65534"}
)

// probeAgain is how long a bwrap that has failed is not tried again.
const probeAgain = 10 * time.Second

// probed remembers what findBubblewrap found, since a probe costs as much as a start.
var probed struct {
	sync.Mutex
	results map[probeKey]probeResult
}

type probeKey struct {
	path string
	uid  uint32 // 0 for this process's user
}

type probeResult struct {
	bubblewrap bubblewrap
	err        error
	at         time.Time
}

// findBubblewrap returns the bwrap on PATH, if it works for the user.
func findBubblewrap(user *User) (bubblewrap, error) {
	path, err := exec.LookPath("bwrap")
	if err != nil {
		return bubblewrap{}, errors.New("bubblewrap (bwrap) is not installed")
	}

	key := probeKey{path: path}
	if user != nil {
		key.uid = user.UID
	}

	probed.Lock()
	defer probed.Unlock()
	r, known := probed.results[key]
	if known && (r.err == nil || time.Since(r.at) < probeAgain) {
		return r.bubblewrap, r.err
	}

	r.bubblewrap, r.err = probeBubblewrap(path, user)
	r.at = time.Now()
	if probed.results == nil {
		probed.results = map[probeKey]probeResult{}
	}
	probed.results[key] = r

	return r.bubblewrap, r.err
}

func probeBubblewrap(path string, user *User) (bubblewrap, error) {
	if user == nil && os.Geteuid() == 0 { // in a user namespace, root has no special right to other users' folders
		mapped := bubblewrap{path: path, flags: slices.Concat(commonFlags, asNobody), as: plainRoot}
		if mapped.probe(nil) == nil {
			return mapped, nil
		}
	}

	plain := bubblewrap{path: path, flags: commonFlags}
	if err := plain.probe(user); err != nil {
		return plain, fmt.Errorf("%s cannot make namespaces here (%w)", path, err)
	}

	return plain, nil
}

// probe tries whether bwrap can run a program for the user, with further flags.
func (b bubblewrap) probe(user *User, flags ...string) error {
	args := slices.Concat([]string{b.path}, b.flags, []string{"--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc"}, flags, []string{"--", "/bin/sh", "-c", ":"})
	cmd := &exec.Cmd{Path: b.path, Args: args, Dir: "/"}
	if user != nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: user.credential()}
	}

	said, err := cmd.CombinedOutput()
	if line, _, _ := strings.Cut(string(said), "\n"); err != nil && line != "" {
		return errors.New(line)
	}

	return err
}

// wrap changes the terms so that bwrap runs their program in the confinement, and in network unless that is nil.
func (b bubblewrap) wrap(t *terms, c Confinement, network *Network) error {
	if name := Interpreter(t.Path); name != "" { // bwrap would only fail, and blame the script
		if _, err := os.Stat(name); errors.Is(err, syscall.ENOENT) {
			return notRun(t.Path, err)
		}
	}

	flags := b.flags
	command := append([]string{t.Path}, t.Args[1:]...)
	if network != nil {
		sockets, err := socketFiles(c.Own)
		if err != nil {
			return err
		}
		c.Hidden = slices.Concat(c.Hidden, sockets)
		c.offline = true
		flags = append(slices.Clip(flags), "--unshare-net")
		command = network.command(command)
	}

	viewer := t.User
	if viewer == nil {
		viewer = b.as
	}

	table := c.mounts(t.Path, viewer)
	t.Args = slices.Concat([]string{"bwrap"}, flags, table.args, table.last, []string{"--"}, command)
	t.Path = b.path
	t.Wrapped = true

	return nil
}

// wrapped finds the program that the bwrap with this pid runs, and its process group. It reports false before the program
// has started, and after it has ended.
func wrapped(bwrap int) (program, group int, ok bool) {
	table, _ := processTable()
	var first process
	for _, p := range descendants(table, bwrap) {
		isSecond := table[p.ppid].ppid == bwrap // so are the program's orphans, which are younger
		isOlder := p.start < first.start || (p.start == first.start && p.pid < first.pid)
		if isSecond && (first.pid == 0 || isOlder) {
			first = p
		}
	}
	if first.pid == 0 {
		return 0, 0, false
	}

	group, err := syscall.Getpgid(first.pid) // it may have made one of its own

	return first.pid, group, err == nil
}
