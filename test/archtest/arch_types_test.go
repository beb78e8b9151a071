package archtest_test

import (
	"fmt"
	"go/ast"
	"maps"
	"slices"
	"strings"
	"testing"
)

// sharedTypeNames are those that may stand in several packages.
var sharedTypeNames = map[string][]string{
	"one thing, as each layer has it": {
		"AsOf", "BeforeHistoryError", "Bounds", "Claim", "Company", "Duty", "Fleet", "Hit", "Lease", "Limits", "Load", "Mailbox", "MailboxState",
		"Mailboxes", "Memories", "Node", "Page", "ResizeStep", "Retirement", "Seat", "Tenure", "TranscriptEntry",
	},
	"a word that the package's name completes": {
		"API", "Code", "Config", "Deps", "Document", "Error", "HeldError", "Request", "Runner", "Service", "Source", "Timings", "View", "Writer",
	},
}

// checkTypeNames: who reads the name of a landmark's type anywhere knows what it is. An interface is
// called like what it is to be given.
func checkTypeNames(whole tree) []string {
	where := map[string][]string{}
	for _, pkg := range whole.packages {
		if !isLandmark(pkg.path) {
			continue
		}
		for _, file := range pkg.files {
			if file.test || file.generated() {
				continue
			}
			ast.Inspect(file.ast, func(node ast.Node) bool {
				spec, is := node.(*ast.TypeSpec)
				if !is || !spec.Name.IsExported() || spec.Assign.IsValid() {
					return !is
				}
				if _, asked := spec.Type.(*ast.InterfaceType); !asked {
					where[spec.Name.Name] = append(where[spec.Name.Name], pkg.path)
				}
				return false
			})
		}
	}
	shared := slices.Concat(slices.Collect(maps.Values(sharedTypeNames))...)
	var violations []string
	for _, name := range slices.Sorted(maps.Keys(where)) {
		if len(where[name]) > 1 && !slices.Contains(shared, name) {
			violations = append(violations, fmt.Sprintf(
				"%s is a type in %s: give each a name of its own, or say in arch_types_test.go why they share it", name, strings.Join(where[name], " and ")))
		}
	}
	return violations
}

// TestTypeNames proves that no name stands for different things in two landmarks, and that
// the rule can fail.
func TestTypeNames(t *testing.T) {
	for _, violation := range checkTypeNames(loadTree(t)) {
		t.Error(violation)
	}
	found := checkTypeNames(synthetic(t, map[string]string{
		"events/a.go":              `package events; type Outcome string; type Port struct{}; type Seat struct{}`,
		"internal/fleet/seat/a.go": `package seat; type Outcome int; type Port interface{}; type Seat int; type outcome int`,
		"internal/turn/a.go":       `package turn; import "seat"; type Outcome = seat.Outcome`,
		"test/sim/a.go":            `package sim; type Port int`,
	}))
	if len(found) != 1 || !strings.Contains(found[0], "Outcome") {
		t.Errorf("got %q, want one objection, to Outcome", found)
	}
}
