package archtest_test

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// The rules in this file hold for new lines only. They are those for which golangci-lint has no linter.

const (
	maxConditions = 4  // that && and || join in one unnamed expression
	maxParagraph  = 10 // statements of one block in a row, without a blank line or a comment
)

// checkReadable objects to what makes a reader stop, where it begins on a new line.
func checkReadable(file goFile, isNew func(line int) bool) (violations []string) {
	ast.PreorderStack(file.ast, nil, func(node ast.Node, parents []ast.Node) bool {
		if len(parents) == 0 || !isNew(file.line(node.Pos())) {
			return true
		}

		var advice string
		switch parent := parents[len(parents)-1]; {
		case hidesAssignment(node, parent):
			advice = "the condition does not use this assignment: write it as a statement of its own"
		case assignsUnrelated(node, parent):
			advice = "one statement assigns unrelated things: write one assignment for each"
		case countConditions(node) > maxConditions && needsName(parents):
			advice = fmt.Sprintf("more than %d conditions in one: name its parts with variables or a function", maxConditions)
		case placeInParagraph(file, node, parent, isNew) == maxParagraph+1:
			advice = fmt.Sprintf("more than %d statements in a row: put blank lines between the steps", maxParagraph)
		default:
			return true
		}

		violations = append(violations, file.at(node)+": "+advice)

		return true
	})

	return violations
}

func (f goFile) line(pos token.Pos) int { return f.fset.Position(pos).Line }

// hidesAssignment finds the assignment in `if err = ErrNotFound; files != nil`.
func hidesAssignment(node, parent ast.Node) bool {
	assign, is := node.(*ast.AssignStmt)
	if !is {
		return false
	}

	var conditions []ast.Expr
	switch parent := parent.(type) {
	case *ast.IfStmt:
		for branch := parent; branch != nil; branch, _ = branch.Else.(*ast.IfStmt) {
			conditions = append(conditions, branch.Cond)
		}
	case *ast.SwitchStmt:
		if parent.Tag != nil {
			conditions = append(conditions, parent.Tag)
		}
		for _, clause := range parent.Body.List {
			conditions = append(conditions, clause.(*ast.CaseClause).List...)
		}
	default:
		return false
	}

	// Of the results of one call, it is enough that one is tested.
	if len(assign.Rhs) == 1 {
		return !mentions(conditions, assign.Lhs...)
	}

	return slices.ContainsFunc(assign.Lhs, func(target ast.Expr) bool { return !mentions(conditions, target) })
}

// mentions reports whether any of the targets is part of any of the expressions.
func mentions(expressions []ast.Expr, targets ...ast.Expr) bool {
	parts := map[string]bool{}
	for _, expression := range expressions {
		for node := range ast.Preorder(expression) {
			if part, is := node.(ast.Expr); is {
				parts[types.ExprString(part)] = true
			}
		}
	}

	return slices.ContainsFunc(targets, func(target ast.Expr) bool { return parts[types.ExprString(target)] })
}

// assignsUnrelated finds `who, prompts := callerOf(ctx), []Prompt{}`. Values count as related if they are made in the
// same way. It leaves alone a header, which has room for one statement only, and what would change if it were split.
func assignsUnrelated(node, parent ast.Node) bool {
	assign, is := node.(*ast.AssignStmt)
	if !is || len(assign.Rhs) < 2 || statementsOf(parent) == nil {
		return false
	}
	if isNamed(assign.Lhs[1], "want") || mentions(assign.Rhs[1:], assign.Lhs[0]) {
		return false
	}

	return slices.ContainsFunc(assign.Rhs, func(value ast.Expr) bool { return makerOf(value) != makerOf(assign.Rhs[0]) })
}

// makerOf names the function or type that makes a value. It is "" for variables, constants and arithmetic.
func makerOf(value ast.Expr) string {
	switch value := value.(type) {
	case *ast.UnaryExpr:
		return makerOf(value.X)
	case *ast.CompositeLit:
		return types.ExprString(value.Type)
	case *ast.FuncLit:
		return "func"
	case *ast.CallExpr:
		if method, is := value.Fun.(*ast.SelectorExpr); is {
			return method.Sel.Name
		}
		if !isNamed(value.Fun, "len") {
			return types.ExprString(value.Fun)
		}
	}

	return ""
}

