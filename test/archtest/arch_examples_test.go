package archtest_test

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// withoutExample are packages that only package process puts together: an example would
// show how it does that, and not what the package is for.
var withoutExample = []string{"handoff", "memory", "operate", "roster", "transcript"}

// checkExamples: a newcomer sees what a package is for, in code that compiles. Packages
// without tests need none, nor do those that no other module can import.
func checkExamples(whole tree) []string {
	var violations []string
	for _, pkg := range whole.packages {
		if strings.HasPrefix(pkg.path, "internal/") || isTestHelper(pkg.path) || slices.Contains(nobodyImports, pkg.folder()) {
			continue
		}
		tested, shown := false, slices.Contains(withoutExample, pkg.path)
		for _, file := range pkg.files {
			if !strings.HasSuffix(file.path, "_test.go") || file.ast.Name.Name == "main" {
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
