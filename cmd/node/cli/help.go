package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// helpGroups are the headings of the program's help. A command that is in none is listed last.
var helpGroups = []struct{ title, commands string }{
	{"Setup", "dev init run ready open company rehearse config provider slack integration"},
	{"Work", "send conversation inbox job turn work call schedule usage memory sender erase erasure"},
	{"Shared Record", "task page file search estate retention"},
	{"Fleet", "fleet node seat saga mailbox duty server"},
	{"History", "event audit archive replay backup"},
}

func arrangeHelp(root *cobra.Command) {
	for _, g := range helpGroups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title + " Commands:"})
		for _, cmd := range root.Commands() {
			if slices.Contains(strings.Fields(g.commands), cmd.Name()) {
				cmd.GroupID = g.title
			}
		}
	}
}
