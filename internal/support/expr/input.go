package expr

import (
	"encoding/json"
	"strings"
	"unicode"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/seat-tenure/tenure/internal/support/plainjson"
)

// An Input is what expressions see of one call.
type Input struct{ variables map[string]any }

// NewInput takes arguments that were decoded with json.Number, and the fields that the requester has.
func NewInput(args map[string]any, requester map[string]string) Input {
	return Input{map[string]any{"args": valueOf(args), "requester": types.NewStringStringMap(types.DefaultTypeAdapter, requester)}}
}

func valueOf(v any) ref.Val {
	switch v := v.(type) {
	case map[string]any:
		fields, spellings := make(map[ref.Val]ref.Val, len(v)), make(map[string]int, len(v))
		for key, field := range v {
			fields[types.String(key)] = valueOf(field)
			spellings[Fold(key)]++
		}
		return object{types.NewRefValMap(types.DefaultTypeAdapter, fields), spellings}
	case []any:
		items := make([]ref.Val, len(v))
		for i, item := range v {
			items[i] = valueOf(item)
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

func (o object) Contains(key ref.Val) ref.Val {
	value, found := o.Find(key)
	if !found && types.IsError(value) {
		return value
	}
	return types.Bool(found)
}
