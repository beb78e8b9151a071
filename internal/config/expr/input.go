package expr

import (
	"encoding/json"
	"strings"
	"unicode"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// An Input is what expressions see of one call.
type Input struct {
	variables map[string]any
	guarded   bool // see doubts.go
}

// NewInput takes arguments that were decoded with json.Number, and the fields that the requester has. An error in place of
// a value fails the expressions that read it.
func NewInput(args map[string]any, requester map[string]string) Input {
	return newInput(args, requester, true)
}

// NewUnguardedInput is NewInput for expressions as release 0.4.0 evaluates them, without the guards of doubts.go.
func NewUnguardedInput(args map[string]any, requester map[string]string) Input {
	return newInput(args, requester, false)
}

func newInput(args map[string]any, requester map[string]string, guarded bool) Input {
	in := Input{guarded: guarded}
	in.variables = map[string]any{"args": in.valueOf(args), "requester": types.NewStringStringMap(types.DefaultTypeAdapter, requester)}
	return in
}

func (in Input) valueOf(v any) ref.Val {
	switch v := v.(type) {
	case error:
		return types.WrapErr(v)
	case map[string]any:
		o := object{spellings: make(map[string]int, len(v)), guarded: in.guarded}
		fields := make(map[ref.Val]ref.Val, len(v))
		for key, field := range v {
			fields[types.String(key)] = in.valueOf(field)
			o.spellings[Fold(key)]++
			o.numbered = o.numbered || strings.Trim(key, "0123456789") == ""
		}

		o.Mapper = types.NewRefValMap(types.DefaultTypeAdapter, fields)
		return o
	case []any:
		items := make([]ref.Val, len(v))
		for i, item := range v {
			items[i] = in.valueOf(item)
		}
		return types.NewRefValList(types.DefaultTypeAdapter, items)
	case json.Number:
		return numberOf(v)
	default:
		return types.DefaultTypeAdapter.NativeToValue(v)
	}
}

// numberOf makes every number a double, as CEL does with JSON, so that 50 and 50.0 are the same. One that would have to be
// rounded is an error, because the tool may read it exactly.
func numberOf(n json.Number) ref.Val {
	f, exact := plainjson.Float(n)
	if !exact {
		return types.NewErr("the number %.30s has too many digits", n.String())
	}
	return types.Double(f)
}

// Fold returns what the spellings of a key have in common that JSON libraries take for the same: orderId, order_id and
// Order-ID.
func Fold(key string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(unicode.ToUpper(r))
	}, key)
}

// An object is a JSON object in which a key cannot be looked up if it is there in another spelling, which the tool might
// read instead.
type object struct {
	traits.Mapper
	spellings map[string]int // how many keys it has, by Fold
	numbered  bool           // a key is a number, or empty as in tags[]=a
	guarded   bool
}

// AggregateSize lets CEL measure the map inside, which remembers its size. Otherwise it would walk the object at each use.
func (o object) AggregateSize(sizer types.AggregateSizer) uint32 {
	return sizer.AggregateSize(o.Mapper)
}

func (o object) Find(key ref.Val) (ref.Val, bool) {
	value, found := o.Mapper.Find(key)
	name, _ := key.(types.String)
	if n := o.spellings[Fold(string(name))]; n > 1 || n == 1 && !found {
		return types.NewErr("the key %.80q is there in another spelling", string(name)), false
	}
	return value, found
}

func (o object) Get(key ref.Val) ref.Val {
	if value, found := o.Find(key); found || types.IsError(value) {
		return value
	}
	return o.Mapper.Get(key) // its error
}

// Contains fails for a key whose value is null. Some tools take that for a value, and others for none.
func (o object) Contains(key ref.Val) ref.Val {
	value, found := o.Find(key)
	if !found && types.IsError(value) {
		return value
	}
	if found && o.guarded && value.Type() == types.NullType {
		return types.NewErr("%.80q is null: leave it out, or give it a value", key.Value())
	}

	return types.Bool(found)
}
