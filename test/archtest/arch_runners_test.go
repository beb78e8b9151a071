package archtest_test

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// kindFiles know the kinds of runner: they parse them, construct them, or warn of one program's habits.
const kindFiles paths = `internal/config/company/seat.go internal/config/company/runner.go internal/config/company/models.go
	internal/config/company/agent_warnings.go internal/node/runners.go`

var (
	// kindField matches what tells a runner's kind when it is compared.
	kindField  = regexp.MustCompile(`\.(Model\.Prompt|Agent\.Name|Exec\.Program|Traits\(\)\.(Name|Key))\)?$`)
	echoField  = regexp.MustCompile(`\bRunner\.Echo$`)
	runnerType = regexp.MustCompile(`^\*?((runner|model|program)\.)?(Model|CLI|ACP|Exec|KeptExec|Service|Echo)$`)
)

// checkRunnerKinds: other code asks for a runner's traits, so that a new kind needs no visit to it.
func checkRunnerKinds(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || kindFiles.has(file.path) {
			return nil
		}
		isRunner := func(e ast.Expr) bool {
			m := runnerType.FindStringSubmatch(types.ExprString(e))
			return m != nil && (m[1] != "" || within(file.dir(), runnerPackage))
		}
		isField := func(e ast.Expr) bool { return e != nil && kindField.MatchString(types.ExprString(e)) }
		ast.Inspect(file.ast, func(node ast.Node) bool {
			checks := false
			switch node := node.(type) {
			case *ast.BinaryExpr:
				checks = node.Op.Precedence() == 3 && (isField(node.X) || isField(node.Y)) // a comparison
			case *ast.SwitchStmt:
				checks = isField(node.Tag)
			case *ast.SelectorExpr:
				checks = echoField.MatchString(types.ExprString(node))
			case *ast.TypeAssertExpr:
				checks = node.Type != nil && isRunner(node.Type)
			case *ast.CaseClause:
				checks = slices.ContainsFunc(node.List, isRunner)
			}
			if checks {
				violations = append(violations, file.at(node)+": checks a runner's kind: ask RunnerSpec.Traits or Runner.Traits instead")
			}
			return true
		})
		return violations
	})
}

// checkTurnKnowsNoRunner: a new kind of runner needs no change of the code that runs turns.
func checkTurnKnowsNoRunner(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || !within(file.dir(), turnPackage) {
			return nil
		}

		for importPath, spec := range file.imports() {
			if strings.HasPrefix(importPath, module+"/"+runnerPackage+"/") {
				violations = append(violations, file.at(spec)+": turn may import only the interface of runners: add a trait, or have the node pass in what you need")
			}
		}

		return violations
	})
}
