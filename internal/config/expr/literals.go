package expr

import (
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/seat-tenure/tenure/internal/lib/units"
)

// This file makes two changes to plain CEL, in which args.force == true is false for "true", and args.cents / 100 is an
// error because 100 is not a double.

// A typeCheck is a function that returns its argument if that has one of the types, and fails otherwise. Its name cannot
// be written in an expression.
type typeCheck struct {
	name, wants string
	schemaType  string // as JSON Schema names it
	types       []ref.Type
}

var stringCheck = typeCheck{"@string", "a string", "string", []ref.Type{types.StringType}}

var checks = []typeCheck{
	{"@bool", "true or false", "boolean", []ref.Type{types.BoolType}},
	stringCheck,
	{"@number", "a number", "number", []ref.Type{types.DoubleType, types.IntType, types.UintType}},
}

func typeChecks() (functions []cel.EnvOption) {
	for _, c := range checks {
		functions = append(functions, cel.Function(c.name, cel.Overload(c.name, []*cel.Type{cel.DynType}, cel.DynType, cel.UnaryBinding(c.check))))
	}
	return functions
}

func (c typeCheck) check(value ref.Val) ref.Val {
	if !slices.Contains(c.types, value.Type()) {
		return types.NewErr("a value of the type %s is compared with %s", value.Type().TypeName(), c.wants)
	}
	return value
}

// checkFor returns the check for what is compared with e, if e is a literal, a list of literals of one kind, or a field of
// the requester.
func checkFor(e ast.Expr) (typeCheck, bool) {
	if e.AsSelect().Operand().AsIdent() == "requester" && !e.AsSelect().IsTestOnly() {
		return stringCheck, true
	}
	literals := []ast.Expr{e}
	if e.Kind() == ast.ListKind && e.AsList().Size() > 0 {
		literals = e.AsList().Elements()
	}
	for _, c := range checks {
		other := func(l ast.Expr) bool {
			return l.Kind() != ast.LiteralKind || !slices.Contains(c.types, l.AsLiteral().Type())
		}
		if !slices.ContainsFunc(literals, other) {
			return c, true
		}
	}
	return typeCheck{}, false
}

// adaptLiterals rewrites a parsed expression. Comparing an argument with a literal of another type becomes an error, and a
// whole number in arithmetic with an argument becomes a double.
func adaptLiterals(tree *ast.AST) {
	r := newRewriter(tree)
	ast.PostOrderVisit(tree.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		operator, operands := e.AsCall().FunctionName(), values(e.AsCall())
		if len(operands) != 2 {
			return
		}
		for i, operand := range operands {
			other := operands[1-i]
			check, known := checkFor(other)
			compares := operator == operators.Equals || operator == operators.NotEquals
			switch {
			case !isArgument(operand):
			case slices.Contains(arithmetic, operator):
				for _, whole := range wholes(other) {
					whole.SetKindCase(r.NewLiteral(whole.ID(), types.Double(whole.AsLiteral().(types.Int))))
				}
			case known && (compares && other.Kind() != ast.ListKind || operator == operators.In && i == 0):
				r.wrap(operand, check.name)
			}
		}
	}))
}

// A rewriter adds nodes to an expression, each with an id of its own.
type rewriter struct {
	ast.ExprFactory
	lastID int64
}

func newRewriter(tree *ast.AST) *rewriter { return &rewriter{ast.NewExprFactory(), ast.MaxID(tree)} }

func (r *rewriter) newID() int64 {
	r.lastID++
	return r.lastID
}

// wrap turns e into a call of the function with e.
func (r *rewriter) wrap(e ast.Expr, function string) {
	inner := r.NewUnspecifiedExpr(r.newID())
	inner.SetKindCase(e)
	e.SetKindCase(r.NewCall(e.ID(), function, inner))
}

// values returns the operands that a call's result is made from: of has(args.tip) ? args.tip : 0, the last two.
func values(call ast.CallExpr) []ast.Expr {
	if call.FunctionName() == operators.Conditional {
		return call.Args()[1:]
	}
	return call.Args()
}

// wholes returns the written whole numbers of which e is one, as of args.express ? 2 : 1. It is nil if e can be anything else.
func wholes(e ast.Expr) []ast.Expr {
	if _, is := e.AsLiteral().(types.Int); is {
		return []ast.Expr{e}
	}
	if call := e.AsCall(); call.FunctionName() == operators.Conditional {
		if a, b := wholes(values(call)[0]), wholes(values(call)[1]); a != nil && b != nil {
			return append(a, b...)
		}
	}
	return nil
}

var arithmetic = []string{operators.Add, operators.Subtract, operators.Multiply, operators.Divide, operators.Negate, operators.Conditional}

var orderings = []string{operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals}

// checkOrderings refuses a number in quotes beside < or >. Strings are ordered letter by letter, so "1000" is less than "500".
func checkOrderings(root ast.Expr) (err error) {
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		if !slices.Contains(orderings, e.AsCall().FunctionName()) {
			return
		}
		for _, operand := range e.AsCall().Args() {
			text, _ := operand.AsLiteral().(types.String)
			if _, isNumber := units.Amount(strings.TrimLeft(string(text), "+-")); isNumber {
				err = fmt.Errorf("%q would be compared letter by letter, so write it without quotes, and double(args.NAME) for an argument that is a string", string(text))
			}
		}
	}))
	return err
}

// isArgument reports whether e is a value from the arguments, or is computed from one by arithmetic.
func isArgument(e ast.Expr) bool {
	switch e.Kind() {
	case ast.SelectKind:
		return !e.AsSelect().IsTestOnly() && e.AsSelect().Operand().AsIdent() != "requester"
	case ast.IdentKind: // the variable of a macro such as exists; its counter begins with @
		return e.AsIdent()[0] != '@'
	case ast.CallKind:
		call := e.AsCall()
		return call.FunctionName() == operators.Index || slices.Contains(arithmetic, call.FunctionName()) && slices.ContainsFunc(values(call), isArgument)
	default:
		return false
	}
}
