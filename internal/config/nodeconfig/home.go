package nodeconfig

import (
	"os"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var (
	// namesFile matches the keys whose values are paths.
	namesFile  = lazy.Regexp(`[._](dir|file|cert|key|ca|credentials|tokens|hide|read_only|show|store)$`)
	homePrefix = lazy.Regexp(`^(~|\$HOME|\$\{HOME\})(/|$)`)
)

// ExpandHome replaces a leading ~ or $HOME in path. It reports false if path
// begins with a ~ or $ that it cannot replace. A path that exists as written is
// left alone, because earlier builds may have put their data there.
func ExpandHome(path, home string) (string, bool) {
	if strings.IndexAny(path, "~$") != 0 {
		return path, true
	}
	if _, err := os.Lstat(path); err == nil {
		return path, true
	}
	prefix := homePrefix.FindStringSubmatch(path)
	if prefix == nil || home == "" {
		return path, false
	}
	return home + path[len(prefix[1]):], true
}

func (l *loader) expandPaths(env []string) {
	var home string
	for _, pair := range env {
		if value, ok := strings.CutPrefix(pair, "HOME="); ok {
			home = value
		}
	}
	for _, f := range everyField {
		for _, path := range f.paths(&l.config) {
			var ok bool
			if *path, ok = ExpandHome(*path, home); !ok {
				from := l.sources[f.path]
				l.refuse(strictyaml.Problem{
					Source: from.name, Line: from.line, Column: from.column, Path: f.path,
					Message: strictyaml.Quote(*path) + " cannot be expanded: only ~/ and $HOME/ are, and only if HOME is set", Fix: "write the full path",
				})
			}
		}
	}
}

// paths returns the parts of the field's value that name files.
func (f field) paths(c *Config) (paths []*string) {
	if !namesFile.MatchString(f.path) {
		return nil
	}
	switch at := f.at(c).(type) {
	case *string:
		paths = append(paths, at)
	case *[]string:
		for i := range *at {
			paths = append(paths, &(*at)[i])
		}
	}
	return paths
}
