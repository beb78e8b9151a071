package archtest_test

import "go/ast"

// checkPatterns: every command, keeper and sandbox pays for what the program's packages do when it starts.
func checkPatterns(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		outsideProgram := file.test || within(file.path, "test")
		if outsideProgram {
			return nil
		}

		for _, use := range file.uses("regexp", "MustCompile", "Compile") {
			for _, decl := range file.ast.Decls {
				function, isFunction := decl.(*ast.FuncDecl)
				runsAtStart := !isFunction || function.Name.Name == "init"
				if runsAtStart && encloses(decl, use.Pos()) {
					violations = append(violations, file.at(use)+": this pattern is compiled at every start of the program; use lazy.Regexp of internal/lib")
				}
			}
		}

		return violations
	})
}
