package archtest_test

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"path"
	"slices"
	"strings"
)

// Blank lines and comments count towards neither limit.
const (
	maxLines      = 500 // of a file
	maxStatements = 60  // of a function, with those of the function literals in it
)

// longFunctions are older than maxStatements. They may not grow.
var longFunctions = map[string]int{"audit.judgeFleet": 65, "company.readRole": 62, "graph.costs": 87}

// eachFile runs a rule over the hand-written Go files of a tree.
func eachFile(whole tree, rule func(goFile) []string) []string {
	var violations []string
	for _, pkg := range whole.packages {
		for _, file := range pkg.files {
			if !file.generated() {
				violations = append(violations, rule(file)...)
			}
		}
	}
	return violations
}

// checkFolders: every folder has a row in the table.
func checkFolders(whole tree) []string {
	var violations []string
	for _, pkg := range whole.packages {
		_, known := folders[pkg.folder()]
		if pkg.path != "" && !known && !isTestHelper(pkg.path) && !onlyGroups(pkg) {
			violations = append(violations, fmt.Sprintf(
				"%s: folder %s is not in the table of arch_test.go; give it a row and say why it may import what it does", pkg.path, pkg.folder()))
		}
	}
	return violations
}

// checkOurImports: the arrow between our folders. Tests may look further, for
// there an adapter asserts the interface of its consumer.
func checkOurImports(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		var violations []string
		for importPath, spec := range file.imports() {
			imported, ours := strings.CutPrefix(importPath, module+"/")
			if !ours {
				continue
			}
			from, target := rowOf(path.Dir(file.path)), rowOf(imported)
			switch rule := folders[from]; {
			case isTestHelper(imported) && !file.test:
				violations = append(violations, fmt.Sprintf("%s: imports %s: test helpers are for tests", file.at(spec), imported))
			case file.test || target == from || slices.Contains(anywhere, target):
			case slices.Contains(nobodyImports, goPackage{path: imported}.folder()) && !sameProgram(goPackage{path: imported}.folder(), file.folder()):
				violations = append(violations, fmt.Sprintf("%s: imports %s, which nobody may import: it stands at the end of the arrow", file.at(spec), imported))
			case !slices.Contains(rule.may, target) && !slices.Contains(rule.may, everything):
				violations = append(violations, fmt.Sprintf("%s: %s may not import %s: %s", file.at(spec), from, target, rule.why))
			}
		}
		return violations
	})
}

func sameProgram(a, b string) bool {
	return a == b || slices.Contains(commandLine, a) && slices.Contains(commandLine, b)
}

// makers make what a node consists of.
var makers = map[string][]string{"seat": {"New"}, "turn": {"NewInboxes"}, "duty": {"NewMailboxes", "NewRunner"}}

// checkAssembly: a node is wired in one place. Of two wirings tests would look at one, and
// users run the other.
func checkAssembly(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		var violations []string
		for folder, names := range makers {
			if file.folder() == "process" || file.folder() == folder {
				continue
			}
			for _, use := range file.uses(module+"/"+folder, names...) {
				violations = append(violations, fmt.Sprintf(
					"%s: %s.%s: process/ assembles nodes, and %s/ tests its own parts; a test starts a whole node with internal/node/nodetest",
					file.at(use), folder, use.Sel.Name, folder))
			}
		}
		return violations
	})
}

// rowOf is the row of the table that a package falls under: the nearest above it.
func rowOf(pkg string) string {
	for row := pkg; row != "."; row = path.Dir(row) {
		if _, has := folders[row]; has {
			return row
		}
	}
	return goPackage{path: pkg}.folder()
}

