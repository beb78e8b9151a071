package archtest_test

import (
	"go/ast"
	"go/types"
	"strings"
)

// checkCopies: small jobs have one function each. Copies drift apart in what they do at the edges.
func checkCopies(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test {
			return nil
		}
		ast.Inspect(file.ast, func(node ast.Node) bool {
			if home, use := homeOf(node); home != "" && file.dir() != home {
				violations = append(violations, file.at(node)+": use "+use+" of "+home)
			}
			return true
		})
		return violations
	})
}

// homeOf returns the package and the function that do the job of node, if it looks like a copy.
func homeOf(node ast.Node) (home, use string) {
	switch node := node.(type) {
	case *ast.RangeStmt:
		if types.ExprString(node.X) == "maxConflicts" {
			return "events", "RetryOnConflict"
		}
	case *ast.CallExpr:
		called := types.ExprString(node.Fun)
		if strings.HasSuffix(called, ".SetEscapeHTML") {
			return "internal/lib/plainjson", "Marshal, Line or NewEncoder"
		}
		if called != "strings.ToValidUTF8" {
			break
		}
		if _, cuts := node.Args[0].(*ast.SliceExpr); cuts {
			return "internal/lib/shorten", "Bytes or LastBytes"
		}
	}
	return "", ""
}
