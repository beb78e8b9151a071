package subprocess

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// MaxFrozen is how many entries a frozen folder may have. Each costs a mount at every start.
const MaxFrozen = 256

// neverFrozen have files whose replacements programs need to see.
var neverFrozen = []string{"/", "/etc"}

// temporary are the folders that a confined program finds empty. The sockets in /run lead to services that would do
// for the program what it cannot do itself.
var temporary = []string{"/tmp", "/var/tmp", "/run"}

// A rule is what a confinement asks for at a path. At the same path they apply in this order.
type rule int

const (
	ruleTemporary rule = iota
	rulePrivate
	ruleShown  // a file, folder or link shows although it is in a temporary or private folder
	rulePassed // an empty folder is created there, so that a path such as a/../b still works
	ruleOwn
	rulePinned // a folder on the way to something protected cannot be renamed
	ruleHidden
	ruleReadOnly
	ruleLinks // a folder has a link on that way, so its entries cannot be replaced
	ruleFrozen
)

// A step is a rule for a path whose folders are not links.
type step struct {
	at   string
	rule rule
}

// steps lists the rules for running a program, each folder before what is below it.
func (c Confinement) steps(program string, user *User) (all []step) {
	for _, dir := range temporary {
		all = append(all, step{dir, ruleTemporary})
	}
	for _, dir := range c.Private {
		if target, _ := Resolve(dir); target != "/" && isDir(target) {
			all = append(all, step{target, rulePrivate})
		}
	}
	for _, path := range slices.Concat([]string{program, "/etc/resolv.conf"}, c.Shown, c.Own) { // the path to one of Own may also go through a link
		all = append(all, way(path)...)
	}

	for rule, paths := range map[rule][]string{ruleOwn: c.Own, ruleReadOnly: c.ReadOnly, ruleFrozen: c.Frozen, ruleHidden: c.Hidden} {
		for _, path := range paths {
			target, links := Resolve(path)
			if target != "" {
				all = append(all, step{target, rule})
			}
			if rule != ruleReadOnly && rule != ruleHidden {
				continue
			}
			// Else the program could change where the path leads, and its next turn would find what was protected.
			all = append(all, pins(target)...)
			for _, link := range links {
				all = append(append(all, pins(link)...), step{filepath.Dir(link), ruleLinks})
			}
		}
	}
	stoppedAt := user.stops()
	for i, s := range all {
		// bwrap runs as the user, and cannot mount below such a folder. Hiding it whole takes nothing from the user.
		if closed := stoppedAt(s.at); closed != "" && s.rule == ruleHidden {
			all[i].at = closed
		}
	}
	slices.SortFunc(all, func(a, b step) int { return cmp.Or(strings.Compare(a.at, b.at), cmp.Compare(a.rule, b.rule)) })

	return slices.DeleteFunc(slices.Compact(all), func(s step) bool { return s.rule != ruleOwn && stoppedAt(s.at) != "" })
}