func countConditions(node ast.Node) int {
	switch node := node.(type) {
	case *ast.ParenExpr:
		return countConditions(node.X)
	case *ast.UnaryExpr:
		return countConditions(node.X)
	case *ast.BinaryExpr:
		if node.Op == token.LAND || node.Op == token.LOR {
			return countConditions(node.X) + countConditions(node.Y)
		}
	}

	return 1
}

// needsName reports whether an expression with these parents is a whole condition that nothing names.
func needsName(parents []ast.Node) bool {
	switch parent := parents[len(parents)-1].(type) {
	case *ast.IfStmt, *ast.ForStmt, *ast.CaseClause:
		return true
	case *ast.ReturnStmt:
		// A function names the only result of its last statement.
		_, endsFunction := parents[len(parents)-3].(*ast.FuncDecl)
		return !endsFunction || len(parent.Results) > 1
	}

	return false
}

// placeInParagraph counts the new statements that follow each other without a gap, up to and including node.
func placeInParagraph(file goFile, node, parent ast.Node, isNew func(line int) bool) int {
	switch node.(type) {
	case *ast.CaseClause, *ast.CommClause: // cases are a table, not steps
		return 0
	}

	var place, lastLine int
	for _, statement := range statementsOf(parent) {
		switch line := file.line(statement.Pos()); {
		case !isNew(line):
			place = 0
		case line > lastLine+1:
			place = 1
		default:
			place++
		}

		if statement == node {
			return place
		}
		lastLine = file.line(statement.End())
	}

	return 0
}

func statementsOf(node ast.Node) []ast.Stmt {
	switch node := node.(type) {
	case *ast.BlockStmt:
		return node.List
	case *ast.CaseClause:
		return node.Body
	case *ast.CommClause:
		return node.Body
	}

	return nil
}

// A lineRule objects to what it finds on the new lines of a file.
type lineRule func(file goFile, isNew func(line int) bool) []string

func checkNewLines(t *testing.T, rule lineRule) {
	t.Helper()

	added := linesSince(t, lastOldCommit(t))
	violations := eachFile(loadTree(t), func(file goFile) []string {
		return rule(file, func(line int) bool { return added.has(file.path, line) })
	})

	for _, violation := range violations {
		t.Error(violation)
	}
}

func TestNewLinesAreReadable(t *testing.T) { checkNewLines(t, checkReadable) }

func TestReadableRulesCanFail(t *testing.T) {
	paragraph := strings.Repeat("g()\n", maxParagraph)
	checkSamples(t, checkReadable, []sample{
		{"if err = ErrNotFound; r.files != nil {}", "does not use"},
		{"if a, b := g(), h(); a {}", "does not use"},
		{"switch n := g(); kind { case 1: h(n) }", "does not use"},
		{"if v, err := g(); err == nil {}", ""},
		{"if r.n = g(); a {} else if r.n > 0 {}", ""},
		{"switch n := g(); { case n > 0: }", ""},

		{"who, prompts := callerOf(ctx), []Prompt{}", "unrelated"},
		{"a, b := g(1), g(2); lo, hi := 0, len(s); a, b = b, g(a); got, want := g(), 1", ""},
		{"for i, n := 0, g(); i < n; i++ {}", ""},

		{"if a && b && !(c || d || e) {}", "conditions"},
		{"return n, a && b && c && d && e", "conditions"},
		{"if a && b && c && d {}", ""},
		{"all := a && b && c && d && e; return a || b || c || d || e", ""},

		{paragraph + paragraph, "blank lines"},
		{paragraph + "\n" + paragraph, ""},
		{"switch {\n" + strings.Repeat("case a:\n", maxParagraph+1) + "}", ""},
	})
}

// A sample is the body of a function, with a part of the one objection to it, or "" if it is fine.
type sample struct{ body, want string }

func checkSamples(t *testing.T, rule lineRule, samples []sample) {
	t.Helper()

	for _, test := range samples {
		file, err := parseFile("seat/a.go", "package seat\nfunc f() {\n"+test.body+"\n}")
		if err != nil {
			t.Fatal(err)
		}

		var want []string
		if test.want != "" {
			want = append(want, test.want)
		}

		if got := rule(file, func(int) bool { return true }); !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("%s: got %q, want %q", test.body, got, want)
		}
		if got := rule(file, func(int) bool { return false }); got != nil {
			t.Errorf("%s: got %q for old lines", test.body, got)
		}
	}
}
