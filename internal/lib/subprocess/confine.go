package subprocess

import (
	"errors"
	"fmt"
	"os"

	"github.com/seat-tenure/tenure/internal/lib/platform"
)

// Confinement is what a program sees of the machine: its own processes, the network unless it has a Network, and all
// files to read, but for those that are hidden. Bubblewrap enforces it where that works, and Landlock elsewhere.
type Confinement struct {
	Hidden []string // files and folders; what is not there is passed over
	Own    []string // files and folders that the program can change, also below hidden ones
	// ReadOnly are files and folders that the program cannot change, although they are Own or below that.
	ReadOnly []string
	// Frozen are folders in which the program sees only the entries that were there at its start. A hidden file in
	// any other folder shows once it is replaced or created. No confined program may be able to change them: it
	// could put a link in the place of an entry while that is mounted.
	Frozen []string
	// Private are folders that look empty and cannot be changed, except for Own, the program and Shown below them.
	Private []string
	// Shown are files and folders that the program can read, with the links that lead to them, although they are below
	// a private or temporary folder. Hidden paths stay hidden, and naming a private or temporary folder itself shows nothing.
	Shown []string
	// Mounts says that the program mounts file systems for a sandbox of its own, which Landlock forbids.
	Mounts bool

	offline bool // set by wrap: the program has a network of its own
}

// ErrCannotConfine means that this machine offers neither bubblewrap nor Landlock.
var ErrCannotConfine = errors.New("this node cannot isolate programs")

// A mechanism enforces confinements: bubblewrap if it has that, and otherwise Landlock.
type mechanism struct {
	bubblewrap   bubblewrap
	noBubblewrap error // why that does not work
	landlock     int   // version of the kernel's ABI
}

// mechanismFor returns what confines the programs of a user, nil for this process's.
func mechanismFor(user *User) (m mechanism, err error) {
	if platform.Portable {
		return m, fmt.Errorf("%w, because that needs Linux", ErrCannotConfine)
	}
	if m.bubblewrap, m.noBubblewrap = findBubblewrap(user); m.noBubblewrap == nil {
		return m, nil
	}
	if m.landlock, err = landlockABI(); err != nil {
		return m, fmt.Errorf("%w: %w, and %w", ErrCannotConfine, m.noBubblewrap, err)
	}

	return m, nil
}

// CanConfine returns ErrCannotConfine, with its reasons, if the programs of a user cannot be confined here. nil is this
// process's user.
func CanConfine(user *User) error {
	_, err := mechanismFor(user)
	return err
}

// CanUseBubblewrap returns why bubblewrap cannot confine this user's programs, nil if it can.
func CanUseBubblewrap() error {
	_, err := findBubblewrap(nil)
	return err
}

// enforce changes the terms so that their program starts in the confinement, and in network unless that is nil.
func (c Confinement) enforce(t *terms, network *Network) error {
	m, err := mechanismFor(t.User)
	switch {
	case err != nil:
		return err
	case t.User == nil && c.closedToRoot() != "":
		return fmt.Errorf("it is isolated, and without root's special rights it cannot enter %s; run the node as that folder's owner, or move its data", c.closedToRoot())
	case m.noBubblewrap == nil:
		return m.bubblewrap.wrap(t, c, network)
	case network != nil:
		return fmt.Errorf("`network` needs bubblewrap, but %w; mend that on this node, or remove `network` from the role", m.noBubblewrap)
	case c.Mounts:
		return fmt.Errorf("its own sandbox needs bubblewrap, but %w; mend that on this node", m.noBubblewrap)
	}

	grants, err := c.mounts(t.Path, t.User).grants()
	if err != nil {
		return err
	}
	t.Landlock = &ruleset{ABI: m.landlock, Grants: grants}

	return nil
}

// plainRoot is root without its capabilities, for whom folders' permissions count.
var plainRoot = &User{Name: "root"}

// closedToRoot returns a folder on the way to Own that a program of a root node cannot enter, "" if there is none.
func (c Confinement) closedToRoot() string {
	if os.Geteuid() != 0 {
		return ""
	}

	stoppedAt := plainRoot.stops()
	for _, own := range c.Own {
		if closed := stoppedAt(own); closed != "" {
			return closed
		}
	}

	return ""
}

// check returns why the program at path cannot start in the confinement.
func (c Confinement) check(p Program, path string) error {
	if err := c.enforce(&terms{Path: path, Args: p.Command, User: p.User}, p.Network); err != nil {
		return err
	}

	table := c.mounts(path, nil)
	if target, _ := Resolve(path); target != "" && !table.at(target).allows(readable) {
		return fmt.Errorf("%s is among the node's own files or in confine.hide, which no program sees; install it elsewhere", target)
	}

	return nil
}