// way returns the steps that make a path lead where it does on the machine, none if nothing is there.
func way(path string) (all []step) {
	target, links := Resolve(path)
	if target == "" {
		return nil
	}

	for _, at := range append(links, target) {
		all = append(all, step{at, ruleShown})
	}
	for _, dir := range above(path + "/") {
		if left, found := strings.CutSuffix(dir, "/.."); found { // as in ~/.local/share/../bin, which installers put on PATH
			passed, _ := Resolve(left + "/")
			all = append(all, step{passed, rulePassed})
		}
	}

	return all
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func pins(path string) (all []step) {
	for _, dir := range above(path) {
		all = append(all, step{dir, rulePinned})
	}
	return all
}

// access is what a program finds below a mount.
type access int

const (
	readable access = iota
	writable
	emptied // a temporary or private folder
	masked  // nothing of the machine's
)

// A mountTable is what a program sees, and the arguments of bwrap that build it.
type mountTable struct {
	access map[string]access // by mount point
	args   []string
	last   []string // arguments that must follow all mounts

	listed    []string // shown folders, whose names are visible even if something in them is not
	protected []string // all that is hidden or private, also below a masked mount
}

// mounts returns what a program sees.
func (c Confinement) mounts(program string, user *User) mountTable {
	t := mountTable{access: map[string]access{}}
	t.mount("/", readable, "--ro-bind", "/")
	t.mount("/dev", masked, "--dev")
	t.mount("/proc", masked, "--proc")
	steps := c.steps(program, user)
	for _, s := range steps {
		switch now := t.at(s.at); {
		case s.rule == ruleTemporary:
			t.mount(s.at, emptied, "--tmpfs")
			if resolver := "/run/systemd/resolve"; s.at == "/run" && !c.offline { // its socket would pass names on
				t.mount(resolver, readable, "--ro-bind-try", resolver)
			}
		case s.rule == rulePrivate && now.allows(readable) && !slices.Contains(steps, step{s.at, ruleOwn}):
			t.mount(s.at, emptied, "--tmpfs")
			t.last = append(t.last, "--remount-ro", s.at)
		case s.rule == ruleShown && now == emptied && mayShow(steps, s.at) && !slices.Contains(steps, step{s.at, ruleOwn}):
			t.show(s.at, readable)
		case s.rule == rulePassed && now == emptied && mayShow(steps, s.at):
			t.args = append(t.args, "--dir", s.at)
		case s.rule == ruleOwn, s.rule == rulePinned && now == writable:
			t.mount(s.at, writable, "--bind", s.at)
		case s.rule == ruleReadOnly && now == writable:
			t.mount(s.at, readable, "--ro-bind", s.at)
		case s.rule == ruleLinks && now == writable:
			t.freeze(s.at, steps)
		case s.rule == ruleFrozen && now == readable && !slices.Contains(neverFrozen, s.at) && user.may(s.at, mayList|mayEnter):
			t.freeze(s.at, steps)
		case s.rule == ruleHidden && (now == readable || now == writable): // to hide it again would show its name
			if isDir(s.at) {
				t.mount(s.at, masked, "--tmpfs")
			} else {
				t.mount(s.at, masked, "--ro-bind", "/dev/null")
			}
		}
		t.note(s)
	}

	return t
}

// note keeps what Landlock needs to know of a step beside its mount.
func (t *mountTable) note(s step) {
	switch {
	case s.rule == ruleHidden, s.rule == rulePrivate:
		t.protected = append(t.protected, s.at)
	case s.rule == ruleShown && s.at != "/" && t.at(s.at) == readable:
		t.listed = append(t.listed, s.at)
	}
}

// mayShow reports whether a path can be mounted without undoing another step. Steps below it follow, and cover it again.
func mayShow(steps []step, path string) bool {
	return !slices.ContainsFunc(steps, func(s step) bool {
		empties := s.rule == ruleTemporary || s.rule == rulePrivate
		return (empties && s.at == path) || (s.rule == ruleHidden && within(path, s.at))
	})
}

func (t *mountTable) mount(at string, a access, args ...string) {
	t.access[at] = a
	t.args = append(append(t.args, args...), at)
}

// at returns what the program finds at a path, given the mounts so far.
func (t *mountTable) at(path string) access {
	for ; ; path = filepath.Dir(path) {
		if a, ok := t.access[path]; ok {
			return a
		}
	}
}

// show mounts a file or folder at its own path. It copies a link, because mounting one would show its target.
func (t *mountTable) show(path string, a access) {
	if target, err := os.Readlink(path); err == nil {
		t.args = append(t.args, "--symlink", target, path)
	} else if a == writable {
		t.mount(path, a, "--bind-try", path)
	} else {
		t.mount(path, a, "--ro-bind-try", path)
	}
}

// freeze replaces a folder with a read-only one that has its present entries, except the hidden ones. The entries stay
// as writable as they were. If it cannot do that, it makes the folder read-only with all that is in it.
func (t *mountTable) freeze(dir string, steps []step) {
	was := t.at(dir)
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) > MaxFrozen {
		if was == writable {
			t.mount(dir, readable, "--ro-bind", dir)
		}
		return
	}
	t.mount(dir, masked, "--tmpfs")
	t.last = append(t.last, "--remount-ro", dir)
	for _, e := range entries {
		if path := filepath.Join(dir, e.Name()); !slices.Contains(steps, step{path, ruleHidden}) {
			t.show(path, was)
		}
	}
}
