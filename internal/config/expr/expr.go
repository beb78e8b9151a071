// Package expr evaluates the CEL expressions of a company's rules. They see the arguments of a call as args, and who
// asked for it as requester.
//
// An expression fails wherever a tool could read the arguments in another way than it does: see input.go, literals.go
// and doubts.go.
package expr

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	lru "github.com/hashicorp/golang-lru/v2"
)

const (
	// MaxSource is the length of an expression, in bytes.
	MaxSource = 2000

	maxCost     = 100_000   // of one evaluation, in CEL's units: about one for each operation
	maxValue    = 4_000_000 // of one value, in CEL's units: one for each item, and for 10 bytes of a string
	maxPrograms = 4096      // that are kept compiled
)

// RequesterFields are the fields that requester can have.
var RequesterFields = []string{"sender", "channel", "user", "issuer"}

var environment = sync.OnceValues(func() (*cel.Env, error) {
	return cel.NewEnv(append(slices.Concat(typeChecks(), guards()),
		cel.Variable("args", cel.MapType(cel.StringType, cel.DynType)),
		cel.Variable("requester", cel.MapType(cel.StringType, cel.StringType)),
		cel.CrossTypeNumericComparisons(true),
		cel.EnableErrorOnBadPresenceTest(true), // an object may be written as a string of JSON
		cel.ASTValidators(cel.ValidateRegexLiterals(), cel.ValidateDurationLiterals(), cel.ValidateTimestampLiterals()),
	)...)
})

// A program is a compiled expression. It is safe for concurrent use.
type program struct {
	cel.Program
	result types.Kind // DynKind if it depends on the arguments
}

type programKey struct {
	source  string
	guarded bool
}

var programs, _ = lru.New[programKey, program](maxPrograms) // the size is valid

func compile(source string, guarded bool) (program, error) {
	key := programKey{source, guarded}
	if p, ok := programs.Get(key); ok {
		return p, nil
	}
	if len(source) > MaxSource {
		return program{}, fmt.Errorf("it is %d bytes long, and at most %d are allowed", len(source), MaxSource)
	}

	env, err := environment()
	if err != nil {
		return program{}, err
	}
	parsed, issues := env.Parse(source)
	if issues.Err() != nil {
		return program{}, first(issues)
	}
	if err := cmp.Or(checkRequester(parsed.NativeRep().Expr()), checkOrderings(parsed.NativeRep().Expr())); err != nil {
		return program{}, err
	}

	adaptLiterals(parsed.NativeRep())
	if guarded {
		addGuards(parsed.NativeRep())
	}
	limitTypes(parsed.NativeRep())

	checked, issues := env.Check(parsed)
	if issues.Err() != nil {
		return program{}, first(issues)
	}
	p := program{result: checked.OutputType().Kind()}
	if p.Program, err = env.Program(checked, limits()...); err != nil {
		return program{}, err
	}
	programs.Add(key, p)

	return p, nil
}

// limits bounds an evaluation. Its cost alone does not: with a + a or [a, a], a few units double a value.
func limits() []cel.ProgramOption {
	// By default, a value with over 5 levels or 10,000 items counts as too large.
	sizes := types.NewSizeCalculator(types.SizeCalculatorMaxDepth(maxValue), types.SizeCalculatorMaxTraversal(maxValue))

	return []cel.ProgramOption{cel.CostLimit(maxCost), cel.MemoryLimit(maxValue), cel.MemoryTracking(types.MemoryTrackerSizeCalculator(sizes))}
}

// first returns the first issue on one line.
func first(issues *cel.Issues) error {
	e := issues.Errors()[0]
	if column := e.Location.Column(); column >= 0 {
		return fmt.Errorf("%s, at character %d", e.Message, column+1)
	}
	return errors.New(e.Message)
}

// checkRequester refuses a misspelt field, with which the expression would fail for every call.
func checkRequester(root ast.Expr) (err error) {
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		if s := e.AsSelect(); e.Kind() == ast.SelectKind && s.Operand().AsIdent() == "requester" && !slices.Contains(RequesterFields, s.FieldName()) {
			err = fmt.Errorf("requester has no %s, only sender, channel, user and issuer", s.FieldName())
		}
	}))
	return err
}

var (
	errNoBool    = errors.New("its result is not true or false")
	errNoNumber  = errors.New("its result is not a number")
	errWrongType = errors.New("a value has another type than the rule needs, such as a string for a number")
)

// CheckBool returns why Bool would fail for every input, or nil.
func CheckBool(source string) error { return check(source, errNoBool, types.BoolKind) }

// CheckNumber returns why Number would fail for every input, or nil.
func CheckNumber(source string) error {
	return check(source, errNoNumber, types.DoubleKind, types.IntKind)
}

func check(source string, otherwise error, kinds ...types.Kind) error {
	p, err := compile(source, false) // guards would blur the types and positions in its errors
	if err == nil && p.result != types.DynKind && !slices.Contains(kinds, p.result) {
		return otherwise
	}
	return err
}

// Bool evaluates a condition.
func Bool(source string, in Input) (bool, error) {
	value, err := evaluate(source, in)
	if err != nil {
		return false, err
	}
	b, ok := value.(types.Bool)
	if !ok {
		return false, errNoBool
	}
	return bool(b), nil
}

// Number evaluates an amount. The result is finite.
func Number(source string, in Input) (float64, error) {
	value, err := evaluate(source, in)
	if err != nil {
		return 0, err
	}
	switch n := value.(type) {
	case types.Int:
		return float64(n), nil
	case types.Double:
		if f := float64(n); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return f, nil
		}
	}
	return 0, errNoNumber
}

func evaluate(source string, in Input) (ref.Val, error) {
	p, err := compile(source, in.guarded)
	if err != nil {
		return nil, err
	}
	value, _, err := p.Eval(in.variables)
	if err != nil && strings.HasPrefix(err.Error(), "no such overload") { // CEL has no error value for it
		err = errWrongType
	}
	return value, err
}