// checkThirdParty: each foreign module has its folders.
func checkThirdParty(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		var violations []string
		for path, spec := range file.imports() {
			host, _, _ := strings.Cut(path, "/")
			if !strings.Contains(host, ".") || path == module || strings.HasPrefix(path, module+"/") {
				continue
			}
			row := slices.IndexFunc(thirdParty, func(rule thirdPartyRule) bool { return strings.HasPrefix(path, rule.prefix) })
			if row < 0 {
				violations = append(violations, fmt.Sprintf(
					"%s: %s is not in the third-party table of arch_test.go; do without it, or add a row that says why and where", file.at(spec), path))
				continue
			}
			rule := thirdParty[row]
			allowed := slices.Contains(rule.in, file.folder()) ||
				file.test && (slices.Contains(rule.tests, everything) || slices.Contains(rule.tests, file.folder()))
			if !allowed {
				violations = append(violations, fmt.Sprintf("%s: %s may not import %s: %s", file.at(spec), file.folder(), path, rule.why))
			}
		}
		return violations
	})
}

// impure are standard packages that reach outside the arguments. Each stands
// for all below it ("os" for "os/exec").
var impure = []string{"context", "os", "net", "log", "math/rand", "crypto/rand", "syscall", "runtime", "testing"}

// checkPureImports: what a pure package computes depends on its arguments only.
func checkPureImports(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		if file.test || !slices.Contains(pure, file.folder()) {
			return nil
		}
		var violations []string
		for path, spec := range file.imports() {
			for _, banned := range impure {
				if path == banned || strings.HasPrefix(path, banned+"/") {
					violations = append(violations, fmt.Sprintf(
						"%s: %s is pure and may not import %s: every reader must compute the same from the same events; take the value as an argument",
						file.at(spec), file.folder(), path))
				}
			}
		}
		return violations
	})
}

// inShell says whether a file may ask the clock and start goroutines.
func inShell(file goFile) bool {
	return file.test || slices.Contains(shell, file.folder())
}

// checkGoStatements: goroutines only where somebody waits for them.
func checkGoStatements(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		if inShell(file) {
			return nil
		}
		var violations []string
		ast.Inspect(file.ast, func(node ast.Node) bool {
			if statement, is := node.(*ast.GoStmt); is {
				violations = append(violations, fmt.Sprintf(
					"%s: go statement in %s: goroutines belong to the shell, which owns them and waits for them", file.at(statement), file.folder()))
			}
			return true
		})
		return violations
	})
}

// checkClock: time comes into the core as a value.
func checkClock(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		if inShell(file) {
			return nil
		}
		var violations []string
		for _, use := range file.uses("time", "Now", "Since", "Until", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker") {
			violations = append(violations, fmt.Sprintf(
				"%s: time.%s in %s: no clock decides anything outside the shell; take the time or the elapsed duration as an argument",
				file.at(use), use.Sel.Name, file.folder()))
		}
		return violations
	})
}

// checkSleep: nobody waits by guessing how long something takes. Inside a
// synctest bubble a sleep moves fake time and guesses nothing.
func checkSleep(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		bubbles := bubblesOf(file)
		var violations []string
		for _, use := range file.uses("time", "Sleep") {
			if slices.ContainsFunc(bubbles, func(bubble ast.Node) bool { return encloses(bubble, use.Pos()) }) {
				continue
			}
			violations = append(violations, fmt.Sprintf(
				"%s: time.Sleep: too short on a slow machine and too long on every other; wait on an event, or move fake time inside synctest.Test", file.at(use)))
		}
		return violations
	})
}

// bubblesOf finds the calls that run their arguments under fake time.
func bubblesOf(file goFile) []ast.Node {
	runners := append(file.uses("testing/synctest", "Test"), file.uses("pgregory.net/rapid", "SyncTest")...)
	var bubbles []ast.Node
	ast.Inspect(file.ast, func(node ast.Node) bool {
		if call, is := node.(*ast.CallExpr); is && file.test {
			if selector, is := call.Fun.(*ast.SelectorExpr); is && slices.Contains(runners, selector) {
				bubbles = append(bubbles, call)
			}
		}
		return true
	})
	return bubbles
}

func encloses(node ast.Node, pos token.Pos) bool { return node.Pos() <= pos && pos < node.End() }

