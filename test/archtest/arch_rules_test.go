package archtest_test

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// Blank lines and comments count towards neither limit.
const (
	maxLines      = 500 // of a file
	maxStatements = 60  // of a function, with those of the function literals in it
)

// longFunctions are older than maxStatements. They may not grow.
var longFunctions = map[string]int{"internal/history/audit.judgeFleet": 65, "internal/config/company.readRole": 62, "graph.costs": 87}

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

// makers make what a node consists of.
var makers = map[paths][]string{
	"internal/fleet/seat": {"New"},
	"internal/fleet/duty": {"NewMailboxes", "NewRunner"},
	turnPackage:           {"NewInboxes"},
}

// checkAssembly: a node is wired in one place. Of two wirings tests would look at one, and
// users run the other.
func checkAssembly(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		var violations []string
		for pkg, names := range makers {
			if file.owner() == nodePackage || pkg.has(file.owner()) {
				continue
			}
			for _, use := range file.uses(module+"/"+string(pkg), names...) {
				violations = append(violations, fmt.Sprintf(
					"%s: %s: internal/node assembles nodes, and %s tests its own parts; a test starts a whole node with internal/node/nodetest",
					file.at(use), use.Sel.Name, pkg))
			}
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

// A program has no caller to cut off. Of toolPrograms, that holds for the main packages only.
const (
	commandLine  paths = "cmd/tenure cmd/node cmd/node/cli cmd/node/demo cmd/node/dev"
	toolPrograms paths = "test/bench/... test/retest"
)

// checkBackground: every wait can be ended by its caller.
func checkBackground(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		tool := file.ast.Name.Name == "main" && toolPrograms.has(file.dir())
		program := tool || file.path == "internal/job/sandbox/keeper.go" || commandLine.has(file.dir())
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

			limit := cmp.Or(longFunctions[file.dir()+"."+function.Name.Name], maxStatements)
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

// checkPackageDocs: a package says what it is for before it is used.
func checkPackageDocs(whole tree) (violations []string) {
	for _, pkg := range slices.Concat(whole.packages, whole.otherModules) {
		files := slices.DeleteFunc(slices.Clone(pkg.files), goFile.isTestFile)
		if len(files) == 0 { // a package of tests has its comment in one of them
			files = pkg.files
		}

		if !slices.ContainsFunc(files, hasPackageDoc) {
			violations = append(violations, pkg.path+`: no package comment: say what it is for, beginning with "Package" and its name`)
		}
	}

	return violations
}

func hasPackageDoc(file goFile) bool {
	name := strings.TrimSuffix(file.ast.Name.Name, "_test")
	doc := file.ast.Doc.Text()
	if name == "main" {
		return doc != ""
	}

	return strings.HasPrefix(doc, "Package "+name+" ") || strings.HasPrefix(doc, "Package "+name+"_test ")
}

// drawers are names that say nothing about what is inside.
var drawers = []string{"util", "utils", "common", "helper", "helpers", "type", "types", "misc", "shared", "base", "lib"}

// checkNames: a package is named for what it gives. internal/lib is no package, and only groups such packages.
func checkNames(whole tree) []string {
	var violations []string
	for _, pkg := range whole.packages {
		for element := range strings.SplitSeq(strings.TrimPrefix(pkg.path, "internal/lib/"), "/") {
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
		inside := file.isTestFile() && !strings.HasSuffix(name, "_test")
		if !inside || name == "main" || file.dir() == "cmd/node/cli" || strings.HasSuffix(file.path, "/export_test.go") {
			return nil
		}
		return []string{fmt.Sprintf("%s: package %s: test through the exported face (package %s_test), so that the inside stays free to change", file.path, name, name)}
	})
}
