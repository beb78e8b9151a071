package archtest_test

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"testing"
)

// Like those of readable_test.go, the two rules in this file hold for new lines only.

// checkBrackets finds `a || b && c`, whose reader must remember which operator binds more tightly.
func checkBrackets(file goFile, isNew func(line int) bool) (violations []string) {
	ast.PreorderStack(file.ast, nil, func(node ast.Node, parents []ast.Node) bool {
		and, is := node.(*ast.BinaryExpr)
		if !is || and.Op != token.LAND {
			return true
		}

		or, is := parents[len(parents)-1].(*ast.BinaryExpr)
		if !is || or.Op != token.LOR {
			return true
		}

		if isNew(file.line(and.OpPos)) || isNew(file.line(or.OpPos)) {
			violations = append(violations, file.at(and)+": && stands beside ||: put brackets around the part with &&")
		}

		return true
	})

	return violations
}

var (
	errorName = regexp.MustCompile(`(^|\.)err([A-Z0-9]\w*)?$|Err$`)

	// partialResult matches the functions whose result is valid beside an error, as the count of an io.Reader is.
	partialResult = regexp.MustCompile(`^(Read(At|AtLeast|Full|From|All|Bytes|Slice|String)?|Write(At|String|To)?|Copy(N|Buffer)?|Peek|(Combined)?Output)$`)
)

// checkErrorFirst finds a result that is used before anything has looked at the error of its call. It reads syntax only,
// so it knows an error by its name.
func checkErrorFirst(file goFile, isNew func(line int) bool) (violations []string) {
	ast.PreorderStack(file.ast, nil, func(node ast.Node, parents []ast.Node) bool {
		assign, is := node.(*ast.AssignStmt)
		if !is {
			return true
		}

		call, fails := uncheckedCallOf(assign)
		if !fails {
			return true
		}

		if use := call.firstUseIn(parents[len(parents)-1]); use != nil && isNew(file.line(use.Pos())) {
			violations = append(violations, fmt.Sprintf(
				"%s: %s is used before %s is checked: check the error first", file.at(use), types.ExprString(use), call.err))
		}

		return true
	})

	return violations
}

// An uncheckedCall has returned results and an error. The names are those that they were assigned to.
type uncheckedCall struct {
	end     token.Pos // of the assignment
	results []string
	err     string
}

func uncheckedCallOf(assign *ast.AssignStmt) (call uncheckedCall, fails bool) {
	if len(assign.Rhs) > 1 || partialResult.MatchString(makerOf(assign.Rhs[0])) {
		return call, false
	}

	var names []string
	for _, target := range assign.Lhs {
		names = append(names, types.ExprString(target))
	}
	last := len(names) - 1

	return uncheckedCall{assign.End(), names[:last], names[last]}, last > 0 && errorName.MatchString(names[last])
}

// firstUseIn returns the first use of a result in the call's block, if it comes before the first use of the error.
// A result may be passed on together with its error, as in `return f(x), err`.
func (c uncheckedCall) firstUseIn(block ast.Node) (use ast.Expr) {
	var aroundUse []ast.Node
	var checked bool

	readsAfter(block, c.end, func(read ast.Expr, parents []ast.Node) {
		switch name := types.ExprString(read); {
		case checked:
		case name == c.err:
			checked = true
			if use != nil && passesBoth(aroundUse, parents) {
				use = nil
			}
		case use == nil && name != "_" && slices.Contains(c.results, name):
			use = read
			aroundUse = slices.Clone(parents)
		}
	})

	return use
}

// readsAfter visits the variables and fields that a block reads after pos, in the order of the source. It leaves out
// what runs later, which is deferred calls and function literals.
func readsAfter(block ast.Node, pos token.Pos, visit func(read ast.Expr, parents []ast.Node)) {
	ast.PreorderStack(block, nil, func(node ast.Node, parents []ast.Node) bool {
		switch node.(type) {
		case *ast.DeferStmt, *ast.FuncLit:
			return false
		case *ast.Ident, *ast.SelectorExpr:
			read := node.(ast.Expr)
			if read.Pos() >= pos && !onlyNamed(read, parents[len(parents)-1]) {
				visit(read, parents)
			}
		}

		return node.End() > pos
	})
}