// checkBackground: every wait can be ended by its caller.
func checkBackground(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		// A program has no caller to cut off.
		tool := file.ast.Name.Name == "main" && slices.Contains([]string{"bench", "test/retest"}, file.folder())
		program := tool || file.path == "internal/job/sandbox/keeper.go" || slices.Contains(commandLine, file.folder())
		if file.test || program {
			return nil
		}
		var violations []string
		for _, use := range file.uses("context", "Background", "TODO") {
			violations = append(violations, fmt.Sprintf(
				"%s: context.%s cuts the caller off from what it started; pass the context down, and for a teardown that must finish use context.WithoutCancel with a timeout",
				file.at(use), use.Sel.Name))
		}
		return violations
	})
}

// checkFileSize: one idea a file.
func checkFileSize(whole tree) []string {
	var violations []string
	for _, text := range whole.texts {
		if text.lines > maxLines && !text.generated {
			violations = append(violations, fmt.Sprintf("%s: %d lines of code, at most %d: split it by idea before it grows into a second program", text.path, text.lines, maxLines))
		}
	}
	return violations
}

// checkFuncSize: a function is read at once or not at all. Tests may be long
// tables and stories.
func checkFuncSize(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		var violations []string
		for _, decl := range file.ast.Decls {
			function, is := decl.(*ast.FuncDecl)
			if !is || file.test {
				continue
			}

			limit := cmp.Or(longFunctions[path.Dir(file.path)+"."+function.Name.Name], maxStatements)
			if count := countStatements(function); count > limit {
				violations = append(violations, fmt.Sprintf(
					"%s: %s has %d statements, at most %d: keep the control flow here and move the leaves out", file.at(function), function.Name.Name, count, limit))
			}
		}
		return violations
	})
}

// countStatements also counts a statement in the header of an if, for or switch, so that moving one there gains nothing.
func countStatements(function *ast.FuncDecl) (count int) {
	for node := range ast.Preorder(function) {
		switch node.(type) {
		case *ast.BlockStmt, *ast.LabeledStmt: // these only wrap others
		case ast.Stmt:
			count++
		}
	}

	return count
}

// checkPackageDocs: a package says what it guarantees before it is used.
func checkPackageDocs(whole tree) []string {
	var violations []string
	for _, pkg := range whole.packages {
		sources, documented := 0, false
		for _, file := range pkg.files {
			if strings.HasSuffix(file.path, "_test.go") {
				continue
			}
			sources++
			name := file.ast.Name.Name
			doc := file.ast.Doc.Text()
			documented = documented || strings.HasPrefix(doc, "Package "+name+" ") || name == "main" && doc != ""
		}
		if sources > 0 && !documented {
			violations = append(violations, fmt.Sprintf("%s: no package doc: say what it guarantees, what it does not, and its concurrency rules", pkg.path))
		}
	}
	return violations
}

// drawers are names that say nothing about what is inside.
var drawers = []string{"util", "utils", "common", "helper", "helpers", "type", "types", "misc", "shared", "base", "lib"}

// checkNames: a package is named for what it gives.
func checkNames(whole tree) []string {
	var violations []string
	for _, pkg := range whole.packages {
		for element := range strings.SplitSeq(pkg.path, "/") {
			if slices.Contains(drawers, element) {
				violations = append(violations, fmt.Sprintf("%s: a package called %s collects whatever has no home; put each thing beside its only user", pkg.path, element))
			}
		}
	}
	return violations
}

// checkTestPackages: tests see what users see. A command cannot be imported, so
// its tests stand inside it; export_test.go is the door for the rest.
func checkTestPackages(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		name := file.ast.Name.Name
		inside := strings.HasSuffix(file.path, "_test.go") && !strings.HasSuffix(name, "_test")
		if !inside || name == "main" || slices.Contains(commandLine, path.Dir(file.path)) || strings.HasSuffix(file.path, "/export_test.go") {
			return nil
		}
		return []string{fmt.Sprintf("%s: package %s: test through the exported face (package %s_test), so that the inside stays free to change", file.path, name, name)}
	})
}
