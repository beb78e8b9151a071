package subprocess

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// The versions of Landlock's ABI that brought what a confinement needs.
const (
	abiRefer    = 2 // before it, no file can be moved to another folder
	abiTruncate = 3
	abiIoctl    = 5
	abiScopes   = 6 // of signals and abstract sockets
	abiSockets  = 9
)

// maxABI is the newest version that this code knows. Tests lower it.
var maxABI = abiSockets

// A ruleset is a confinement as Landlock takes it. Whatever it does not grant is refused.
type ruleset struct {
	ABI    int
	Grants []grant
}

// A grant gives rights to a path and to all that is below it.
type grant struct {
	Path  string
	Right right
}

type right int

const (
	rightList right = iota
	rightRead
	rightShare // to make and use files, but not to find the names of others'
	rightWrite
)

// devices are those that every program needs. Pseudo-terminals are missing, since /dev/pts has the user's own too.
var devices = []string{"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/tty"}

// sharedMemory is where POSIX semaphores are, such as those of Python's multiprocessing.
const sharedMemory = "/dev/shm"

// grants returns what lets a program use the same files as these mounts would.
func (t mountTable) grants() ([]grant, error) {
	t.access["/proc"] = readable // Landlock itself closes other processes' memory, environment and files
	points := slices.Sorted(maps.Keys(t.access))
	var all []grant
	for _, at := range points {
		limits := slices.DeleteFunc(slices.Clone(points), func(other string) bool { return !within(other, at) || t.access[other].allows(t.access[at]) })
		switch t.access[at] {
		case readable:
			all = append(all, readAround(at, limits)...)
		case writable:
			if len(limits) > 0 {
				return nil, fmt.Errorf("its folder %s has %s in it, which only bubblewrap can protect there; install bubblewrap on this node, or give the role another dir", at, limits[0])
			}
			all = append(all, grant{at, rightWrite})
		case emptied, masked:
		}
	}

	for _, dir := range t.listed {
		all = append(all, grant{dir, rightList})
	}
	for _, device := range devices {
		all = append(all, grant{device, rightWrite})
	}
	if !slices.ContainsFunc(t.protected, func(path string) bool { return within(path, sharedMemory) }) {
		all = append(all, grant{sharedMemory, rightShare})
	}

	return all, nil
}

// allows reports whether a gives all the rights that b gives.
func (a access) allows(b access) bool { return a == writable || (a == readable && b != writable) }

// readAround grants all that is below path, except the closed paths. Landlock can only allow, so a folder that has
// something closed in it is granted entry by entry.
func readAround(path string, closed []string) (all []grant) {
	if slices.Contains(closed, path) {
		return nil
	}
	if !slices.ContainsFunc(closed, func(other string) bool { return within(other, path) }) {
		return []grant{{path, rightRead}}
	}

	entries, _ := os.ReadDir(path) // what cannot be listed stays closed
	for _, e := range entries {
		if e.Type() != os.ModeSymlink { // Landlock judges the target
			all = append(all, readAround(filepath.Join(path, e.Name()), closed)...)
		}
	}

	return all
}
