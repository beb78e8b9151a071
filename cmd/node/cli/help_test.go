package cli

import (
	"slices"
	"testing"
)

func TestEveryCommandHasAHeading(t *testing.T) {
	for _, cmd := range program().rootCommand().Commands() {
		if cmd.IsAvailableCommand() && cmd.GroupID == "" && !slices.Contains([]string{"mcp", "version"}, cmd.Name()) {
			t.Errorf("add %s to helpGroups", cmd.Name())
		}
	}
}
