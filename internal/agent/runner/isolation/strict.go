package isolation

import (
	"cmp"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Strict returns what `confine: strict` means on this node, for a role with these entries of sandbox.read: the folders that it
// hides, what shows below them, and why anything does not work as the role expects. hidden is the result of Hidden.
func Strict(read, hidden []string) (private, shown, problems []string) {
	s := strictHere()
	return s.private, s.shown(read), s.problems(read, hidden)
}

// strict is what Strict needs to know of this process.
type strict struct {
	private []string // without links; never the root
	home    string   // what ~ stands for; "" if the node's user has no home folder
	path    []string // the absolute folders of PATH
}

func strictHere() strict {
	homes := []string{os.Getenv("HOME")}
	if u, err := user.LookupId(strconv.Itoa(os.Geteuid())); err == nil { // a container's user often has no entry
		homes = append(homes, u.HomeDir)
	}

	var s strict
	s.home = cmp.Or(homes...)
	for _, dir := range append(homes, workdir()) {
		if target := resolved(dir); target != "" && target != "/" {
			s.private = append(s.private, target)
		}
	}

	// In a sandbox, a relative or empty entry means a folder of the sandbox, not of the node.
	s.path = slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(dir string) bool { return !filepath.IsAbs(dir) })

	return s
}

// shown returns what a sandbox with these entries of sandbox.read may see below the private folders, besides its command.
func (s strict) shown(read []string) []string {
	shown := slices.Clone(s.path)
	for _, entry := range read {
		if path := s.expand(entry); path != "" {
			shown = append(shown, path)
		}
	}

	return shown
}

// expand returns the path of an entry of sandbox.read, or "" if it is in a home folder and there is none.
func (s strict) expand(entry string) string {
	rest, inHome := strings.CutPrefix(entry, "~/")
	switch {
	case !inHome:
		return entry
	case s.home == "":
		return ""
	}

	return s.home + "/" + rest
}

// problems explains the entries of PATH and of sandbox.read that do not show all that they name.
func (s strict) problems(read, hidden []string) (reasons []string) {
	for _, dir := range []string{"/usr", "/etc"} {
		if slices.Contains(s.private, dir) {
			reasons = append(reasons, "confine: strict hides "+dir+", which programs need; start the node in a folder of its own")
		}
	}
	for _, dir := range s.path {
		if slices.Contains(s.private, resolved(dir)) {
			reasons = append(reasons, "PATH has "+dir+", which confine: strict hides")
		}
	}

	for _, entry := range read {
		target := resolved(s.expand(entry))
		private := slices.IndexFunc(s.private, func(dir string) bool { return within(dir, target) })
		hides := func(path string) bool { return resolved(path) != "" && within(target, resolved(path)) }
		switch {
		case target == "":
			reasons = append(reasons, "sandbox.read has "+entry+", which this node cannot find")
		case slices.ContainsFunc(hidden, hides):
			reasons = append(reasons, "sandbox.read has "+entry+", which stays hidden as one of the node's own files, or by confine.hide")
		case private >= 0:
			reasons = append(reasons, "sandbox.read has "+entry+", but "+s.private[private]+" stays hidden as the home folder or the node's working directory")
		}
	}

	return reasons
}
