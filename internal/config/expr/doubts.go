package expr

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// This file makes an expression fail where CEL has an answer with which a tool may disagree. In plain CEL,
// double("NaN") > 50 is false, int(50.9) > 50 is false, and has(args.amount) is true for null.

// The guards are functions that addGuards puts into an expression. Their names cannot be written in one.
const (
	guardDecimal = "@decimal"
	guardWhole   = "@whole"
	guardDigits  = "@digits"
	guardOrdered = "@ordered"
	guardItems   = "@items"
	guardHas     = "@has"
)

func guards() []cel.EnvOption {
	same := cel.TypeParamType("T")
	unary := func(name string, result *cel.Type, guard func(ref.Val) ref.Val) cel.EnvOption {
		return cel.Function(name, cel.Overload(name, []*cel.Type{same}, result, cel.UnaryBinding(guard)))
	}

	return []cel.EnvOption{
		unary(guardDecimal, same, checkDecimal),
		unary(guardWhole, same, checkWhole),
		unary(guardDigits, cel.DynType, digitsOf),
		unary(guardOrdered, same, checkOrdered),
		unary(guardItems, same, checkItems),
		cel.Function(guardHas, cel.Overload(guardHas, []*cel.Type{cel.DynType, cel.StringType}, cel.BoolType, cel.BinaryBinding(hasField))),
	}
}

// addGuards rewrites a parsed expression. It must follow adaptLiterals, which does not look through guards.
func addGuards(tree *ast.AST) {
	r := newRewriter(tree)

	ast.PostOrderVisit(tree.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		switch field := e.AsSelect(); {
		case field.IsTestOnly():
			name := r.NewLiteral(r.newID(), types.String(field.FieldName()))
			e.SetKindCase(r.NewCall(e.ID(), guardHas, field.Operand(), name))
		case e.Kind() == ast.ComprehensionKind:
			r.wrap(e.AsComprehension().IterRange(), guardItems)
		}

		for i, operand := range e.AsCall().Args() {
			if guard := guardFor(e.AsCall().FunctionName(), i, operand); guard != "" {
				r.wrap(operand, guard)
			}
		}
	}))
}

// guardFor returns the guard for the ith operand of a function, or "".
func guardFor(function string, i int, operand ast.Expr) string {
	inner := operand.AsCall().FunctionName()
	computed := slices.Contains(arithmetic, inner) && inner != operators.Conditional
	toInteger := function == overloads.TypeConvertInt || function == overloads.TypeConvertUint

	switch {
	case operand.Kind() == ast.LiteralKind:
		return ""
	case function == overloads.TypeConvertDouble:
		return guardDecimal
	case function == overloads.TypeConvertString:
		return guardDigits
	case toInteger && !computed: // int(args.cents / 100) is meant to round
		return guardWhole
	case function == operators.In && i == 1:
		return guardItems
	case slices.Contains(orderings, function) && inner != "":
		return guardOrdered
	}

	return ""
}

// decimal has no exponent, because a tool that expects none reads "900e-2" as 900.
var decimal = lazy.Regexp(`^[+-]?(\d+\.?\d*|\.\d+)$`)

func checkDecimal(value ref.Val) ref.Val {
	text, isText := value.(types.String)
	if !isText {
		return value
	}

	if !decimal.MatchString(string(text)) {
		return types.NewErr("%.30q is not a number such as 12.50", string(text))
	}
	if number := numberOf(json.Number(strings.TrimPrefix(string(text), "+"))); types.IsError(number) {
		return number
	}

	return value
}

func checkWhole(value ref.Val) ref.Val {
	if n, is := value.(types.Double); is && float64(n) != math.Trunc(float64(n)) {
		return types.NewErr("%v is not a whole number", float64(n))
	}
	return value
}

// digitsOf spells a whole number as a request does; CEL would write 1.2345678e+07. It fails for a fraction, which the
// tool may get as 1.5 or as 1.50.
func digitsOf(value ref.Val) ref.Val {
	value = checkWhole(value)

	switch n, isNumber := value.(types.Double); {
	case !isNumber:
		return value
	case n == 0: // also -0
		return types.String("0")
	default:
		return types.String(strconv.FormatFloat(float64(n), 'f', -1, 64))
	}
}

// checkOrdered fails for the result of 0/0, which is neither above nor below any limit.
func checkOrdered(value ref.Val) ref.Val {
	if n, is := value.(types.Double); is && math.IsNaN(float64(n)) {
		return types.NewErr("a calculation has no result")
	}
	return value
}

// checkItems fails for an object such as {"0": "vip"}. CEL would search its keys, and PHP takes it for a list.
func checkItems(value ref.Val) ref.Val {
	if o, is := value.(object); is && o.numbered {
		return types.NewErr("an object with numbers as keys may be read as a list")
	}
	if _, hasItems := value.(traits.Iterable); !hasItems { // CEL takes "" for an empty list
		return types.WrapErr(errWrongType)
	}
	return value
}

// hasField is has(), by the rules of object.Contains.
func hasField(value, name ref.Val) ref.Val {
	fields, isObject := value.(traits.Mapper)
	if !isObject { // it may be a string of JSON
		return types.WrapErr(errWrongType)
	}
	return fields.Contains(name)
}
