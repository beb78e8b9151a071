package company

import (
	"path"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// strict is the value of confine that sandbox.read needs below feature level 7.
const strict = "strict"

// readConfine reads a key that the manual does not have, because this build isolates every program. Stored revisions have
// it, and nodes below feature level 7 isolate only the roles that do. Such a role keeps what the key gave it: see isolation.Seat.
func (r *Role) readConfine(role strictyaml.Map) {
	n, has := role.Get("confine")
	if !has {
		return
	}

	r.Confine = true
	if with, ok := n.Word("bwrap", strict); ok && with != "bwrap" && with != strict {
		n.Refuse(strictyaml.Quote(with)+" cannot confine a program", removeConfine)
	}
}

const removeConfine = "remove confine; programs are isolated without it"

// readStrict reads `confine: strict` into the role's sandbox, which must have been read.
func (r *Role) readStrict(role strictyaml.Map) {
	n, has := role.Get("confine")
	if !has || !isWord(n, strict) {
		return
	}

	switch {
	case r.Runner.kind != runners.Sandbox:
		n.Refuse("strict needs a runner that hands each mail to the sandbox", removeConfine)
	case r.Sandbox == nil: // checkToolless has asked for one
	case !r.Sandbox.Local():
		n.Refuse("strict works only with a local sandbox", "remove confine")
	default:
		r.Sandbox.Strict = true
	}
}

var homeVariable = lazy.Regexp(`^\$(HOME|\{HOME\})(/|$)`)

// readShown reads sandbox.read, and returns nil without that key. The node that hosts a sandbox replaces the ~ of a path.
func readShown(sandbox strictyaml.Map, s *events.SandboxSpec) []string {
	n, has := sandbox.Get("read")
	if !has {
		return nil
	}
	if !s.Local() {
		n.Refuse("works only in a local sandbox, because it names the node's files", "remove provider or read")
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
			entry.Refuse(quoted+" would show all that isolation hides", "name the folders that the command needs, such as ~/.nvm")
		case !whole || slices.Contains(strings.Split(text, "/"), "..") || strings.ContainsRune(text, 0):
			entry.Refuse(quoted+" is not the whole path of a file or folder", "write one such as ~/.nvm or /home/ada/tools, without ..")
		case strings.ContainsAny(text, "*$"):
			entry.Warn("patterns and variables in "+quoted+" are not replaced", "name the folder above them")
		}
		paths = append(paths, clean)
	}

	return paths
}
