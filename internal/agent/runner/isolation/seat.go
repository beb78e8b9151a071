package isolation

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Node has the facts of a node that decide what its programs see.
type Node struct {
	Config      nodeconfig.Config
	SeatsDir    string                 // has the folders of all programs
	CompanyFile string                 // "" for none
	Company     func() company.Company // in force
}

// Seat decides for the programs of one seat. The zero value isolates none.
type Seat struct {
	node   *Node
	handle string
	dir    string // the role's
	// always: the role itself asks for isolation, so no node can make an exception.
	always bool
	// apart: the role has `user` or `confine`, so its programs borrow nothing from the node's user.
	apart bool
	// hasUser: its programs may be unable to read even the toolchains of the node's user.
	hasUser bool
}

// Role returns what decides for the agent and the servers of a role.
func (n Node) Role(r company.Role) Seat {
	return Seat{node: &n, handle: r.Handle, dir: r.Dir, always: r.Confine || r.Network != nil, apart: r.Confine || r.User != "", hasUser: r.User != ""}
}

// Sandbox returns what decides for a seat's local sandbox. One that gets its model or repository through the node has no
// use for the user's login, and must not have it.
func (n Node) Sandbox(handle string, s events.SandboxSpec) Seat {
	proxied := s.Model != nil || s.Repository != nil
	role, _ := n.Company().Role(handle) // it may have been removed

	return Seat{node: &n, handle: handle, dir: role.Dir, always: s.Confine || s.Network != nil, apart: s.Confine || s.User != "" || proxied, hasUser: s.User != ""}
}

// Apart reports whether the seat's programs get neither the login nor the registries of the node's user, and work in
// folders of their own.
func (s Seat) Apart() bool { return s.apart }

// Isolates reports whether a program is confined. user runs it, nil for the node's. If it should be confined and
// cannot, the error names the ways out.
func (s Seat) Isolates(command []string, user *subprocess.User) (bool, error) {
	if s.node == nil || s.excepted() {
		return false, nil
	}

	err := subprocess.CanConfine(user)
	switch {
	case err == nil:
		return true, nil
	case s.always:
		return false, fmt.Errorf("%w; a role with `network` or `confine` needs a node that can", err)
	case user != nil, isDemo(command):
		return false, nil
	}

	return false, fmt.Errorf("%w; %s", err, WaysOut)
}

// Check returns what keeps a program of the seat from starting on this node. p says what it sees if it is confined.
func (s Seat) Check(program subprocess.Program, p Program) error {
	isolated, err := s.Isolates(program.Command, program.User)
	if err != nil {
		return err
	}
	if isolated {
		p.Command = program.Command
		program.Confined = s.Confine(p)
	}

	return program.Check()
}

// WaysOut says how a node that cannot isolate programs can run them.
const WaysOut = "give the role a `user`, or name its handle in confine.except of the node file (tenure dev: --confine-except), " +
	"which leaves its programs all rights of the node's user"

func (s Seat) excepted() bool {
	except := s.node.Config.Confine.Except

	return !s.always && (slices.Contains(except, s.handle) || slices.Contains(except, nodeconfig.AllSeats))
}

// isDemo reports whether the program is one of the demo's, which only follow their script.
func isDemo(command []string) bool {
	return len(command) > 1 && command[0] == subprocess.Itself && (command[1] == "demo-agent" || command[1] == "demo-press")
}

// Program is what a confinement must know of a program.
type Program struct {
	Command []string
	Also    []string // another command that runs in the same confinement
	Own     []string // the folders that it can change
	Read    []string // further paths that it can read; ~/ is the home folder of the node's user
	// Logins and Settings are files of a known agent's usual folder. It can change the first, and read the second.
	Logins, Settings []string
	Mounts           bool // see subprocess.Confinement
	// InWorkdir: it starts in the node's working directory, so its relative arguments name files there.
	InWorkdir bool
	// Published: what it prints is shown to strangers, so it does not see the node's working directory.
	Published bool
}

