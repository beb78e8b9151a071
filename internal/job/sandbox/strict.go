package sandbox

import (
	"cmp"
	"os"
	osuser "os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Strict is what `confine: strict` means on one node.
type Strict struct {
	Private []string // the folders that it hides, without links; never the root

	home string   // what ~ stands for; "" if the node's user has no home folder
	path []string // the absolute folders of PATH
}

// StrictHere returns the Strict of this process.
func StrictHere() Strict {
	homes := []string{os.Getenv("HOME")}
	if u, err := osuser.LookupId(strconv.Itoa(os.Geteuid())); err == nil { // a container's user often has no entry
		homes = append(homes, u.HomeDir)
	}

	var s Strict
	s.home = cmp.Or(homes...)
	workdir, _ := os.Getwd() // "" once it is removed, and then it has no files
	for _, dir := range append(homes, workdir) {
		if target := withoutLinks(dir); target != "" && target != "/" {
			s.Private = append(s.Private, target)
		}
	}

	// In a sandbox, a relative or empty entry means a folder of the sandbox, not of the node.
	s.path = slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(dir string) bool { return !filepath.IsAbs(dir) })

	return s
}

// shown returns what a sandbox with these entries of sandbox.read may see below the private folders, besides its command.
func (s Strict) shown(read []string) []string {
	shown := slices.Clone(s.path)
	for _, entry := range read {
		if path := s.expand(entry); path != "" {
			shown = append(shown, path)
		}
	}

	return shown
}

// expand returns the path of an entry of sandbox.read, or "" if it is in a home folder and there is none.
func (s Strict) expand(entry string) string {
	rest, inHome := strings.CutPrefix(entry, "~/")
	switch {
	case !inHome:
		return entry
	case s.home == "":
		return ""
	}

	return s.home + "/" + rest
}

// NotShown explains the entries of PATH and of sandbox.read that do not show all that they name. hidden is as in LocalConfig.
func (s Strict) NotShown(read, hidden []string) (reasons []string) {
	for _, dir := range s.path {
		if slices.Contains(s.Private, withoutLinks(dir)) {
			reasons = append(reasons, "PATH has "+dir+", which confine: strict hides")
		}
	}

	for _, entry := range read {
		target := withoutLinks(s.expand(entry))
		private := slices.IndexFunc(s.Private, func(dir string) bool { return isWithin(dir, target) })
		hides := func(path string) bool { return withoutLinks(path) != "" && isWithin(target, withoutLinks(path)) }
		switch {
		case target == "":
			reasons = append(reasons, "sandbox.read has "+entry+", which this node cannot find")
		case slices.ContainsFunc(hidden, hides):
			reasons = append(reasons, "sandbox.read has "+entry+", which stays hidden as one of the node's own files, or by confine.hide")
		case private >= 0:
			reasons = append(reasons, "sandbox.read has "+entry+", but "+s.Private[private]+" stays hidden as the home folder or the node's working directory")
		}
	}

	return reasons
}

// withoutLinks returns where a path leads, or "" if nothing is there.
func withoutLinks(path string) string {
	target, err := filepath.EvalSymlinks(path)
	if err != nil || path == "" {
		return ""
	}

	return target
}

// isWithin reports whether path is dir or below it.
func isWithin(path, dir string) bool {
	return strings.HasPrefix(path+"/", strings.TrimSuffix(dir, "/")+"/")
}
