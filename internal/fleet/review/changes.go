package review

import (
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/fleet/settings"
)

// A Change is one setting that a file changes. A value is nil if it is not set, and settings.Hidden if it is private.
type Change struct {
	Path          string
	Before, After *string
}

// An Edit is the settings that a person has changed in one revision.
type Edit struct {
	Revision uint64
	Actor    string
	Paths    []string
}

// A Revision is a stored company file.
type Revision struct {
	Number   uint64
	Actor    string
	Document []byte
}

// byPerson is false for a file that a node has brought along at its start.
func (r Revision) byPerson() bool { return r.Actor != "" && !strings.HasPrefix(r.Actor, "start:") }

// Compare returns what actor's file changes, and which edits it undoes. history has consecutive revisions, from the one in
// force backwards.
//
// A file undoes the last edit of a setting if another person made that edit, or if the file goes back to an earlier value.
// The second case finds an outdated file where everybody has the same name, as on a node without tokens.
func Compare(actor string, document []byte, history []Revision) (changes []Change, undone []Edit) {
	file := settings.Of(document)
	past := make([]settings.Values, max(len(history), 1))
	for i, revision := range history {
		past[i] = settings.Of(revision.Document)
	}

	inForce := past[0]
	undonePaths := make([][]string, len(history))
	for _, path := range inForce.Changed(file) {
		changes = append(changes, Change{Path: path, Before: shown(inForce, path), After: shown(file, path)})

		edit := slices.IndexFunc(past, func(v settings.Values) bool { return !v.Same(inForce, path) }) - 1
		if edit < 0 || !history[edit].byPerson() {
			continue
		}
		goesBack := slices.ContainsFunc(past, func(v settings.Values) bool { return v.Same(file, path) })
		if goesBack || history[edit].Actor != actor {
			undonePaths[edit] = append(undonePaths[edit], path)
		}
	}

	for i, paths := range undonePaths {
		if len(paths) > 0 {
			undone = append(undone, Edit{Revision: history[i].Number, Actor: history[i].Actor, Paths: paths})
		}
	}

	return changes, undone
}

var ruleCondition = regexp.MustCompile(`^roles\[[^\]]+\]\.rules\[[^\]]+\]\.(when|unless)$`)

// shown returns a value as people may see it. A rule's condition is hidden only if it quotes a text, which may be a
// credential, because a changed limit is what the reader most needs to see.
func shown(values settings.Values, path string) *string {
	value, has := values[path]
	if !has {
		return nil
	}

	plainCondition := ruleCondition.MatchString(path) && !strings.ContainsAny(value, "\"'`")
	if settings.Private(path) && !plainCondition {
		value = settings.Hidden
	}

	return &value
}