// onlyNamed reports whether name is the target of an assignment or the name of a field, and so reads no variable.
func onlyNamed(name ast.Expr, parent ast.Node) bool {
	switch parent := parent.(type) {
	case *ast.AssignStmt:
		return slices.Contains(parent.Lhs, name)
	case *ast.SelectorExpr:
		return parent.Sel == name
	case *ast.KeyValueExpr:
		return parent.Key == name
	}

	return false
}

// passesBoth reports whether two reads with these parents are parts of one step, so that neither comes first.
func passesBoth(a, b []ast.Node) bool {
	shared := 0
	for shared < min(len(a), len(b)) && a[shared] == b[shared] {
		shared++
	}

	switch both := a[shared-1].(type) {
	case *ast.BinaryExpr:
		return both.Op != token.LAND && both.Op != token.LOR
	case ast.Expr, *ast.ReturnStmt, *ast.AssignStmt, *ast.SendStmt:
		return true
	}

	return false
}

func checkOrder(file goFile, isNew func(line int) bool) []string {
	return append(checkBrackets(file, isNew), checkErrorFirst(file, isNew)...)
}

func TestNewLinesShowTheirOrder(t *testing.T) { checkNewLines(t, checkOrder) }

func TestOrderRulesCanFail(t *testing.T) {
	checkSamples(t, checkOrder, []sample{
		{"if a || b && c {}", "brackets"},
		{"ok := a && b && c || d", "brackets"},
		{"g(!(a &&\nb || c))", "brackets"},
		{"if a || (b && c) || d {}; ok := (a || b) && c && g(d || e)", ""},

		{"x, err := g(); y := x.Field; if err != nil {}", "x is used before err"},
		{"x, err := g(); if x > 0 || err != nil {}", "x is used before err"},
		{"if x, ok, err := g(); !ok || err != nil {}", "ok is used before err"},
		{"x, err := g(); switch { case x > 0: case err != nil: }", "x is used before err"},
		{"x, err := g(); if x > 0 { return err }", "x is used before err"},
		{"x, err := g(); return x > 0 && err == nil", "x is used before err"},
		{"x, err := g(); y, err := h(x); if err != nil {}", "x is used before err"},
		{"x, err := g(); x.n = 1; return x, err", "x is used before err"},
		{"if a { x, err = g(); h(x) }; return err", "x is used before err"},
		{"r.x, readErr = g(); h(r.x.n, r.err); return readErr", "r.x is used before readErr"},
		{"run(func() { x, err := g(); h(x); check(err) })", "x is used before err"},

		{"x, err := g(); if err != nil || x > 0 {}", ""},
		{"x, err := g(); unlock(); check(t, err); h(x)", ""},
		{"x, err := g(); return h(x), err", ""},
		{"x, err := g(); observe(x.n, err); h(x)", ""},
		{"x, err := g(); done <- result{x, err}", ""},
		{"x, err := g(); r.x, r.err = x, err", ""},
		{"x, err := g(); if (x == nil) == (err == nil) {}", ""},
		{"x, err := g(); h(r.x, T{x: 1}); x = nil; return err", ""},
		{"n, err := r.Read(p); total += n; if err != nil {}", ""},
		{"out, err := cmd.CombinedOutput(); log(out); if err != nil {}", ""},
		{"stop, err := g(); defer stop(); t.Cleanup(func() { stop() }); if err != nil {}", ""},
		{"h(x); x, err = g(x); if err != nil {}", ""},
		{"x, ok := g(); h(x); _, err := g(); for _, y := range z {}", ""},
	})
}
