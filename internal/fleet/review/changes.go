package review

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/companydiff"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A Change is one setting that a file changes. A value is nil if it is not set, and companydiff.Hidden if it is private.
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
func (r Revision) byPerson() bool {
	return r.Actor != "" && !strings.HasPrefix(r.Actor, companydiff.StartActor)
}

// Compare returns a report of what actor's file changes, and whose edits. history has consecutive revisions, from the one in
// force backwards.
//
// A file undoes the last edit of a setting if it goes back to an earlier value. The actor's own edits count too, which finds
// an outdated file where everybody has the same name. A new value gets a warning only if another person made that edit.
func Compare(actor string, document []byte, history []Revision) (r Report) {
	file := companydiff.Of(document)
	past := make([]companydiff.Values, max(len(history), 1))
	for i, revision := range history {
		past[i] = companydiff.Of(revision.Document)
	}

	inForce := past[0]
	undonePaths := make([][]string, len(history))
	changedPaths := make([][]string, len(history))
	for _, path := range inForce.Changed(file) {
		r.Changes = append(r.Changes, Change{Path: path, Before: shown(inForce, path), After: shown(file, path)})

		edit := slices.IndexFunc(past, func(v companydiff.Values) bool { return !v.Same(inForce, path) }) - 1
		if edit < 0 || !history[edit].byPerson() {
			continue
		}
		goesBack := slices.ContainsFunc(past, func(v companydiff.Values) bool { return v.Same(file, path) })
		if goesBack {
			undonePaths[edit] = append(undonePaths[edit], path)
		} else if history[edit].Actor != actor {
			changedPaths[edit] = append(changedPaths[edit], path)
		}
	}

	for i, revision := range history {
		if paths := undonePaths[i]; len(paths) > 0 {
			r.Undoes = append(r.Undoes, Edit{Revision: revision.Number, Actor: revision.Actor, Paths: paths})
		}
		if paths := changedPaths[i]; len(paths) > 0 {
			text := fmt.Sprintf("the file changes what %s last edited in revision %d: %s", revision.Actor, revision.Number, strings.Join(paths, ", "))
			r.Warnings = append(r.Warnings, company.Problem{Message: events.Shorten(text, maxMessage)})
		}
	}

	return r
}

var (
	ruleCondition = lazy.Regexp(`^roles\[[^\]]+\]\.rules\[[^\]]+\]\.(when|unless)$`)
	restSchema    = lazy.Regexp(`^(roles\[[^\]]+\]\.)?servers[.\[][^.]+\.operations\.[^.]+\.args($|\.)`)
	schemaValue   = lazy.Regexp(`\.(const|default|enum|examples?)($|[.\[])`)
)

// shown returns a value as people may see it. A rule's condition is hidden only if it quotes a text, which may be a
// credential, because a changed limit is what the reader most needs to see. Of a REST operation's schema, only the values
// that it gives for arguments are hidden.
func shown(values companydiff.Values, path string) *string {
	value, has := values[path]
	if !has {
		return nil
	}

	plainCondition := ruleCondition.MatchString(path) && !strings.ContainsAny(value, "\"'`")
	plainSchema := restSchema.MatchString(path) && !schemaValue.MatchString(path)
	if companydiff.Private(path) && !plainCondition && !plainSchema {
		value = companydiff.Hidden
	}

	return &value
}
