// Package companydiff compares company files value by value.
package companydiff

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Values are the settings of a document by their paths, such as roles[support].runner.model.prompt. Roles and schedules
// go by their names, so that neither their order nor comments nor the layout make a difference.
type Values map[string]string

// Of returns none for a document that cannot be read.
func Of(doc []byte) Values {
	s := Values{}
	if root, _, ok := strictyaml.ParseApplied("", doc, company.MaxDocument); ok {
		s.add("", root)
	}

	return s
}

// add takes in n and all below it. A list of single values is one setting.
func (s Values) add(path string, n strictyaml.Place) {
	if !nested(n) {
		s[path] = textOf(n)
		return
	}

	i := 0
	for key, child := range n.Children() {
		if key == "" {
			s.add(path+"["+itemName(child, i)+"]", child)
		} else {
			s.add(strings.TrimPrefix(path+"."+key, "."), child)
		}
		i++
	}
}

// nested reports whether n is a map with a key, or a list that has one.
func nested(n strictyaml.Place) bool {
	for key, child := range n.Children() {
		if key != "" || nested(child) {
			return true
		}
	}

	return false
}

// itemName returns the handle or the name of an item of a list, or else its index.
func itemName(item strictyaml.Place, index int) string {
	fields := maps.Collect(item.Children())
	for _, key := range []string{"handle", "name"} {
		if n, ok := fields[key]; ok {
			return textOf(n)
		}
	}

	return strconv.Itoa(index)
}

func textOf(n strictyaml.Place) string {
	var texts []string
	n.EachScalar(func(_ strictyaml.Place, text string) { texts = append(texts, text) })

	return strings.Join(texts, ", ")
}

// Same reports whether both have the same value at the path, or both have none.
func (s Values) Same(o Values, path string) bool {
	ours, weHave := s[path]
	theirs, theyHave := o[path]

	return ours == theirs && weHave == theyHave
}

// Changed returns the sorted paths at which the two differ.
func (s Values) Changed(o Values) []string {
	paths := slices.AppendSeq(slices.Collect(maps.Keys(s)), maps.Keys(o))
	paths = slices.DeleteFunc(paths, func(path string) bool { return s.Same(o, path) })
	slices.Sort(paths)

	return slices.Compact(paths)
}

// StartActor and a node's id are the actor of a revision that the node's start has applied.
const StartActor = "start:"

// Hidden is shown in place of a private value.
const Hidden = "(hidden)"

// Private reports whether the value at a path may hold a credential.
func Private(path string) bool { return private.MatchString(path) }

// private matches the paths of values in which people write credentials, although the manual advises against it.
var private = lazy.Regexp(`(^|\.)(env|headers|exec|command|args|acp|sandbox\.(provider|setup)|config|url|oauth|data|options|when|unless|` +
	`key|password|secrets?|token|app_token|signing_secret)($|[.\[])`)
