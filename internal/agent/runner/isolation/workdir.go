package isolation

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// marksDir is the folder below Node.SeatsDir that names the entries which have been private.
const marksDir = "_private"

// showWorkdir shows the node's working directory without its private entries. Such an entry shows whole if the command
// names something in it.
func showWorkdir(c *subprocess.Confinement, dir string, private []fs.DirEntry, named []string) {
	c.Shown = append(c.Shown, dir)
	if len(private) == 0 {
		return
	}

	given := resolvedAll(slices.Concat(c.Shown, c.Own))
	wanted := append(resolvedAll(named), named...)
	for _, e := range private {
		path := filepath.Join(dir, e.Name())
		isBelow := func(other string) bool { return within(other, path) }
		switch {
		case slices.ContainsFunc(wanted, isBelow), slices.Contains(given, path):
		case e.IsDir() && slices.ContainsFunc(given, isBelow):
			c.Private = append(c.Private, path)
		default:
			c.Hidden = append(c.Hidden, path)
		}
	}
}

// private returns those entries of the working directory that only their owner may read, as backups, exports and the
// folders of `tenure init` are. Landlock cannot refuse chmod, so a program could open such an entry for the next one. There
// an entry that has been private stays so for as long as it exists.
func (n Node) private(entries []fs.DirEntry) []fs.DirEntry {
	if n.SeatsDir == "" || subprocess.CanUseBubblewrap() == nil {
		return slices.DeleteFunc(entries, isPublic)
	}

	marks := filepath.Join(n.SeatsDir, marksDir)
	marked, _ := os.ReadDir(marks) // there are none at first
	for _, mark := range marked {
		if !hasEntry(entries, mark) {
			_ = os.Remove(filepath.Join(marks, mark.Name())) // else a later entry of that name is hidden too
		}
	}

	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return isPublic(e) && !hasEntry(marked, e) })
	for _, e := range entries {
		if !hasEntry(marked, e) {
			_ = os.MkdirAll(filepath.Join(marks, e.Name()), 0o700) // else the next start tries again
		}
	}

	return entries
}

func isPublic(e fs.DirEntry) bool {
	const groupOrOthersRead = 0o044
	info, err := e.Info()

	return err == nil && info.Mode()&groupOrOthersRead != 0
}

func hasEntry(entries []fs.DirEntry, e fs.DirEntry) bool {
	return slices.ContainsFunc(entries, func(other fs.DirEntry) bool { return other.Name() == e.Name() })
}
