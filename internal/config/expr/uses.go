package expr

import (
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// AnyItem is the step from a list to one of its items, in the path of a Use.
const AnyItem = "[]"

// A Use is one thing that an expression expects of the arguments or the requester.
type Use struct {
	Path   []string // begins with args or requester
	Tested bool     // the expression asks whether the value is there
	Type   string   // the type that the value needs, as JSON Schema names it; "" for any
	Equals any      // a string, float64 or bool that the value is compared with; nil for none
}

// Uses returns what can be told of an expression without evaluating it, so it leaves out computed keys and values. result is
// the type that the whole expression must have. An expression that cannot be parsed has no uses.
func Uses(source, result string) (uses []Use) {
	env, err := environment()
	if err != nil || len(source) > MaxSource {
		return nil
	}
	parsed, issues := env.Parse(source)
	if issues.Err() != nil {
		return nil
	}

	root := ast.NavigateAST(parsed.NativeRep())
	for _, e := range ast.MatchDescendants(root, ast.AllMatcher()) {
		uses = append(uses, usesOf(e)...)
	}
	uses = append(uses, Use{Path: pathOf(root), Type: result})

	return slices.DeleteFunc(uses, func(u Use) bool { return len(u.Path) < 2 })
}

// usesOf returns the uses of one node, without those of its operands.
func usesOf(e ast.NavigableExpr) []Use {
	operator := e.AsCall().FunctionName()
	operands := e.Children()

	switch {
	case e.AsSelect().IsTestOnly():
		return []Use{{Path: pathBelow(operands[0], e.AsSelect().FieldName()), Tested: true}}
	case operator == operators.In:
		return searches(operands[0], operands[1])
	case operator == operators.Equals, operator == operators.NotEquals, slices.Contains(orderings, operator):
		return []Use{comparison(operator, pathOf(operands[0]), operands[1]), comparison(operator, pathOf(operands[1]), operands[0])}
	}

	return []Use{{Path: pathOf(e)}}
}

// searches returns the uses of `item in all`.
func searches(item, all ast.NavigableExpr) (uses []Use) {
	if key, isText := item.AsLiteral().(types.String); isText && len(pathOf(all)) == 1 {
		return []Use{{Path: pathBelow(all, string(key)), Tested: true}}
	}
	if all.Kind() != ast.ListKind {
		return []Use{comparison(operators.Equals, pathBelow(all, AnyItem), item)}
	}

	if _, ofOneType := checkFor(all); ofOneType { // [42, "42"] is meant for either type
		for _, choice := range all.Children() {
			uses = append(uses, comparison(operators.Equals, pathOf(item), choice))
		}
	}

	return uses
}

func comparison(operator string, path []string, other ast.Expr) Use {
	use := Use{Path: path}
	check, known := checkFor(other)
	if !known || other.Kind() == ast.ListKind {
		return use
	}

	use.Type = check.schemaType
	if other.Kind() == ast.LiteralKind && !slices.Contains(orderings, operator) {
		literal := other.AsLiteral()
		if use.Type == "number" {
			literal = literal.ConvertToType(types.DoubleType)
		}
		use.Equals = literal.Value()
	}

	return use
}

// pathOf returns nil unless e is a value that is taken unchanged from the arguments or the requester.
func pathOf(e ast.NavigableExpr) []string {
	switch {
	case e.Kind() == ast.IdentKind:
		return pathOfVariable(e.AsIdent(), e)
	case e.Kind() == ast.SelectKind && !e.AsSelect().IsTestOnly():
		return pathBelow(e.Children()[0], e.AsSelect().FieldName())
	case e.AsCall().FunctionName() == operators.Index:
		switch key := e.Children()[1].AsLiteral().(type) {
		case types.String:
			return pathBelow(e.Children()[0], string(key))
		case types.Int:
			return pathBelow(e.Children()[0], AnyItem)
		}
	}

	return nil
}

func pathBelow(e ast.NavigableExpr, step string) []string {
	if path := pathOf(e); path != nil {
		return append(path, step)
	}
	return nil
}

// pathOfVariable looks outwards from at for a macro that declares the name, as args.items.exists(i, …) declares i.
func pathOfVariable(name string, at ast.NavigableExpr) []string {
	if outer, has := at.Parent(); has {
		declares := outer.Kind() == ast.ComprehensionKind && outer.AsComprehension().IterVar() == name
		if first := outer.Children()[0]; declares && first.ID() != at.ID() { // a macro's first child is the list
			return pathBelow(first, AnyItem)
		}
		return pathOfVariable(name, outer)
	}

	if name == "args" || name == "requester" {
		return []string{name}
	}
	return nil
}
