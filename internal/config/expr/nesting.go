package expr

import (
	"maps"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
)

// This file bounds the work of CEL's type checker, which has no limit of its own. The checker spells each type out, and
// every .map(a, {a: a}) doubles the length of one.

// maxTypeSize is enough for lists that are nested 15 deep, or maps 7 deep. Larger types are checked only when a rule is evaluated.
const maxTypeSize = 16

// A typeBound is what can be told of a type before it is checked.
type typeBound struct {
	size int  // the names in it, such as 3 for map(string, int); args and requester count as one
	open bool // the checker may infer a part of it from later uses, as for the items of []
}

// limitTypes gives the type dyn to each part of a parsed expression whose type can be too large, and to each loop's variable
// with an open type, whose size cannot be foreseen. That changes no value, so stored rules work as before.
func limitTypes(tree *ast.AST) {
	newRewriter(tree).bound(tree.Expr(), map[string]int{})
}

// bound returns a bound for the type of e. variables has the size for each variable of the loops around e.
func (r *rewriter) bound(e ast.Expr, variables map[string]int) typeBound {
	t := typeBound{size: 1}

	switch e.Kind() {
	case ast.IdentKind:
		t.size = max(1, variables[e.AsIdent()])
	case ast.ComprehensionKind:
		t = r.boundLoop(e.AsComprehension(), variables)
	case ast.SelectKind:
		t = r.bound(e.AsSelect().Operand(), variables)
	case ast.CallKind:
		t = r.boundCall(e.AsCall(), variables)
	case ast.MapKind:
		t = r.boundMap(e.AsMap(), variables)
	case ast.ListKind:
		t = r.largest(e.AsList().Elements(), variables)
		t.size++
	case ast.StructKind:
		for _, field := range e.AsStruct().Fields() {
			r.bound(field.AsStructField().Value(), variables)
		}
	default: // a literal
	}

	if t.size > maxTypeSize {
		r.wrap(e, overloads.TypeConvertDyn)
		t = typeBound{size: 1, open: true}
	}

	return t
}

func (r *rewriter) boundLoop(loop ast.ComprehensionExpr, variables map[string]int) typeBound {
	all := r.bound(loop.IterRange(), variables)
	if all.open {
		r.wrap(loop.IterRange(), overloads.TypeConvertDyn)
	}

	inner := maps.Clone(variables)
	inner[loop.IterVar()] = all.size - 1

	return r.bound(loop.LoopStep(), inner) // a macro puts all that the rule's author wrote into the step
}

// largest returns a bound for the types of all these expressions. The items of an empty list or map have an open type.
func (r *rewriter) largest(all []ast.Expr, variables map[string]int) typeBound {
	t := typeBound{size: 1, open: len(all) == 0}
	for _, e := range all {
		one := r.bound(e, variables)
		t.size = max(t.size, one.size)
		t.open = t.open || one.open
	}

	return t
}

func (r *rewriter) boundMap(m ast.MapExpr, variables map[string]int) typeBound {
	var keys, items []ast.Expr
	for _, entry := range m.Entries() {
		keys = append(keys, entry.AsMapEntry().Key())
		items = append(items, entry.AsMapEntry().Value())
	}

	key := r.largest(keys, variables)
	item := r.largest(items, variables)

	return typeBound{size: 1 + key.size + item.size, open: key.open || item.open}
}

func (r *rewriter) boundCall(call ast.CallExpr, variables map[string]int) typeBound {
	operands := call.Args()
	if call.IsMemberFunction() {
		operands = append([]ast.Expr{call.Target()}, operands...)
	}

	t := r.largest(operands, variables)
	switch call.FunctionName() {
	case overloads.TypeConvertType:
		t.size++
	case operators.Index: // the checker infers the type of args.a["b"]
		t.open = true
	}

	return t
}
