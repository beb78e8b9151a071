package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Widths in the summary of a role, in characters.
const (
	summaryWidth = 120
	repeatWidth  = 60 // a longer value is printed only for the first role that has it
)

// rolePath splits the path of a setting into its role and its key within the role.
var rolePath = lazy.Regexp(`^(roles\[[^\]]+\])\.(.+)$`)

// wholeRoles returns the changes of each role that a file adds or removes, by the role's path.
func wholeRoles(changes []*model.SettingChange) map[string][]*model.SettingChange {
	all := map[string][]*model.SettingChange{}
	whole := map[string][]*model.SettingChange{}
	for _, change := range changes {
		role, _ := splitRole(change.Path)
		all[role] = append(all[role], change)
	}

	for _, change := range changes {
		if role, key := splitRole(change.Path); key == "handle" && (change.Before == nil || change.After == nil) {
			whole[role] = all[role]
		}
	}

	return whole
}

// splitRole returns two empty texts for a setting that belongs to no role.
func splitRole(path string) (role, key string) {
	parts := rolePath.FindStringSubmatch(path)
	if parts == nil {
		return "", ""
	}

	return parts[1], parts[2]
}

// printWholeRole prints all settings of an added or removed role, several on a line. Nothing is cut, since the end of a
// prompt or a list matters as much as its start. printedBy has the role that each long setting was printed for.
func printWholeRole(w io.Writer, role string, changes []*model.SettingChange, printedBy map[string]string) {
	mark, what := "+", "added"
	if changes[0].After == nil {
		mark, what = "-", "removed"
	}
	fmt.Fprintf(w, "%s (%s)\n", display.Text(role), what)

	var lines []string
	for _, change := range changes {
		_, key := splitRole(change.Path)
		if key == "handle" {
			continue
		}

		value := strings.Join(valueLines(cmp.Or(change.After, change.Before)), " ")
		setting := display.Text(key) + ": " + display.Text(value)
		if first, printed := printedBy[setting]; printed {
			setting = display.Text(key) + " as in " + display.Text(first)
		} else if utf8.RuneCountInString(value) > repeatWidth {
			printedBy[setting] = role
		}

		if last := len(lines) - 1; last >= 0 && utf8.RuneCountInString(lines[last]+mark+" ; "+setting) <= summaryWidth {
			lines[last] += "; " + setting
		} else {
			lines = append(lines, setting)
		}
	}

	for _, line := range lines {
		fmt.Fprintln(w, mark, line)
	}
}
