package company

import (
	"path"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// strict is the value of confine that also hides the home folder and the node's working directory.
const strict = "strict"

// readStrict reads `confine: strict` into the role's sandbox, which must have been read.
func (r *Role) readStrict(role strictyaml.Map) {
	n, has := role.Get("confine")
	if !has || !isWord(n, strict) {
		sandbox, _ := role.Get("sandbox")
		if r.Sandbox != nil && r.Sandbox.Read != nil {
			placesAt(sandbox, "read")[0].Refuse("is only for confine: strict", "set confine: strict on the role, or remove read")
		}
		return
	}

	switch {
	case r.Runner.kind != runners.Sandbox:
		n.Refuse("strict needs a runner that hands each mail to the sandbox", "write runner: {sandbox: {}}, or confine: bwrap")
	case r.Sandbox == nil: // checkToolless has asked for one
	case !r.Sandbox.Local():
		n.Refuse("strict works only with a local sandbox", "remove sandbox.provider, or write confine: bwrap")
	default:
		r.Sandbox.Strict = true
	}
}

var homeVariable = lazy.Regexp(`^\$(HOME|\{HOME\})(/|$)`)

// readShown reads sandbox.read, and returns nil without that key. The node that hosts a sandbox replaces the ~ of a path.
func readShown(sandbox strictyaml.Map) []string {
	n, has := sandbox.Get("read")
	if !has {
		return nil
	}

	paths := []string{}
	entries, _ := n.Values(MaxArgs)
	for _, entry := range entries {
		text, ok := entry.Scalar()
		if !ok {
			continue
		}

		quoted := strictyaml.Quote(text)
		text = homeVariable.ReplaceAllString(text, "~/")
		clean := path.Clean(text)
		whole := strings.HasPrefix(clean, "/") || strings.HasPrefix(text, "~/")
		switch {
		case clean == "~" || clean == "/":
			entry.Refuse(quoted+" would show all that strict hides", "name the folders that the command needs, such as ~/.nvm")
		case !whole || slices.Contains(strings.Split(text, "/"), "..") || strings.ContainsRune(text, 0):
			entry.Refuse(quoted+" is not the whole path of a file or folder", "write one such as ~/.nvm or /home/ada/tools, without ..")
		case strings.ContainsAny(text, "*$"):
			entry.Warn("patterns and variables in "+quoted+" are not replaced", "name the folder above them")
		}
		paths = append(paths, clean)
	}

	return paths
}

// homeRisks returns that the command of a repository can read the home folder, since what it prints is published.
func (r Role) homeRisks() []Risk {
	if r.Sandbox == nil || r.Sandbox.Repository == nil || r.Sandbox.Strict {
		return nil
	}

	return []Risk{{
		r.Handle, "confine",
		"the command of " + r.Handle + " can read the home folder of the node's user, such as ~/.ssh, and what it prints becomes a comment on the forge",
		"write confine: strict, and list in sandbox.read what the command needs from there",
	}}
}
