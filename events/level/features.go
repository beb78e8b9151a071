package level

import (
	"embed"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// FeatureKind is a kind of feature.
type FeatureKind string

// The kinds of feature, as the files spell them.
const (
	Event FeatureKind = "event"
	Mail  FeatureKind = "mail"
	Tool  FeatureKind = "tool"
	// Key is a path in the company file, such as roles[].env.*. Above the base level it covers the
	// undeclared keys below it.
	Key FeatureKind = "key"
)

//go:embed features
var files embed.FS

var declared = mustLoad()

// Declared returns the level that a feature declares, if it does.
func Declared(kind FeatureKind, name string) (level int, ok bool) {
	level, ok = declared[kind][name]
	return level, ok
}

// Of returns the level that a feature needs. One that was not declared counts as new, which is the safe
// mistake. Mail is the exception, because senders may choose any type.
func Of(kind FeatureKind, name string) int {
	if level, ok := Declared(kind, name); ok {
		return level
	}
	if kind == Mail {
		return Base
	}
	return Max
}

// Names lists the features of a kind that a level introduced, sorted.
func Names(kind FeatureKind, level int) []string {
	var names []string
	for name, l := range declared[kind] {
		if l == level {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// mustLoad panics on a bad file, as regexp.MustCompile does: the files are part of the source.
func mustLoad() map[FeatureKind]map[string]int {
	all := map[FeatureKind]map[string]int{Event: {}, Mail: {}, Tool: {}, Key: {}}
	paths, _ := fs.Glob(files, "features/*/*.txt") // the pattern is valid
	for _, file := range paths {
		level, err := strconv.Atoi(path.Base(path.Dir(file)))
		if err != nil || level < Base || level > Max {
			panic("level: " + file + " is not in the folder of a level")
		}
		text, _ := files.ReadFile(file) // Glob found it
		for line := range strings.Lines(string(text)) {
			line, _, _ = strings.Cut(line, "#")
			words := strings.Fields(line)
			if len(words) == 0 {
				continue
			}
			names := all[FeatureKind(words[0])]
			if len(words) != 2 || names == nil || names[words[1]] != 0 {
				panic(fmt.Sprintf("level: %s: %q is not a kind and a new name", file, line))
			}
			names[words[1]] = level
		}
	}
	return all
}
