package isolation

import (
	"os"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// An Agent is a program that may be one whose login and state folder are known, such as Claude Code.
type Agent struct {
	Layout session.Layout
	Vars   []string // that it gets of the node's, although it is confined
	// Usual is the environment that names its usual state folder, from which its login and settings are linked.
	Usual []string
}

// Agent returns what a program of the seat borrows if it is a known agent. own are the role's variables, and home is the
// seat's lasting HOME, "" if its programs keep that of the node's user.
func (s Seat) Agent(command, own []string, home string) Agent {
	a := Agent{Layout: session.LayoutOf(command)}
	switch {
	case home == "":
		a.Usual = slices.Concat(os.Environ(), own)

		return a
	case s.apart:
		a.Usual = slices.Concat([]string{"HOME=" + home}, own)
	default:
		a.Vars = a.Layout.Inherited(os.Environ())
		a.Usual = slices.Concat([]string{"HOME=" + thisUser().home}, a.Vars, own)
	}
	a.Usual = a.Layout.AwayFromHome(a.Usual)

	return a
}

// Lend returns the loan of a confined agent's login to its state folder, and the variables to add.
func (s Seat) Lend(a Agent, state string, user *subprocess.User) (session.Loan, []string) {
	changeable := s.node.changeable(roleDirs(s.node.Company()))

	return a.Layout.Lend(state, a.Usual, user, func(path string) string { return s.node.lendable(path, changeable) })
}

// lendable returns the path of a login or a setting without links. It returns "" for one that is missing or hidden, or to
// which a program may have put the link.
func (n Node) lendable(path string, changeable []string) string {
	target := resolved(path)
	if linkedIn(path, changeable) || inAny(target, resolvedAll(absolute(n.Config.Confine.Hide))) {
		return ""
	}

	return target
}

// noSandbox are the arguments with which Codex does without its own sandbox.
var noSandbox = []string{"--dangerously-bypass-approvals-and-sandbox", "--yolo", "danger-full-access", "--sandbox=danger-full-access"}

// Mounts reports whether a command starts an agent whose own sandbox needs bubblewrap.
func Mounts(command []string) bool {
	return session.LayoutOf(command).Mounts && !slices.ContainsFunc(command, func(arg string) bool { return slices.Contains(noSandbox, arg) })
}

// Program returns what a confinement must know of the agent that a command starts.
func (a Agent) Program(command []string) Program {
	p := Program{Command: command, Mounts: a.Layout.Mounts && Mounts(command)}
	p.Logins, p.Settings = a.Layout.Usuals(a.Usual)

	return p
}
