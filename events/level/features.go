package level

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// FeatureKind is a kind of feature.
type FeatureKind string

// The kinds of feature, as features.txt spells them.
const (
	Event FeatureKind = "event"
	Mail  FeatureKind = "mail"
	Tool  FeatureKind = "tool"
	// Key is a path in the company file, such as roles[].env.*. Above the base level it covers the
	// undeclared keys below it.
	Key FeatureKind = "key"
)

//go:embed features.txt
var features string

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

// mustLoad panics on a bad line, as regexp.MustCompile does: the file is part of the source.
func mustLoad() map[FeatureKind]map[string]int {
	all := map[FeatureKind]map[string]int{Event: {}, Mail: {}, Tool: {}, Key: {}}
	level := 0
	for line := range strings.Lines(features) {
		kind, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		names := all[FeatureKind(kind)]
		switch {
		case kind == "" || kind == "#":
		case kind == "level" && name == strconv.Itoa(level+1) && level < Max:
			level++
		case names != nil && names[name] == 0 && level > 0:
			names[name] = level
		default:
			panic(fmt.Sprintf("level: %q is neither the next level nor a kind and a new name", line))
		}
	}

	return all
}