// Confine returns what a program of the seat sees. Call it at each start, since it looks at the machine.
func (s Seat) Confine(p Program) *subprocess.Confinement {
	n := s.node
	here := thisUser()
	dirs := roleDirs(n.Company())
	changeable := n.changeable(dirs)
	named := append(namedByCommand(p.Command, p.InWorkdir, changeable), namedByCommand(p.Also, false, changeable)...)
	shown := slices.Concat(named, here.toolchains(changeable), here.expand(p.Read), absolute(n.Config.Confine.Show))
	if !p.Published { // the agent may hand its servers and its sandbox a path in there
		shown = append(shown, absolute([]string{s.dir})...)
	}
	slices.Sort(shown)
	shown = slices.DeleteFunc(slices.Compact(shown), func(path string) bool { return !exists(path) || linkedIn(path, changeable) })

	c := &subprocess.Confinement{
		Hidden: hiddenBeside(n.Config, here.homes), ReadOnly: ReadOnly(n.Config, n.CompanyFile), Own: slices.Clone(p.Own), Mounts: p.Mounts,
		Private: append(here.homes, os.TempDir()), Shown: shown,
	}
	c.Frozen = Frozen(c.Hidden, dirs)
	dir := workdir()
	entries, err := os.ReadDir(dir)
	switch {
	case err != nil, p.Published, slices.Contains(here.homes, dir):
		c.Private = append(c.Private, dir)
	case inAny(dir, dirs):
		showWorkdir(c, dir, n.private(entries), named)
	case len(entries) > subprocess.MaxFrozen:
		c.Private = append(c.Private, dir)
	default: // a backup may be written there while the program runs
		showWorkdir(c, dir, n.private(entries), named)
		c.Frozen = append(c.Frozen, dir)
	}
	c.Private = append(c.Private, othersDirs(dirs, c)...)

	for _, path := range slices.Concat(p.Logins, p.Settings) {
		if n.lendable(path, changeable) == "" {
			continue
		}
		c.Own = append(c.Own, path)
		if slices.Contains(p.Settings, path) {
			c.ReadOnly = append(c.ReadOnly, path)
		}
	}

	return c
}

// changeable returns the folders in which a program could put a link, and so choose what the next one is shown.
func (n Node) changeable(roleDirs []string) []string {
	return slices.Concat(roleDirs, resolvedAll([]string{n.SeatsDir}))
}

// hiddenBeside is Hidden for a user with these home folders. Where the data directory is one of them, as with the Debian
// package, the entries that begin with a dot are the user's and not the node's: toolchains are installed there.
func hiddenBeside(cfg nodeconfig.Config, homes []string) []string {
	hidden := Hidden(cfg)
	data := resolved(cfg.DataDir)
	if !slices.Contains(homes, data) {
		return hidden
	}

	hidden = slices.DeleteFunc(hidden, func(path string) bool { return resolved(path) == data })
	entries, _ := os.ReadDir(data) // what cannot be listed stays private with the home folder
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			hidden = append(hidden, filepath.Join(data, e.Name()))
		}
	}

	return hidden
}

// othersDirs returns the roles' dirs that a program has no business in: it neither works there nor is shown them whole.
func othersDirs(dirs []string, c *subprocess.Confinement) []string {
	own := resolvedAll(c.Own)
	shown := resolvedAll(c.Shown)

	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
		return dir == "/" || inAny(dir, own) || slices.Contains(shown, dir)
	})
}

// roleDirs returns the dirs of the company's roles, without links.
func roleDirs(c company.Company) (dirs []string) {
	for i := range c.Roles {
		if dir := resolved(c.Roles[i].Dir); dir != "" && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}

	return dirs
}

// linkedIn reports whether a path leads through a link that lies in one of the folders.
func linkedIn(path string, dirs []string) bool {
	_, links := subprocess.Resolve(path)

	return slices.ContainsFunc(links, func(link string) bool { return inAny(link, dirs) })
}

// inAny reports whether a path is one of the folders, or below one. Neither has links.
func inAny(path string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return within(path, dir) })
}
