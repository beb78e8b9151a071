package archtest_test

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// isLandmark reports whether a newcomer reads a package early: it belongs to the core, or is a folder of the tree.
func isLandmark(pkg string) bool { return core.has(pkg) || slices.Contains(folders, pkg) }

// withoutExample are landmarks that only internal/node puts together: an example would
// show how it does that, and not what the package is for.
const withoutExample paths = `internal/channel internal/estate internal/memory internal/turn
	internal/fleet/borrow internal/fleet/handoff internal/fleet/restart internal/fleet/roster`

// checkExamples: a newcomer sees what a landmark is for, in code that compiles. Packages without tests need none.
func checkExamples(whole tree) []string {
	var violations []string
	for _, pkg := range whole.packages {
		if !isLandmark(pkg.path) || withoutExample.has(pkg.path) {
			continue
		}
		tested, shown := false, false
		for _, file := range pkg.files {
			if !file.isTestFile() {
				continue
			}
			tested = true
			for _, decl := range file.ast.Decls {
				f, is := decl.(*ast.FuncDecl)
				shown = shown || is && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Example")
			}
		}
		if tested && !shown {
			violations = append(violations, fmt.Sprintf("%s: no Example: show a newcomer in a few lines what the package is for", pkg.path))
		}
	}
	return violations
}
