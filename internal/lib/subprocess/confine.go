package subprocess

import (
	"fmt"
	"os/exec"
	"slices"
)

// Confinement is what a program sees of the machine when bubblewrap runs it: its own processes and temporary
// folder, the network unless it has a Network, and all files to read, but for those that are hidden.
type Confinement struct {
	Hidden []string // files and folders; what is not there is passed over
	Own    []string // folders that the program can change, also below hidden ones
	// ReadOnly are files and folders that the program cannot change, although they are below Own.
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

	offline bool // set by wrap: the program has a network of its own
}

// CanConfine returns why programs cannot be confined here, nil if they can.
func CanConfine() error {
	_, err := bubblewrap()
	return err
}

// bubblewrap returns the path of bwrap, if it works here.
func bubblewrap() (path string, err error) {
	if path, err = exec.LookPath("bwrap"); err != nil {
		return "", fmt.Errorf("%w; install bubblewrap on this node, or remove `confine` from the role", err)
	}
	if err := probe(path, "--unshare-pid", "--proc", "/proc"); err != nil {
		return "", fmt.Errorf("%s cannot work here: %w; let this node's user make namespaces, or remove `confine` from the role", path, err)
	}
	return path, nil
}

// probe tries whether the bwrap at path can run a program with these flags.
func probe(path string, flags ...string) error {
	return (&exec.Cmd{Path: path, Args: slices.Concat([]string{path, "--ro-bind", "/", "/"}, flags, []string{"true"})}).Run()
}

// wrap returns the command line that runs a program in its confinement, as user and in network unless these are nil.
func (c Confinement) wrap(path string, command []string, user *User, network *Network) (wrapped string, args []string, err error) {
	if wrapped, err = bubblewrap(); err != nil {
		return "", nil, err
	}
	args = []string{"bwrap", "--die-with-parent", "--unshare-pid", "--unshare-ipc", "--cap-drop", "ALL"}
	command = append([]string{path}, command[1:]...)
	if network != nil {
		sockets, err := socketFiles(c.Own)
		if err != nil {
			return "", nil, err
		}
		c.Hidden, c.offline = slices.Concat(c.Hidden, sockets), true
		args, command = append(args, "--unshare-net"), network.command(command)
	}
	return wrapped, slices.Concat(args, c.mounts(path, user), []string{"--"}, command), nil
}
